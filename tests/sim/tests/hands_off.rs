//! Unmanaged and unprobed resources are not started twice and cause no fencing.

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

/// Sets `is-managed` for all resources. Their monitors continue.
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

/// A cleanup deletes its history, so without a probe it would start twice.
#[test]
fn a_running_resource_is_probed_despite_resource_discovery_never() {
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

/// That would be a transition loop.
#[test]
fn a_failed_monitor_is_cancelled_only_once() {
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

/// A monitor with the new parameters would find nothing, and get the host fenced.
#[test]
fn an_edited_unmanaged_resource_is_monitored_with_its_running_parameters() {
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
fn an_idle_query_is_answered_when_its_node_becomes_the_dc() {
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

/// A cluster with `db` and this `on-fail` for its monitor, and the host of `db`.
fn watched(on_fail: &'static str) -> (World, usize) {
    let db = Piece { on_fail: vec![("monitor", on_fail)], ..Piece::plain("db", Kind::Single) };
    let world = cluster(vec![db], Vec::new());
    let host = place(&world, "db");
    (world, host)
}

/// The exit code of the latest recurring monitor record of `db`.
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

/// Maintenance cancels the monitor whose record shows the recovery.
#[test]
fn maintenance_does_not_revive_a_recovered_failure() {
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

/// The cleanup leaves this failure, so the monitor must still report its end.
#[test]
fn a_recovery_is_reported_after_the_cleanup_of_another_failure() {
    let (mut world, host) = watched("block");
    // A cleanup with nothing to clear is not logged.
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

/// While the monitor is cancelled, its old result "not promoted" is the last on record.
#[test]
fn a_manually_promoted_instance_stays_promoted_through_maintenance_and_a_reload() {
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
