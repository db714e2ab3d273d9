//! A daemon loses its runtime state while services run with an outdated definition.

use rota_cib::change::{Change, ConfigSection, Configure, Edit};
use rota_sim::admin::AdminAction;
use rota_sim::agent_options::AgentOptions;
use rota_sim::agents::AgentFault;
use rota_sim::clock::{MS, SECOND};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::world::World;

use crate::common::{
    assert_healthy, assert_no_violation, assert_within, cluster, log_tail, sole_host,
};

/// A service whose agent sees only what its parameters name, another one, and the host of the first.
fn cluster_with_vip() -> (World, usize) {
    let agent_options = AgentOptions { literal: true, ..AgentOptions::NONE };
    let vip = ResourceSpec { agent_options, ..ResourceSpec::new("vip", ResourceKind::Single) };
    let world = cluster(vec![vip, ResourceSpec::new("other", ResourceKind::Single)], Vec::new());
    let host = sole_host(&world, "vip");
    (world, host)
}

fn lose_runtime_state(world: &mut World, host: usize) {
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    world.run_for(5 * SECOND);
}

/// Makes a change in maintenance, runs another action on the host, and deletes its runtime state before maintenance
/// ends.
fn change_in_maintenance(world: &mut World, host: usize, change: impl FnOnce(&mut World)) {
    world.run_admin_action(AdminAction::Maintenance(true));
    world.run_for(SECOND);
    change(world);
    world.run_for(SECOND);
    world.run_admin_action(AdminAction::Refresh(1));
    world.run_for(SECOND);
    lose_runtime_state(world, host);
    world.run_admin_action(AdminAction::Maintenance(false));
}

#[test]
fn a_deleted_resource_is_stopped_with_its_old_parameters() {
    let (mut world, host) = cluster_with_vip();
    change_in_maintenance(&mut world, host, |world| {
        let edits = vec![Edit::Remove { list: ConfigSection::Resources, id: "vip".into() }];
        world.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    });
    let is_stopped_as_it_was = |w: &World| {
        let mut ops = w.hosts[host].run.services.runs.values().map(|run| &run.op);
        ops.any(|op| op.resource == "vip" && op.operation == "stop" && !op.params.is_empty())
    };
    assert_within(
        &mut world,
        20 * SECOND,
        "its agent is not told what to stop",
        is_stopped_as_it_was,
    );
}

#[test]
fn an_edited_resource_is_stopped_with_its_old_parameters() {
    let (mut world, host) = cluster_with_vip();
    change_in_maintenance(&mut world, host, |world| world.run_admin_action(AdminAction::Edit(0)));
    world.run_for(30 * SECOND);
    assert_healthy(&world);
    let services = &world.hosts[sole_host(&world, "vip")].run.services;
    assert_eq!(services.editions["vip"], "2", "{}", log_tail(&world));
}

#[test]
fn a_resource_that_was_restarted_after_its_edit_keeps_running() {
    let (mut world, host) = cluster_with_vip();
    world.run_admin_action(AdminAction::Edit(0));
    world.run_for(20 * SECOND);
    let since = world.now;
    lose_runtime_state(&mut world, host);
    world.run_for(20 * SECOND);
    assert_healthy(&world);
    let is_notified = |line: &str| {
        let line = format!("{}: begins {line}", world.name(host));
        world.story.iter().filter(|(at, is_notified)| *at > since && *is_notified == line).count()
    };
    assert_eq!(is_notified("vip_stop_0"), 0, "{}", log_tail(&world));
}

/// It must not count as stopped and be started elsewhere.
#[test]
fn a_resource_that_the_log_shows_active_may_run_despite_a_failed_probe() {
    let (mut world, host) = cluster_with_vip();
    world.inject_one_shot_fault(host, "vip", "monitor", AgentFault::Blind);
    lose_runtime_state(&mut world, host);
    world.run_for(30 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.active_hosts("vip").len(), 1, "{}", log_tail(&world));
}
