//! Remote and guest nodes.

use rota_cib::change::{Change, ConfigSection, Configure, Edit};
use rota_engine::remotes::LossResponse;
use rota_sim::agents::AgentFault;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::remotes::{self, RemoteFleet};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::run::RunOptions;
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    add_constraints, assert_no_violation, assert_within, log_tail, set_isolated, settled_world,
};

pub fn cluster_with(fleet: RemoteFleet, fences: bool) -> World {
    let mut world = settled_world(ClusterSetup {
        fences,
        ..ClusterSetup::from_resources(
            vec![ResourceSpec::new("vip", ResourceKind::Single)],
            Vec::new(),
        )
    });
    world.planning_max = 10 * MS;
    world.add_remotes(&fleet);
    assert_within(&mut world, 60 * SECOND, "the remote nodes did not settle", |w| {
        w.remote_convergence_problem().is_none()
    });
    world.run_for(15 * SECOND);
    assert_eq!(world.active_nodes("svc1"), ["r1".into()], "{}", log_tail(&world));
    world
}

pub fn two_hosts() -> RemoteFleet {
    RemoteFleet { hosts: 2, services: 1, ..RemoteFleet::default() }
}

pub fn remote_state(world: &World, name: &str) -> rota_engine::state::RemoteNode {
    let leader = world.hosts[world.leaders()[0].0].daemon.as_ref().unwrap();
    leader.node.state().remote_named(&name.into()).unwrap().clone()
}

/// Nothing starts on a remote node and none is fenced within a minute.
#[track_caller]
pub fn assert_no_disruption(world: &mut World, fault: impl FnOnce(&mut World)) {
    let before = (world.remotes.starts, world.remotes.fenced);
    fault(world);
    world.run_for(60 * SECOND);
    assert_no_violation(world);
    assert_eq!((world.remotes.starts, world.remotes.fenced), before, "{}", log_tail(world));
}

pub fn assert_recovers(world: &mut World) {
    assert_within(world, 15 * SECOND, "svc1 was not recovered", |w| {
        w.active_nodes("svc1").iter().any(|it| it.as_str() != "r1")
    });
}

#[test]
fn losing_a_gateway_or_a_remote_daemon_restarts_nothing() {
    let mut world = cluster_with(two_hosts(), true);
    let gateway =
        |world: &World| world.index_by_id(remote_state(world, "r1").gateway.unwrap()).unwrap();
    assert_no_disruption(&mut world, |w| w.power_off(gateway(w)));
    assert_no_disruption(&mut world, |w| w.pause(gateway(w), 30 * SECOND));
    assert_no_disruption(&mut world, |w| w.crash(gateway(w), 100 * MS));
    assert_no_disruption(&mut world, |w| w.crash_remote(0, 2 * SECOND));
    assert_no_disruption(&mut world, |w| {
        let member = gateway(w);
        w.remotes.hosts[0].unreachable.insert(member);
    });
    assert_eq!(world.remote_convergence_problem(), None);
}

#[test]
fn an_outage_of_all_members_resets_no_remote_node() {
    let mut world = cluster_with(two_hosts(), true);
    assert_no_disruption(&mut world, |w| (0..3).for_each(|host_index| w.power_off(host_index)));
    assert_no_disruption(&mut world, |w| {
        (0..3).for_each(|host_index| w.power_on(host_index, SECOND))
    });
    assert_no_disruption(&mut world, |w| {
        (0..3).for_each(|host_index| set_isolated(w, host_index, true))
    });
    assert_no_disruption(&mut world, |w| {
        (0..3).for_each(|host_index| set_isolated(w, host_index, false))
    });
    assert_eq!(world.remote_convergence_problem(), None);
}

#[test]
fn a_start_that_waited_for_quorum_follows_its_order_constraint() {
    let mut world = cluster_with(two_hosts(), true);
    add_constraints(
        &mut world,
        "<rsc_order id='order' first='vip' then='svc1'/>\
         <rsc_location id='ban' rsc='svc1'><rule id='ban-rule' score='-INFINITY'>\
         <expression id='ban-all' attribute='#uname' operation='defined'/></rule></rsc_location>",
    );
    let dc = world.leaders()[0].0;
    let (stays, leaves) = ((dc + 1) % 3, (dc + 2) % 3);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(leaves)));
    world.run_for(20 * SECOND);
    assert!(world.active_nodes("svc1").is_empty() && world.hosts[leaves].departed);

    let edits = vec![Edit::Remove { list: ConfigSection::Constraints, id: "ban".into() }];
    world.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    let deadline = world.now + SECOND;
    while !world.scheduled().any(|what| matches!(what, SimEvent::Planned(..))) {
        assert!(world.now < deadline, "the scheduler did not run");
        world.run_for(MS / 10);
    }
    set_isolated(&mut world, stays, true);
    world.run_for(15 * SECOND);
    assert!(world.active_hosts("vip").is_empty() && world.active_nodes("svc1").is_empty());

    (0..3).for_each(|host_index| {
        world.inject_one_shot_fault(host_index, "vip", "start", AgentFault::Slow)
    });
    set_isolated(&mut world, stays, false);
    assert_within(&mut world, 15 * SECOND, "vip did not start", |w| {
        !w.active_hosts("vip").is_empty()
    });
    let starts = |w: &World| {
        w.hosts.iter().any(|host| {
            host.run.services.runs.values().any(|run| run.op.key.to_string() == "vip_start_0")
        })
    };
    assert!(starts(&world));
    while starts(&world) {
        assert!(world.active_nodes("svc1").is_empty(), "{}", log_tail(&world));
        world.run_for(10 * MS);
    }
    assert_within(&mut world, 15 * SECOND, "svc1 did not start", |w| {
        !w.active_nodes("svc1").is_empty()
    });
}

#[test]
fn a_lost_host_is_fenced_once_and_its_resources_are_recovered() {
    let faults: [fn(&mut World); 3] = [
        |w| w.power_off_remote(0),
        |w| w.remotes.hosts[0].cut = [true; 2],
        |w| w.remotes.hosts[0].paused_until = u64::MAX,
    ];
    for fault in faults {
        let mut world = cluster_with(two_hosts(), true);
        fault(&mut world);
        assert_recovers(&mut world);
        world.run_for(60 * SECOND);
        assert_no_violation(&world);
        assert_eq!(world.remotes.fenced, 1, "{}", log_tail(&world));
    }
}

#[test]
fn nothing_is_recovered_until_fencing_succeeds() {
    let mut world = cluster_with(two_hosts(), true);
    (world.remotes.hosts[0].is_bmc_dead, world.remotes.hosts[0].cut) = (true, [true; 2]);
    assert_no_disruption(&mut world, |_| {});
    assert_eq!(world.active_nodes("svc1"), ["r1".into()]);
    world.remotes.hosts[0].is_bmc_dead = false;
    assert_within(&mut world, 120 * SECOND, "it was not fenced", |w| w.remotes.fenced == 1);
    assert_recovers(&mut world);
}

#[test]
fn the_loss_of_one_network_is_handled_as_configured() {
    let mut world = cluster_with(two_hosts(), true);
    assert_no_disruption(&mut world, |w| w.remotes.hosts[0].cut = [false, true]);
    assert!(!remote_state(&world, "r1").networks["storage"]);
    assert_no_disruption(&mut world, |w| w.remotes.hosts[0].cut = [true, false]);
    assert_eq!(remote_state(&world, "r1").loss.unwrap().response, LossResponse::Wait);
    assert_no_disruption(&mut world, |w| w.remotes.hosts[0].cut = [false, false]);
    assert_eq!(world.remote_convergence_problem(), None);

    let mut world = cluster_with(
        RemoteFleet { parameters: vec![("fence_when_lost", "storage")], ..two_hosts() },
        true,
    );
    world.remotes.hosts[0].cut = [false, true];
    assert_recovers(&mut world);
    world.run_for(120 * SECOND);
    assert_eq!(world.remotes.fenced, 1, "{}", log_tail(&world));
    world.remotes.hosts[0].cut = [false, false];
    assert_within(&mut world, 15 * SECOND, "it did not return", |w| {
        w.remote_convergence_problem().is_none()
    });
}

#[test]
fn without_fencing_a_lost_host_is_offline() {
    let mut world = cluster_with(two_hosts(), false);
    world.power_off_remote(0);
    assert_recovers(&mut world);
    assert_eq!(world.remotes.fenced, 0);
}

#[test]
fn a_host_that_shuts_down_is_drained_and_not_fenced() {
    let mut world = cluster_with(two_hosts(), true);
    world.shut_down_remote(0);
    assert_recovers(&mut world);
    world.run_for(5 * SECOND);
    assert!(world.remotes.hosts[0].services.active.is_empty(), "{}", log_tail(&world));
    assert_no_disruption(&mut world, |w| w.power_off_remote(0));
    world.power_on_remote(0, SECOND);
    assert_within(&mut world, 30 * SECOND, "it did not return", |w| {
        w.remote_convergence_problem().is_none()
    });
}

#[test]
fn a_guest_is_recovered_by_restarting_its_parent() {
    let mut world = cluster_with(RemoteFleet { guests: 1, ..two_hosts() }, true);
    let guest = world.remote_index("g1");
    assert_eq!(world.active_nodes("in1"), ["g1".into()], "{}", log_tail(&world));
    let boot = world.remotes.hosts[guest].boot;
    world.remotes.hosts[guest].paused_until = u64::MAX;
    assert_within(&mut world, 60 * SECOND, "it was not restarted", |w| {
        w.remotes.hosts[guest].boot != boot && w.active_nodes("in1") == ["g1".into()]
    });
    assert_eq!(world.remotes.fenced, 0);
}

#[test]
fn a_report_for_another_node_is_refused() {
    for victim in ["r2", "n1"] {
        let mut world = cluster_with(two_hosts(), true);
        world.remotes.hosts[0].poses_as = Some(victim.into());
        world.remotes.hosts[0].services.active.remove("nova");
        world.run_for(15 * SECOND);
        // No other simulated remote node is ever refused, so the checkers report it.
        let found = world.violation.as_ref().map(|it| it.what.clone()).unwrap_or_default();
        assert!(
            found.contains("r1: the remote node reported for another node"),
            "{found}\n{}",
            log_tail(&world)
        );
        assert!(!rota_cib::xml::write(world.cib().unwrap()).contains("fail-count-nova"));
    }
}

#[test]
fn a_fleet_is_silent_when_idle_and_a_mass_loss_pauses_fencing() {
    let fleet = RemoteFleet { hosts: 60, device_per_host: true, ..RemoteFleet::default() };
    let figures = remotes::scale::run(&fleet, true, |_| {}).unwrap();
    assert_eq!(
        (figures.idle_entries, figures.restarts, figures.fenced, figures.paused),
        (0, 0, 0, 9)
    );
}

#[test]
fn random_faults_never_make_a_resource_active_on_two_nodes() {
    for seed in (1..=8).chain([8_800_008]) {
        let outcome = remotes::run(&RunOptions::new(seed, 3));
        assert_eq!(outcome.violation, None, "seed {seed}\n{}", outcome.log_tail(100));
    }
}
