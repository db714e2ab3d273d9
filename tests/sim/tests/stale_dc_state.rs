//! Scenarios in which the DC's knowledge becomes outdated.

use rota_sim::admin::AdminAction;
use rota_sim::agent_options::AgentOptions;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::SECOND;
use rota_sim::resources::{Dependency, ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    assert_healthy, assert_no_violation, assert_within, log_tail, power_losses, settled_world,
    sole_host,
};

/// Seed 83000449: the reload must not wait for `cluster-recheck-interval`.
#[test]
fn a_migrated_resource_reloads_a_changed_parameter_on_arrival() {
    let agent_options = AgentOptions { reloads: true, ..AgentOptions::NONE };
    let vm = ResourceSpec { agent_options, ..ResourceSpec::new("vm", ResourceKind::Migrating) };
    let mut world = settled_world(ClusterSetup::from_resources(vec![vm], Vec::new()));
    let (old, since) = (sole_host(&world, "vm"), world.now);
    // One transition must see both changes.
    for action in
        [AdminAction::Maintenance(true), AdminAction::Tune(0), AdminAction::Ban(0, old, 600)]
    {
        world.run_admin_action(action);
        world.run_for(SECOND);
    }
    world.run_admin_action(AdminAction::Maintenance(false));
    let reloads = |w: &World| {
        w.story.iter().any(|(at, line)| *at > since && line.contains("ends vm_reload-agent"))
    };
    assert_within(&mut world, 3 * SECOND, "it does not reload", reloads);
    assert_ne!(sole_host(&world, "vm"), old);
    world.run_for(10 * SECOND);
    assert_healthy(&world);
}

/// Seed 83001092: while the DC stalls, the other member loses quorum and stops its resources. A third node then
/// restores the majority, and the DC must not start their dependents.
#[test]
fn a_dc_that_has_stalled_queries_its_members_before_it_schedules() {
    let db = ResourceSpec { monitor_s: Some(3), ..ResourceSpec::new("db", ResourceKind::Single) };
    let dependency = Dependency { first: 0, then: 1, order: Some("Mandatory"), colocation: None };
    let mut world = settled_world(ClusterSetup::from_resources(
        vec![ResourceSpec::new("vip", ResourceKind::Single), db],
        vec![dependency],
    ));
    let dc = world.leaders()[0].0;
    let (other, third) = ((dc + 1) % 3, (dc + 2) % 3);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(third)));
    world.run_admin_action(AdminAction::Ban(0, dc, 600));
    world.run_for(10 * SECOND);
    world.run_admin_action(AdminAction::Ban(1, other, 600));
    world.run_for(10 * SECOND);
    assert_eq!(
        (sole_host(&world, "vip"), sole_host(&world, "db")),
        (other, dc),
        "{}",
        log_tail(&world)
    );

    world.pause(dc, 20 * SECOND);
    world.kill_service(dc, "db");
    world.run_for(11 * SECOND);
    assert!(world.active_hosts("vip").is_empty(), "{}", log_tail(&world));
    world.pause(other, 60 * SECOND);
    world.hosts[third].departed = false;
    world.start_daemon(third);
    let since = world.now;
    assert_within(&mut world, 40 * SECOND, "nothing is recovered", |w| {
        !w.active_hosts("vip").is_empty()
    });
    let is_early = |(at, line): &(_, String)| *at > since && line.contains("begins db_start");
    assert!(!world.story.iter().any(is_early), "{}", log_tail(&world));
}

/// Seed 84002507: a stop fails everywhere, and the DC is asked to leave while one host is being fenced. That fencing is
/// cancelled too late, and the DC must not be fenced for the same stop.
#[test]
fn a_cancelled_fencing_counts_as_possibly_executed() {
    let specs = vec![
        ResourceSpec::new("sick", ResourceKind::Clone),
        ResourceSpec::new("vip", ResourceKind::Single),
    ];
    let mut world =
        settled_world(ClusterSetup { hosts: 5, ..ClusterSetup::from_resources(specs, Vec::new()) });
    let dc = world.leaders()[0].0;
    let away = [(dc + 1) % 5, (dc + 2) % 5];
    for host in away {
        world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
        world.run_for(10 * SECOND);
    }
    let since = world.now;
    world.break_agent_everywhere("sick", "stop", AgentFault::Fail);
    world.run_admin_action(AdminAction::Disable(0, true));
    world.run_for(10 * SECOND);
    assert_eq!(power_losses(&world, since), 0, "all are needed\n{}", log_tail(&world));

    (0..5).for_each(|host| world.hosts[host].bmc = BmcBehaviour::Mute);
    world.hosts[away[0]].departed = false;
    world.start_daemon(away[0]);
    assert_within(&mut world, 20 * SECOND, "nobody is shot", |w| power_losses(w, since) > 0);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(dc)));
    world.run_for(15 * SECOND);
    assert_no_violation(&world);
    assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
}

/// Seed 85001900: the end of the lost boot must neither cancel nor satisfy the request for the new one.
#[test]
fn a_request_to_fence_a_new_boot_outlives_the_end_of_the_previous_one() {
    for asked_after in [0, SECOND / 1000, SECOND / 50] {
        let specs = vec![ResourceSpec::new("vip", ResourceKind::Single)];
        let mut world = settled_world(ClusterSetup::from_resources(specs, Vec::new()));
        let target = (world.leaders()[0].0 + 1) % 3;
        world.hosts[target].bmc = BmcBehaviour::Dead;
        world.power_off(target);
        world.run_for(5 * SECOND);
        world.power_on(target, SECOND);
        assert_within(&mut world, 5 * SECOND, "it does not boot", |w| {
            w.hosts[target].daemon.is_some()
        });
        world.run_for(asked_after);
        let boot = world.hosts[target].boot;
        world.request_reboot(target, target);
        world.run_for(5 * SECOND);
        world.hosts[target].bmc = BmcBehaviour::Good;
        world.run_for(60 * SECOND);
        assert_healthy(&world);
        assert_ne!(world.hosts[target].boot, boot, "after {asked_after}\n{}", log_tail(&world));
    }
}
