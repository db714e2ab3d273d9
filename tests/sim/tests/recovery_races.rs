//! Regression scenarios for bugs that `--rough` seeds found.

use rota_engine::entry::Proposal;
use rota_engine::message::Message;
use rota_sim::admin::AdminAction;
use rota_sim::agent_models::AgentModel;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::injected_bugs::InjectedBug;
use rota_sim::resources::{Dependency, ResourceKind, ResourceSpec};
use rota_sim::world::{SimEvent, World};

use crate::common::{
    assert_healthy, assert_no_violation, assert_within, cluster, log_tail, set_isolated,
};

/// Three isolated hosts. One has started and stopped the service, and has reported neither.
fn with_unreported_start_and_stop(monitor_on_fail: &'static str) -> (World, usize) {
    let on_fail = vec![("monitor", monitor_on_fail)];
    let vip = ResourceSpec {
        on_fail,
        monitor_s: Some(1),
        ..ResourceSpec::new("vip", ResourceKind::Single)
    };
    let mut world = cluster(vec![vip], Vec::new());
    world.run_admin_action(AdminAction::Disable(0, true));
    assert_within(&mut world, 10 * SECOND, "it is not stopped", |w| {
        w.active_hosts("vip").is_empty()
    });
    // Not on the leader.
    let leader = world.leaders()[0].0;
    world.run_admin_action(AdminAction::Ban(0, leader, 600));
    world.run_for(SECOND);
    (0..3).for_each(|each| world.inject_one_shot_fault(each, "vip", "start", AgentFault::Slow));
    world.run_admin_action(AdminAction::Disable(0, false));
    assert_within(&mut world, 10 * SECOND, "it is not started", |w| {
        !w.active_hosts("vip").is_empty()
    });
    let host = world.active_hosts("vip")[0];
    (0..3).for_each(|each| set_isolated(&mut world, each, true));
    assert_within(&mut world, 20 * SECOND, "it does not stop", |w| {
        w.active_hosts("vip").is_empty()
    });
    world.run_for(100 * MS);
    (world, host)
}

/// Seed 6011: if the stop is reported first, the service appears to run, its monitor fails, and `on-fail=fence` fences
/// the host.
#[test]
fn results_obtained_without_quorum_are_reported_in_order_after_a_restart() {
    let (mut world, host) = with_unreported_start_and_stop("fence");
    world.crash(host, 300 * MS);
    (0..3).for_each(|each| set_isolated(&mut world, each, false));
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// The same when the start's result has to be resent.
#[test]
fn results_obtained_without_quorum_are_reported_in_order_despite_a_lost_message() {
    let (mut world, _) = with_unreported_start_and_stop("restart");
    world.loses = Some(|message| {
        let Message::Propose(bytes) = message else { return false };
        let proposal = Proposal::decode(bytes).expect("it can be read");
        proposal.entry.result().is_some_and(|result| result.record.operation == "start")
    });
    (0..3).for_each(|each| set_isolated(&mut world, each, false));
    assert_within(&mut world, 10 * SECOND, "nobody leads", |w| !w.leaders().is_empty());
    world.run_for(2 * SECOND);
    world.loses = None;
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// All links fail for some seconds, as when a switch restarts. The new leader may commit the old one's membership,
/// which must not get a healthy host fenced.
#[test]
fn no_host_is_fenced_after_all_were_isolated() {
    for round in 0..4 {
        let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
        world.run_for(73 * MS * round);
        let since = world.now;
        (0..3).for_each(|each| set_isolated(&mut world, each, true));
        world.run_for(5 * SECOND);
        (0..3).for_each(|each| set_isolated(&mut world, each, false));
        world.run_for(30 * SECOND);
        assert_healthy(&world);
        let shot = |(at, line): &(Time, String)| *at > since && line.contains("loses its power");
        assert!(!world.story.iter().any(shot), "round {round}\n{}", log_tail(&world));
    }
}

/// Seed 7133: the migration and the next promotion wait for each other. Breaking that cycle must keep the promotion
/// after the demotion.
#[test]
fn a_migratable_resource_colocated_with_the_primary_causes_no_second_primary() {
    let pg = ResourceSpec::promotable("pg", AgentModel::Stateful);
    let vm = ResourceSpec::new("vm", ResourceKind::Migrating);
    let dependency =
        Dependency { first: 0, then: 1, order: Some("Mandatory"), colocation: Some("INFINITY") };
    let mut world = cluster(vec![pg, vm], vec![dependency]);
    let old = world.promoted_hosts("pg")[0];
    world.schedule(0, SimEvent::Client(ClientAction::Standby(old, true)));
    let next = |w: &World| w.promoted_hosts("pg").iter().any(|host| *host != old);
    assert_within(&mut world, 20 * SECOND, "nobody else is promoted", next);
    assert_within(&mut world, 10 * SECOND, "it does not follow", |w| {
        w.active_hosts("vm") == w.promoted_hosts("pg")
    });
    world.schedule(0, SimEvent::Client(ClientAction::Standby(old, false)));
    world.run_for(20 * SECOND);
    assert_healthy(&world);
}

/// A new primary's monitor sets the replicas' scores before its own, and the scheduler may run in between.
#[test]
fn a_new_primary_is_not_demoted_during_its_first_monitor() {
    let pg = ResourceSpec { monitor_s: Some(2), ..ResourceSpec::promotable("pg", AgentModel::Paf) };
    let mut world = cluster(vec![pg], Vec::new());
    for _ in 0..2 {
        let old = world.promoted_hosts("pg")[0];
        (0..3)
            .for_each(|each| world.inject_one_shot_fault(each, "pg", "monitor", AgentFault::Slow));
        let since = world.now;
        world.power_off(old);
        let next = |w: &World| w.promoted_hosts("pg").iter().any(|host| *host != old);
        assert_within(&mut world, 20 * SECOND, "nobody else is promoted", next);
        world.run_for(60 * SECOND);
        assert_healthy(&world);
        let demoted =
            |(at, line): &(Time, String)| *at > since && line.contains("begins pg_demote");
        assert!(!world.story.iter().any(demoted), "{}", log_tail(&world));
    }
}

/// Seed 50051: a stop from a short quorum loss is still pending when the next DC schedules its dependents.
#[test]
fn a_stop_without_quorum_is_waited_for_when_the_quorum_is_back() {
    let group =
        ResourceSpec { monitor_s: Some(1), ..ResourceSpec::new("g", ResourceKind::Group(2)) };
    for milliseconds in [1_700, 2_100, 2_500] {
        let mut world = cluster(vec![group.clone()], Vec::new());
        world.run_admin_action(AdminAction::Disable(0, true));
        assert_within(&mut world, 10 * SECOND, "it is not stopped", |w| {
            w.active_hosts("ga").is_empty()
        });
        (0..3).for_each(|each| world.inject_one_shot_fault(each, "ga", "start", AgentFault::Slow));
        world.run_admin_action(AdminAction::Disable(0, false));
        world.run_for(SECOND);
        (0..3).for_each(|each| set_isolated(&mut world, each, true));
        world.run_for(milliseconds * MS);
        (0..3).for_each(|each| set_isolated(&mut world, each, false));
        world.run_for(60 * SECOND);
        assert_healthy(&world);
    }
}

/// Seed 60166: two daemons crash repeatedly and return together, while the third still has them on probation.
#[test]
fn the_survivor_of_repeated_peer_crashes_is_not_fenced() {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    let survivor = world.active_hosts("vip")[0];
    let others: Vec<usize> = (0..3).filter(|host| *host != survivor).collect();
    let since = world.now;
    for _ in 0..8 {
        others.iter().for_each(|host| world.crash(*host, SECOND));
        world.run_for(1_150 * MS);
    }
    world.run_for(60 * SECOND);
    assert_healthy(&world);
    let shot = format!("n{} loses its power", survivor + 1);
    let is_it = |(at, line): &(Time, String)| *at > since && line.contains(&shot);
    assert!(!world.story.iter().any(is_it), "{}", log_tail(&world));
}

/// After a timed-out reboot, the executor powers the host on, unless an administrator has requested it off.
#[test]
fn a_requested_power_off_overrides_an_earlier_reboot() {
    let mut world = cluster(vec![ResourceSpec::new("db", ResourceKind::Single)], Vec::new());
    let leader = world.leaders()[0].0;
    let host = (leader + 1) % 3;
    world.hosts[host].bmc = BmcBehaviour::Mute;
    world.power_off(host);
    world.run_for(70 * SECOND);
    world.schedule(0, SimEvent::Client(ClientAction::SwitchOff(host)));
    world.run_for(SECOND);
    world.hosts[host].bmc = BmcBehaviour::Good;
    world.run_for(900 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.hosts[host].boot, None, "it was switched on again");
}

/// The resource would otherwise be blocked until the next DC.
#[test]
fn a_resource_with_an_unanswered_start_is_probed() {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    world.run_admin_action(AdminAction::Disable(0, true));
    assert_within(&mut world, 10 * SECOND, "it is not stopped", |w| {
        w.active_hosts("vip").is_empty()
    });
    world.bug = Some(InjectedBug::KeepsStartsSecret);
    world.run_admin_action(AdminAction::Disable(0, false));
    assert_within(&mut world, 10 * SECOND, "it is not started", |w| {
        !w.active_hosts("vip").is_empty()
    });
    world.run_for(90 * SECOND);
    assert_healthy(&world);
}

/// It loses one peer milliseconds before the other, and proposes a membership without it.
#[test]
fn a_leader_that_briefly_receives_nothing_fences_no_host() {
    let mut world = cluster(vec![ResourceSpec::new("db", ResourceKind::Single)], Vec::new());
    for round in 0..30 {
        let leader = world.leaders()[0].0;
        let others = (0..3).filter(|host| *host != leader);
        others.clone().for_each(|host| world.net.cut(host, leader, true));
        world.run_for((420 + 7 * round) * MS);
        others.for_each(|host| world.net.cut(host, leader, false));
        world.run_for(20 * SECOND);
        assert_no_violation(&world);
        let power_offs =
            world.story.iter().filter(|(_, line)| line.contains("is told 'off'")).count();
        assert_eq!(power_offs, 0, "round {round}\n{}", log_tail(&world));
    }
}

/// Seed 15002827: only the DC loses the host.
#[test]
fn a_short_outage_between_the_dc_and_one_host_causes_no_fencing() {
    for round in 0..20 {
        let mut world = cluster(vec![ResourceSpec::new("db", ResourceKind::Single)], Vec::new());
        let leader = world.leaders()[0].0;
        let host = (leader + 1) % 3;
        world.net.cut(host, leader, true);
        world.run_for((370 + 5 * round) * MS);
        world.net.cut(host, leader, false);
        world.run_for(10 * SECOND);
        assert_no_violation(&world);
        let power_offs =
            world.story.iter().filter(|(_, line)| line.contains("is told 'off'")).count();
        assert_eq!(power_offs, 0, "round {round}\n{}", log_tail(&world));
    }
}

/// The instance stays promoted, and its host is not fenced because the stop could not be executed.
#[test]
fn no_instance_is_promoted_beside_one_that_could_not_be_demoted() {
    for demotion in [AgentFault::Error, AgentFault::Fail] {
        let mut world =
            cluster(vec![ResourceSpec::promotable("pg", AgentModel::Stateful)], Vec::new());
        let old = world.promoted_hosts("pg")[0];
        for (operation, fault) in [("demote", demotion), ("stop", AgentFault::Error)] {
            let broken = &mut world.hosts[old].run.services.broken;
            broken.insert(("pg".into(), operation.into()), fault);
        }
        world.schedule(0, SimEvent::Client(ClientAction::Standby(old, true)));
        world.run_for(60 * SECOND);
        // Maintenance cancels the monitors and removes their results.
        world.run_admin_action(AdminAction::Maintenance(true));
        world.run_for(20 * SECOND);
        world.run_admin_action(AdminAction::Maintenance(false));
        world.run_for(20 * SECOND);
        assert_no_violation(&world);
        assert_eq!(world.promoted_hosts("pg"), [old], "{}", log_tail(&world));
    }
}

/// A primary dies with its host, and afterwards can be neither stopped nor started. Its host is fenced once more, and
/// the new primary keeps running.
#[test]
fn a_crashed_primary_does_not_cause_the_demotion_of_its_successor() {
    let mut world = cluster(vec![ResourceSpec::promotable("pg", AgentModel::Stateful)], Vec::new());
    let old = world.promoted_hosts("pg")[0];
    for operation in ["monitor", "start", "promote", "demote", "stop"] {
        let broken = &mut world.hosts[old].run.services.broken;
        broken.insert(("pg".into(), operation.into()), AgentFault::Wrecked);
    }
    world.power_off(old);
    assert_within(&mut world, 20 * SECOND, "nobody takes over", |w| {
        w.promoted_hosts("pg").first().is_some_and(|new| *new != old)
    });
    let new = world.promoted_hosts("pg");
    for _ in 0..120 {
        world.run_for(SECOND);
        assert_eq!(world.promoted_hosts("pg"), new, "{}", log_tail(&world));
    }
    assert_no_violation(&world);
}

/// Two primaries hang in quick succession.
#[test]
fn a_second_primary_that_does_not_stop_is_fenced_as_well_when_a_replica_waits() {
    let mut world = cluster(vec![ResourceSpec::promotable("pg", AgentModel::Stateful)], Vec::new());
    for _ in 0..2 {
        let old = world.promoted_hosts("pg")[0];
        for operation in ["demote", "stop"] {
            world.inject_one_shot_fault(old, "pg", operation, AgentFault::Fail);
        }
        world.schedule(0, SimEvent::Client(ClientAction::Standby(old, true)));
        let taken = |w: &World| w.promoted_hosts("pg").first().is_some_and(|new| *new != old);
        assert_within(&mut world, 20 * SECOND, "nobody takes over", taken);
        world.schedule(0, SimEvent::Client(ClientAction::Standby(old, false)));
        assert_within(&mut world, 60 * SECOND, "it is not back", |w| {
            w.active_hosts("pg").len() == 3
        });
        world.run_for(10 * SECOND);
    }
    assert_healthy(&world);
}
