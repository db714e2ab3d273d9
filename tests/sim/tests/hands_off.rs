//! What nobody manages, or nobody is to look for: it is neither doubled nor punished.

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Lifetime, NewValue, OperationFilter,
};
use rota_node::Ask;
use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::habits::Habits;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::script::Character;
use rota_sim::world::World;

use crate::common::{cluster, constrain, fine, place, power_losses, tail, until};

fn told(world: &World, since: Time, line: &str) -> usize {
    world.story.iter().filter(|(at, told)| *at >= since && told.contains(line)).count()
}

/// Has all services managed, or none; their monitors go on.
fn manage(world: &mut World, is_managed: bool) {
    let document = format!(
        "<cib><configuration><rsc_defaults><meta_attributes id='m'>
         <nvpair id='m1' name='is-managed' value='{is_managed}'/></meta_attributes></rsc_defaults></configuration></cib>"
    );
    let read = rota_cib::xml::read(document.as_bytes()).expect("a CIB");
    let before = world.cib().expect("a leader").config.clone();
    let mut after = before.clone();
    after.rsc_defaults = read.config.rsc_defaults;
    let edits = rota_cib::change::diff(&before, &after);
    world.change(Change::Configure(Configure { edits, ..Configure::default() }));
    world.run_for(SECOND);
}

/// The cleanup was all that was known of it, and it was started beside itself.
#[test]
fn what_ran_is_looked_for_also_where_nobody_is_to_look() {
    for kind in [Kind::Single, Kind::Promotable(1)] {
        let character = if kind == Kind::Single { Character::Plain } else { Character::Stateful };
        let piece = Piece { character, ..Piece::plain("db", kind) };
        let name = piece.name();
        let mut world = cluster(vec![piece], Vec::new());
        let host = *world.promoted("db").first().unwrap_or(&world.active("db")[0]);
        world.administer(Deed::Maintenance(true));
        world.run_for(SECOND);
        let node = world.name(host);
        let never = format!(
            "<rsc_location id='l' rsc='{name}' node='{node}' score='-INFINITY' resource-discovery='never'/>"
        );
        constrain(&mut world, &never);
        world.run_for(SECOND);
        world.administer(Deed::Refresh(0));
        world.run_for(2 * SECOND);
        world.administer(Deed::Maintenance(false));
        let has_moved = |w: &World| !w.active("db").contains(&host) && !w.active("db").is_empty();
        until(&mut world, 10 * SECOND, "it stays where it must not", has_moved);
    }
}

/// Its monitor was ended in every plan, a thousand times a second, and nothing else was done.
#[test]
fn a_monitor_that_has_failed_and_was_ended_is_not_ended_again() {
    let mut world = cluster(vec![Piece::promotable("db", Character::Stateful)], Vec::new());
    let replica = (0..3).find(|host| !world.promoted("db").contains(host)).expect("a replica");
    manage(&mut world, false);
    // A switch-over by hand.
    let primary = world.promoted("db")[0];
    for host in [primary, replica] {
        world.kill_service(host, "db");
        world.hosts[host].run.services.active.insert("db".into());
    }
    world.hosts[replica].run.services.promoted.insert("db".into());
    world.run_for(10 * SECOND);
    let since = world.now;
    world.run_for(20 * SECOND);
    fine(&world);
    assert_eq!(told(&world, since, "cancel db_monitor"), 0, "{}", tail(&world));
}

/// The monitor was asked about what the definition says now, found nothing, and the host was fenced for it.
#[test]
fn what_is_edited_while_nobody_may_restart_it_is_watched_as_it_runs() {
    let mut piece =
        Piece { on_fail: vec![("monitor", "fence")], ..Piece::plain("db", Kind::Single) };
    piece.habits.literal = true;
    let mut world = cluster(vec![piece], Vec::new());
    let (host, since) = (place(&world, "db"), world.now);
    manage(&mut world, false);
    world.administer(Deed::Edit(0));
    world.run_for(10 * SECOND);
    assert_eq!(told(&world, since, "had an unexpected result"), 0, "{}", tail(&world));
    manage(&mut world, true);
    let is_anew = |w: &World| w.hosts[host].run.services.editions.get("db") == Some(&"2".into());
    until(&mut world, 10 * SECOND, "it is not restarted", is_anew);
    assert_eq!(power_losses(&world, since), 0);
}

#[test]
fn who_waits_is_answered_also_when_its_own_node_becomes_the_dc() {
    let mut world = cluster(vec![Piece::plain("db", Kind::Single)], Vec::new());
    let dc = world.leaders()[0].0;
    for host in &mut world.hosts {
        host.run.services.tricks.insert(("db".into(), "stop".into()), Trick::Slow);
    }
    world.administer(Deed::Edit(0));
    world.run_for(500 * MS);
    for host in (0..3).filter(|host| *host != dc) {
        world.ask(host, Step::Cleanup(host), Ask::WaitIdle);
    }
    world.run_for(100 * MS);
    world.power_off(dc);
    let is_told = |w: &World, host| w.client.done.contains(&Step::Cleanup(host));
    let all_told = |w: &World| (0..3).all(|host| host == dc || is_told(w, host));
    until(&mut world, 60 * SECOND, "somebody waits for ever", all_told);
    fine(&world);
}

/// A service `db` with this answer to a failed monitor, and its host.
fn watched(on_fail: &'static str) -> (World, usize) {
    let db = Piece { on_fail: vec![("monitor", on_fail)], ..Piece::plain("db", Kind::Single) };
    let world = cluster(vec![db], Vec::new());
    let host = place(&world, "db");
    (world, host)
}

/// The exit code of the newest record of a repeated monitor of `db`.
fn last_answer(world: &World) -> Option<i32> {
    let cib = world.cib()?;
    let histories = cib.status.nodes.iter().flat_map(|state| &state.history);
    let records = histories.filter(|one| one.id == "db").flat_map(|one| &one.operations);
    records.filter(|op| op.interval_ms > 0).max_by_key(|op| op.call_id).map(|op| op.rc)
}

fn fails_once(world: &mut World, host: usize) {
    world.trick(host, "db", "monitor", Trick::Fail);
    until(world, 60 * SECOND, "it does not fail", |w| last_answer(w) != Some(0));
}

/// Maintenance took the record along which said that it was well again: it was restarted, or never watched again.
#[test]
fn a_failure_that_is_over_does_not_come_back_with_maintenance() {
    for on_fail in ["restart", "ignore", "block"] {
        let (mut world, host) = watched(on_fail);
        manage(&mut world, false);
        fails_once(&mut world, host);
        until(&mut world, 60 * SECOND, "it stays failed", |w| last_answer(w) == Some(0));
        manage(&mut world, true);
        let since = world.now;
        for on in [true, false] {
            world.administer(Deed::Maintenance(on));
            world.run_for(5 * SECOND);
        }
        assert_eq!(last_answer(&world), Some(0), "{on_fail}\n{}", tail(&world));
        assert_eq!(told(&world, since, "db_stop_0"), 0, "{on_fail}\n{}", tail(&world));
        fails_once(&mut world, host);
        fine(&world);
    }
}

/// The cleanup left this failure, and its monitor took it for forgotten: the service stayed blocked though it was well.
#[test]
fn the_end_of_a_failure_is_told_after_a_cleanup_of_another_one() {
    let (mut world, host) = watched("block");
    // A cleanup that finds nothing to forget comes into no log.
    world.change(Change::SetAttribute(AttributeChange {
        node: world.hosts[host].id.to_string().into(),
        name: "last-failure-db#start_0".into(),
        value: NewValue::Set("1".into()),
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    }));
    fails_once(&mut world, host);
    let filter = OperationFilter::FailuresOf { operation: "start".into(), interval_ms: None };
    world.change(Change::ForgetOperations { resource: "db".into(), node: None, filter });
    until(&mut world, 60 * SECOND, "it stays failed", |w| last_answer(w) == Some(0));
    fine(&world);
}

/// Its old answer "not promoted" is the last one on record while its monitor rests.
#[test]
fn who_was_promoted_again_by_hand_stays_so_through_maintenance_and_a_reload() {
    let habits = Habits { reloads: true, ..Habits::NONE };
    let db = Piece { habits, ..Piece::promotable("db", Character::Stateful) };
    let mut world = cluster(vec![db], Vec::new());
    let primary = world.promoted("db")[0];
    manage(&mut world, false);
    world.kill_service(primary, "db");
    world.hosts[primary].run.services.active.insert("db".into());
    world.run_for(30 * SECOND);
    world.hosts[primary].run.services.promoted.insert("db".into());
    world.run_for(30 * SECOND);
    manage(&mut world, true);
    let since = world.now;
    for deed in [Deed::Maintenance(true), Deed::Tune(0), Deed::Maintenance(false)] {
        world.administer(deed);
        world.run_for(5 * SECOND);
    }
    assert!(told(&world, since, "db_reload") > 0, "{}", tail(&world));
    assert_eq!(told(&world, since, "db_promote_0"), 0, "{}", tail(&world));
    assert_eq!(world.promoted("db"), [primary]);
    fine(&world);
}
