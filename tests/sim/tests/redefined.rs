//! A daemon loses its runtime state while services run with an outdated definition.

use rota_cib::change::{Change, Configure, Edit, List};
use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::clock::{MS, SECOND};
use rota_sim::habits::Habits;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::world::World;

use crate::common::{cluster, fine, peace, place, tail, until};

/// A service whose agent sees only what its parameters name, another one, and the host of the first.
fn with_an_address() -> (World, usize) {
    let habits = Habits { literal: true, ..Habits::NONE };
    let vip = Piece { habits, ..Piece::plain("vip", Kind::Single) };
    let world = cluster(vec![vip, Piece::plain("other", Kind::Single)], Vec::new());
    let host = place(&world, "vip");
    (world, host)
}

fn lose_memory(world: &mut World, host: usize) {
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    world.run_for(5 * SECOND);
}

/// Makes a change in maintenance, runs another action on the host, and deletes its runtime state before maintenance
/// ends.
fn in_maintenance(world: &mut World, host: usize, change: impl FnOnce(&mut World)) {
    world.administer(Deed::Maintenance(true));
    world.run_for(SECOND);
    change(world);
    world.run_for(SECOND);
    world.administer(Deed::Refresh(1));
    world.run_for(SECOND);
    lose_memory(world, host);
    world.administer(Deed::Maintenance(false));
}

#[test]
fn a_deleted_resource_is_stopped_with_its_old_parameters() {
    let (mut world, host) = with_an_address();
    in_maintenance(&mut world, host, |world| {
        let edits = vec![Edit::Remove { list: List::Resources, id: "vip".into() }];
        world.change(Change::Configure(Configure { edits, ..Configure::default() }));
    });
    let is_stopped_as_it_was = |w: &World| {
        let mut ops = w.hosts[host].run.services.runs.values().map(|run| &run.op);
        ops.any(|op| op.resource == "vip" && op.operation == "stop" && !op.params.is_empty())
    };
    until(&mut world, 20 * SECOND, "its agent is not told what to stop", is_stopped_as_it_was);
}

#[test]
fn an_edited_resource_is_stopped_with_its_old_parameters() {
    let (mut world, host) = with_an_address();
    in_maintenance(&mut world, host, |world| world.administer(Deed::Edit(0)));
    world.run_for(30 * SECOND);
    peace(&world);
    let services = &world.hosts[place(&world, "vip")].run.services;
    assert_eq!(services.editions["vip"], "2", "{}", tail(&world));
}

#[test]
fn a_resource_that_was_restarted_after_its_edit_keeps_running() {
    let (mut world, host) = with_an_address();
    world.administer(Deed::Edit(0));
    world.run_for(20 * SECOND);
    let since = world.now;
    lose_memory(&mut world, host);
    world.run_for(20 * SECOND);
    peace(&world);
    let told = |line: &str| {
        let line = format!("{}: begins {line}", world.name(host));
        world.story.iter().filter(|(at, told)| *at > since && *told == line).count()
    };
    assert_eq!(told("vip_stop_0"), 0, "{}", tail(&world));
}

/// It must not count as stopped and be started elsewhere.
#[test]
fn a_resource_that_the_log_shows_active_may_run_despite_a_failed_probe() {
    let (mut world, host) = with_an_address();
    world.trick(host, "vip", "monitor", Trick::Blind);
    lose_memory(&mut world, host);
    world.run_for(30 * SECOND);
    fine(&world);
    assert_eq!(world.active("vip").len(), 1, "{}", tail(&world));
}
