//! What nobody manages, or nobody is to look for: it is neither doubled nor punished.

mod common;

use rota_cib::change::{Change, Configure};
use rota_node::Ask;
use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::pieces::{Kind, Piece};
use rota_sim::script::Character;
use rota_sim::world::World;

use common::{cluster, constrain, fine, place, power_losses, tail, until};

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
    assert_eq!(told(&world, since, "FAILS db_monitor"), 0, "{}", tail(&world));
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
