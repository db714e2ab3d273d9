//! Regression scenarios for bugs that code review found and random runs did not.

use rota_engine::report;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_sim::admin::AdminAction;
use rota_sim::agent_models::AgentModel;
use rota_sim::agent_options::AgentOptions;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, Time, wall_clock};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    GRACE, assert_healthy, assert_no_violation, assert_within, log_tail, power_losses,
    settled_world, sole_host,
};

fn cluster(spec: ResourceSpec) -> World {
    settled_world(ClusterSetup::from_resources(vec![spec], Vec::new()))
}

/// Counts the log lines after `since` that contain this text.
fn count_log_lines(world: &World, since: Time, pattern: &str) -> usize {
    world.story.iter().filter(|(at, line)| *at > since && line.contains(pattern)).count()
}

/// A running service is adopted from another cluster manager, and then gets a new address. A stop with the new
/// definition would leave the old address up.
#[test]
fn an_adopted_resource_is_stopped_with_the_parameters_that_it_was_found_with() {
    let agent_options = AgentOptions { literal: true, begun_before: true, ..AgentOptions::NONE };
    let mut world =
        cluster(ResourceSpec { agent_options, ..ResourceSpec::new("vip", ResourceKind::Single) });
    assert_eq!(count_log_lines(&world, 0, "agent start vip"), 0, "{}", log_tail(&world));
    world.run_admin_action(AdminAction::Edit(0));
    world.run_for(30 * SECOND);
    assert_healthy(&world);
}

/// A switchover is requested while the primary reloads.
#[test]
fn a_reloading_primary_is_demoted_before_another_is_promoted() {
    let agent_options = AgentOptions { reloads: true, ..AgentOptions::NONE };
    for after in [0, 5, 20, 60, 150, 400] {
        let mut world = cluster(ResourceSpec {
            agent_options,
            ..ResourceSpec::promotable("pg", AgentModel::Stateful)
        });
        let old = world.promoted_hosts("pg")[0];
        if after < 20 {
            world.inject_one_shot_fault(old, "pg", "reload-agent", AgentFault::Slow);
        }
        let since = world.now;
        world.run_admin_action(AdminAction::Tune(0));
        let reloads = |w: &World| count_log_lines(w, since, "begins pg_reload-agent") > 0;
        assert_within(&mut world, 10 * SECOND, "it does not reload", reloads);
        world.run_for(after * MS);
        world.run_admin_action(AdminAction::Demote(0, old, 600));
        let next = |w: &World| w.promoted_hosts("pg").iter().any(|host| *host != old);
        assert_within(&mut world, 20 * SECOND, "nobody else is promoted", next);
        world.run_for(30 * SECOND);
        assert_healthy(&world);
    }
}

/// The host lacks the service's configuration file, and shuts down cleanly. It must not be fenced when the service
/// starts elsewhere.
#[test]
fn a_probe_without_its_prerequisites_does_not_count_as_left_running() {
    let mut world = cluster(ResourceSpec::new("db", ResourceKind::Single));
    let other = (sole_host(&world, "db") + 1) % 3;
    for operation in ["start", "monitor"] {
        let broken = &mut world.hosts[other].run.services.broken;
        broken.insert(("db".into(), operation.into()), AgentFault::Unfit);
    }
    world.run_admin_action(AdminAction::Refresh(0));
    world.run_for(10 * SECOND);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(other)));
    world.run_for(10 * SECOND);
    assert!(world.hosts[other].daemon.is_none(), "{}", log_tail(&world));
    let since = world.now;
    world.kill_service(sole_host(&world, "db"), "db");
    world.run_for(30 * SECOND);
    assert_no_violation(&world);
    assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));
}

/// A monitor for the stopped role fails once, and then the service moves to that node.
#[test]
fn a_failed_monitor_for_the_stopped_role_is_cancelled_once() {
    let agent_options = AgentOptions { watched_off_s: Some(7), ..AgentOptions::NONE };
    let mut world =
        cluster(ResourceSpec { agent_options, ..ResourceSpec::new("db", ResourceKind::Single) });
    let old = sole_host(&world, "db");
    (0..3).filter(|host| *host != old).for_each(|host| {
        world.inject_one_shot_fault(host, "db", "monitor", AgentFault::Fail);
    });
    world.run_for(20 * SECOND);
    world.run_admin_action(AdminAction::Ban(0, old, 600));
    world.run_for(10 * SECOND);
    let before = world.checks.plannings;
    world.run_for(20 * SECOND);
    assert_no_violation(&world);
    assert!(world.checks.plannings < before + 5, "{}", log_tail(&world));
}

/// The hung host's fence device controls another host. Trusting its "off" would start the database twice.
#[test]
fn a_hung_host_that_sends_heartbeats_does_not_count_as_fenced() {
    let db = ResourceSpec::new("db", ResourceKind::Single);
    let setup = ClusterSetup { hosts: 5, ..ClusterSetup::from_resources(vec![db], Vec::new()) };
    let mut world = settled_world(setup);
    let leader = world.leaders()[0].0;
    let host = (0..5).find(|host| ![*host, (host + 1) % 5].contains(&leader)).expect("one of five");
    (0..5).filter(|other| *other != host).for_each(|other| {
        world.run_admin_action(AdminAction::Ban(0, other, 25));
        world.run_for(SECOND);
    });
    assert_within(&mut world, 20 * SECOND, "it does not go there", |w| {
        w.active_hosts("db") == [host]
    });
    world.run_for(20 * SECOND);
    world.hosts[host].bmc = BmcBehaviour::Elsewhere;
    world.hang(host, 30 * SECOND);
    world.run_for(40 * SECOND);
    assert_no_violation(&world);
}

/// Backups slow down the disks of two hosts. The third must not stop its resources for lack of quorum.
#[test]
fn slow_disks_of_others_stop_nothing() {
    let mut world = cluster(ResourceSpec::new("db", ResourceKind::Single));
    let leader = world.leaders()[0].0;
    let since = world.now;
    for round in 0..4 {
        for other in (0..3).filter(|other| *other != leader) {
            world.set_sync_latency(other, 2_100 * MS);
        }
        world.schedule(0, SimEvent::Client(ClientAction::Change));
        world.run_for(3 * SECOND);
        (0..3).for_each(|each| world.set_sync_latency(each, 0));
        world.run_for(20 * SECOND);
        assert_no_violation(&world);
        assert_eq!(
            count_log_lines(&world, since, "begins db_stop_0"),
            0,
            "{round}: {}",
            log_tail(&world)
        );
        assert_eq!(power_losses(&world, since), 0, "{round}: {}", log_tail(&world));
    }
}

/// Each vote must be written to disk, and an early new candidacy discards the votes in transit.
#[test]
fn a_leader_is_elected_despite_slow_disks() {
    for duration in [120, 400, 2_200] {
        let mut world = cluster(ResourceSpec::new("db", ResourceKind::Single));
        (0..3).for_each(|each| world.set_sync_latency(each, duration * MS));
        world.run_for(20 * SECOND);
        let leader = world.leaders()[0].0;
        world.power_off(leader);
        let leads = |w: &World| w.leaders().iter().any(|(host_index, _)| *host_index != leader);
        assert_within(&mut world, 30 * SECOND, "nobody leads", leads);
    }
}

/// All hosts stall on shared storage, and resume one after the other.
#[test]
fn no_host_is_fenced_after_a_shared_stall() {
    for (second, third) in [(100, 800), (20, 1_500), (700, 2_500), (0, 0)] {
        let mut world = cluster(ResourceSpec::new("db", ResourceKind::Single));
        let since = world.now;
        for (host, later) in [(0, 0), (1, second), (2, third)] {
            world.hang(host, 10 * SECOND + later * MS);
        }
        world.run_for(60 * SECOND);
        assert_healthy(&world);
        assert_eq!(power_losses(&world, since), 0, "{second}, {third}: {}", log_tail(&world));
    }
}

/// The cable between the DC and one host is out for a moment, and again a while later.
#[test]
fn two_short_link_outages_cause_no_fencing() {
    for milliseconds in [450, 600, 900] {
        let mut world = cluster(ResourceSpec::new("db", ResourceKind::Single));
        let leader = world.leaders()[0].0;
        let host = (leader + 1) % 3;
        let since = world.now;
        for _ in 0..2 {
            for (from, to) in [(leader, host), (host, leader)] {
                world.net.cut(from, to, true);
            }
            world.run_for(milliseconds * MS);
            for (from, to) in [(leader, host), (host, leader)] {
                world.net.cut(from, to, false);
            }
            world.run_for(15 * SECOND);
        }
        assert_no_violation(&world);
        assert_eq!(power_losses(&world, since), 0, "{milliseconds} ms: {}", log_tail(&world));
    }
}

/// Fencing is disabled, and the DC is frozen for a minute. Its earlier contacts must not count as quorum.
#[test]
fn a_dc_that_was_frozen_starts_nothing_before_it_reaches_the_others() {
    let db = ResourceSpec::new("db", ResourceKind::Single);
    let mut world = settled_world(ClusterSetup {
        fences: false,
        ..ClusterSetup::from_resources(vec![db], Vec::new())
    });
    let leader = world.leaders()[0].0;
    world.run_admin_action(AdminAction::Disable(0, true));
    world.run_for(5 * SECOND);
    for other in (0..3).filter(|other| *other != leader) {
        world.hosts[other]
            .run
            .services
            .broken
            .insert(("db".into(), "start".into()), AgentFault::Fail);
    }
    world.run_admin_action(AdminAction::Ban(0, leader, 40));
    world.run_for(SECOND);
    world.run_admin_action(AdminAction::Disable(0, false));
    world.run_for(15 * SECOND);
    assert_eq!(world.active_hosts("db"), [0_usize; 0], "{}", log_tail(&world));
    for other in (0..3).filter(|other| *other != leader) {
        world.net.cut(leader, other, true);
        world.net.cut(other, leader, true);
    }
    let since = world.now;
    world.pause(leader, 60 * SECOND);
    world.run_for(70 * SECOND);
    assert_eq!(count_log_lines(&world, since, "begins db_start_0"), 0, "{}", log_tail(&world));
}

/// A firewall on the DC drops datagrams and passes streams. If the others kept following it, no membership could be
/// installed.
#[test]
fn a_dc_whose_heartbeats_are_blocked_does_not_stay_dc() {
    for (hosts, later) in [3, 5].into_iter().flat_map(|n| (0..3).map(move |k| (n, k * 27 * MS))) {
        let db = ResourceSpec::new("db", ResourceKind::Single);
        let mut world = settled_world(ClusterSetup {
            hosts,
            ..ClusterSetup::from_resources(vec![db], Vec::new())
        });
        world.run_for(later);
        let leader = world.leaders()[0].0;
        for other in (0..hosts).filter(|other| *other != leader) {
            world.net.drop_datagrams(leader, other);
            world.run_for(later * 4);
        }
        let leads = |w: &World| w.leaders().iter().all(|(host_index, _)| *host_index != leader);
        assert_within(&mut world, 15 * SECOND, "it still leads", leads);
    }
}

/// The DC must not wait for the others' next heartbeats to learn that they have lost it too.
#[test]
fn a_hung_host_is_declared_lost_as_soon_as_all_have_detected_it() {
    for later in [0, 17, 34] {
        let mut world = cluster(ResourceSpec::new("db", ResourceKind::Single));
        world.run_for(later * MS);
        let since = world.now;
        world.pause((world.leaders()[0].0 + 1) % 3, 60 * SECOND);
        world.run_for(GRACE + SECOND);
        let when = |pattern: &str| {
            let found = world.story.iter().find(|(at, line)| *at > since && line.contains(pattern));
            found.expect(pattern).0
        };
        assert!(when("; lost: ") - when("PeerLost") < 5 * MS, "{}", log_tail(&world));
    }
}

/// A primary on a host other than the DC, with a clone that will fail to stop there and a slow BMC.
fn primary_about_to_be_fenced() -> (World, usize) {
    let specs = vec![
        ResourceSpec::promotable("pg", AgentModel::Stateful),
        ResourceSpec::new("cx", ResourceKind::Clone),
    ];
    let mut world = settled_world(ClusterSetup::from_resources(specs, Vec::new()));
    world.run_admin_action(AdminAction::Demote(0, world.leaders()[0].0, 600));
    world.run_for(20 * SECOND);
    let primary = world.promoted_hosts("pg")[0];
    world.hosts[primary].bmc = BmcBehaviour::Slow;
    world.inject_one_shot_fault(primary, "cx", "stop", AgentFault::Fail);
    (world, primary)
}

/// The membership change after the fencing causes a new transition, which sees nothing on that host.
#[test]
fn replicas_are_notified_of_the_stop_of_a_primary_fenced_while_online() {
    let (mut world, primary) = primary_about_to_be_fenced();
    // The power-off settles within the detection time, and too late to shorten it.
    world.hosts[primary].bmc = BmcBehaviour::Good;
    world.hosts[primary].firmware.has_chassis = false;
    let since = world.now;
    world.run_admin_action(AdminAction::Ban(1, primary, 600));
    world.run_for(30 * SECOND);
    assert_eq!(
        count_log_lines(&world, since, "begins pg_post_notify_stop"),
        2,
        "{}",
        log_tail(&world)
    );
}

/// The membership change aborts the transition just before the verdict.
#[test]
fn replicas_are_notified_when_fencing_confirmation_and_membership_change_coincide() {
    let (mut world, primary) = primary_about_to_be_fenced();
    world.hosts[primary].bmc = BmcBehaviour::Good;
    let since = world.now;
    world.run_admin_action(AdminAction::Ban(1, primary, 600));
    world.run_for(30 * SECOND);
    assert_eq!(
        count_log_lines(&world, since, "begins pg_post_notify_stop"),
        2,
        "{}",
        log_tail(&world)
    );
}

/// While the primary's host is being fenced, the stop fails on the others too. They are spared, and so need the
/// notification.
#[test]
fn nodes_left_unfenced_after_a_failed_stop_are_notified_of_the_fenced_primary() {
    let (mut world, primary) = primary_about_to_be_fenced();
    let since = world.now;
    (1..3).for_each(|next| {
        world.inject_one_shot_fault((primary + next) % 3, "cx", "stop", AgentFault::Hang)
    });
    world.run_admin_action(AdminAction::Disable(1, true));
    world.run_for(60 * SECOND);
    assert_eq!(
        count_log_lines(&world, since, "begins pg_post_notify_stop"),
        2,
        "{}",
        log_tail(&world)
    );

    let node = &world.hosts[(primary + 1) % 3].daemon.as_ref().expect("it is spared").node;
    let status = report::full_status(
        &StatusSnapshot::capture(node),
        &world.name(0),
        wall_clock(world.now, 0),
    );
    let problems = status.problems(&Default::default());
    let says_so = |pattern: &str| {
        pattern.starts_with("cx is blocked") && pattern.contains("already caused a fencing")
    };
    assert!(problems.iter().any(|trouble| says_so(&trouble.what)), "{problems:#?}");
}

/// A stop fails on all seven hosts. The DC fences one, and is lost before the verdict is committed.
#[test]
fn a_new_dc_fences_no_second_host_for_the_same_stop() {
    let cx = ResourceSpec::new("cx", ResourceKind::Clone);
    let mut world = settled_world(ClusterSetup {
        hosts: 7,
        ..ClusterSetup::from_resources(vec![cx], Vec::new())
    });
    let (leader, since) = (world.leaders()[0].0, world.now);
    world.break_agent_everywhere("cx", "stop", AgentFault::Hang);
    world.run_admin_action(AdminAction::Disable(0, true));
    assert_within(&mut world, 30 * SECOND, "nobody is shot", |w| power_losses(w, since) == 1);
    world.power_off(leader);
    world.run_for(10 * SECOND);
    assert_eq!(power_losses(&world, since), 2, "{}", log_tail(&world));
}

/// The demotion's record replaces that of the promotion, which showed the recovery.
#[test]
fn a_primary_that_was_recovered_long_ago_is_only_demoted() {
    let mut world = cluster(ResourceSpec::promotable("pg", AgentModel::Stateful));
    // Each in turn, until one that has failed is promoted.
    let mut failed = Vec::new();
    while !failed.contains(&world.promoted_hosts("pg")[0]) {
        failed.push(world.promoted_hosts("pg")[0]);
        world.kill_service(world.promoted_hosts("pg")[0], "pg");
        world.run_for(30 * SECOND);
    }
    let (old, since) = (world.promoted_hosts("pg")[0], world.now);
    world.run_admin_action(AdminAction::Demote(0, old, 600));
    world.run_for(30 * SECOND);
    assert_ne!(world.promoted_hosts("pg"), [old], "{}", log_tail(&world));
    assert_eq!(count_log_lines(&world, since, "begins pg_stop"), 0, "{}", log_tail(&world));
    assert_healthy(&world);
}
