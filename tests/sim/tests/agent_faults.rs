//! Scenarios from real services, with agents that write attributes, hang, lie and fail.

use rota_sim::admin::AdminAction;
use rota_sim::agent_models::{AgentModel, AttributeWrite};
use rota_sim::agents::AgentFault;
use rota_sim::chaos::FaultProfile;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::resources::{Dependency, ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{assert_healthy, assert_no_violation, assert_within, log_tail, sole_host};

/// Three hosts that were just configured with these services. They joined long before, so that the checkers attribute
/// every action to a DC.
fn just_configured_cluster(specs: Vec<ResourceSpec>, dependencies: Vec<Dependency>) -> World {
    let mut world = World::new(7, ClusterSetup::from_resources(specs, dependencies));
    world.profile = FaultProfile::from_seed(1);
    world.settles = 25 * SECOND;
    world.bootstrap();
    let is_configured = world.run_until_true(60 * SECOND, |world| world.client.configured);
    assert_no_violation(&world);
    assert!(is_configured, "the cluster was not founded");
    world
}

/// The same, when everything runs.
fn cluster(specs: Vec<ResourceSpec>, dependencies: Vec<Dependency>) -> World {
    let mut world = just_configured_cluster(specs, dependencies);
    world.run_for(30 * SECOND);
    assert_healthy(&world);
    world
}

/// Counts the log lines at or after `since` that contain this text.
fn count_log_lines(world: &World, since: Time, pattern: &str) -> usize {
    world.story.iter().filter(|(at, entry)| *at >= since && entry.contains(pattern)).count()
}

fn replicating_host_count(world: &World, resource: &str) -> usize {
    world.hosts.iter().filter(|host| host.run.services.follows.contains_key(resource)).count()
}

/// A replica that misses the notification does not replicate.
#[test]
fn replicas_are_notified_of_a_promotion_during_which_the_agent_writes() {
    let mut world = just_configured_cluster(
        vec![ResourceSpec::promotable("redis", AgentModel::Redis)],
        Vec::new(),
    );
    assert_within(&mut world, 20 * SECOND, "nobody is promoted", |w| {
        !w.promoted_hosts("redis").is_empty()
    });
    assert_within(&mut world, 10 * SECOND, "replicas follow nobody", |w| {
        replicating_host_count(w, "redis") == 3
    });
    let old = world.promoted_hosts("redis")[0];
    world.power_off(old);
    let next = |w: &World| w.promoted_hosts("redis").iter().any(|host| *host != old);
    // Each instance is notified before and after each step, which takes five times five seconds if one hangs.
    assert_within(&mut world, 40 * SECOND, "nobody is promoted again", next);
    let new = world.promoted_hosts("redis")[0];
    let name = world.name(new).to_string();
    let all_follow = |w: &World| {
        let others = (0..3).filter(|host| *host != old);
        others.into_iter().all(|host| {
            let followed = w.hosts[host].run.services.follows.get("redis");
            followed.is_some_and(|followed| followed.as_str() == name)
        })
    };
    assert_within(&mut world, 10 * SECOND, "replicas follow the one that is dead", all_follow);
}

/// The agent runs `attrd_updater -D` on an unset attribute in each pre-promote notification.
#[test]
fn deleting_an_unset_attribute_does_not_abort_the_transition() {
    let world = just_configured_cluster(
        vec![ResourceSpec::promotable("maria", AgentModel::Mariadb)],
        Vec::new(),
    );
    assert_few_pre_promote_notifications(world, "maria");
}

/// PAF writes a new private value in each pre-promote notification.
#[test]
fn a_notification_that_writes_another_value_each_time_is_sent_once() {
    let world = just_configured_cluster(
        vec![ResourceSpec::promotable("pgsqld", AgentModel::Paf)],
        Vec::new(),
    );
    assert_few_pre_promote_notifications(world, "pgsqld");
}

#[track_caller]
fn assert_few_pre_promote_notifications(mut world: World, resource: &str) {
    let since = world.now;
    assert_within(&mut world, 30 * SECOND, "nobody is promoted", |w| {
        !w.promoted_hosts(resource).is_empty()
    });
    world.run_for(10 * SECOND);
    assert_healthy(&world);
    let begins = format!("begins {resource}_pre_notify_promote_0");
    let many = count_log_lines(&world, since, &begins);
    // Once per host, and once more if the first transition knew fewer instances.
    assert!(many <= 6, "{many} notifications before one promotion\n{}", log_tail(&world));
}

#[test]
fn a_no_op_write_triggers_no_transition() {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    let write = |value| AttributeWrite {
        node: 1,
        name: "cookie".into(),
        value,
        private: false,
        dampened: false,
    };
    let set = || rota_cib::change::NewValue::Set("7".into());
    world.submit_attribute_write(1, write(set()));
    world.run_for(5 * SECOND);
    let leader = world.leaders()[0].0;
    let applied = |w: &World| {
        let node = &w.hosts[leader].daemon.as_ref().expect("it runs").node;
        node.replica().applied_index().0
    };
    let before = applied(&world);
    for _ in 0..5 {
        world.submit_attribute_write(1, write(set()));
        world.submit_attribute_write(
            2,
            AttributeWrite { name: "unset".into(), ..write(rota_cib::change::NewValue::Unset) },
        );
        world.run_for(SECOND);
    }
    assert_healthy(&world);
    // Monitors with an unchanged result add no entries either.
    assert_eq!(applied(&world), before, "entries for no change");
}

/// The bootstrapping instance sets the others' scores before its promotion ends.
#[test]
fn no_instance_is_promoted_during_the_first_promotion() {
    let galera = ResourceSpec {
        kind: ResourceKind::Promotable(3),
        monitor_s: Some(2),
        ordered: true,
        ..ResourceSpec::promotable("galera", AgentModel::Galera)
    };
    let mut world = just_configured_cluster(vec![galera], Vec::new());
    for host in 0..3 {
        world.inject_one_shot_fault(host, "galera", "promote", AgentFault::Slow);
    }
    assert_within(&mut world, 60 * SECOND, "not all are promoted", |w| {
        w.promoted_hosts("galera").len() == 3
    });
    world.run_for(10 * SECOND);
    assert_healthy(&world);
}

/// A monitor for the promoted role must not run after the demotion.
#[test]
fn a_demotion_makes_no_false_failures() {
    let pg =
        ResourceSpec { monitor_s: Some(1), ..ResourceSpec::promotable("pg", AgentModel::Stateful) };
    let mut world = cluster(vec![pg], Vec::new());
    for round in 0..8 {
        let old = world.promoted_hosts("pg")[0];
        // At another moment between two monitors each time.
        world.run_for(130 * MS * round);
        world.inject_one_shot_fault(old, "pg", "demote", AgentFault::Slow);
        world.run_admin_action(AdminAction::Disable(0, true));
        assert_within(&mut world, 30 * SECOND, "it is not stopped", |w| {
            w.active_hosts("pg").is_empty()
        });
        world.run_admin_action(AdminAction::Disable(0, false));
        assert_within(&mut world, 30 * SECOND, "it is not promoted", |w| {
            !w.promoted_hosts("pg").is_empty()
        });
        world.run_for(3 * SECOND);
        assert_no_violation(&world);
    }
    assert_healthy(&world);
}

/// Otherwise the instances would be notified of a demotion that never happens.
#[test]
fn an_announced_demotion_survives_a_management_change_of_another_resource() {
    let mut world = cluster(vec![ResourceSpec::promotable("pg", AgentModel::Stateful)], Vec::new());
    let (old, since) = (world.promoted_hosts("pg")[0], world.now);
    world.inject_one_shot_fault(old, "pg", "pre_notify_demote", AgentFault::Slow);
    world.run_admin_action(AdminAction::Disable(0, true));
    let is_announced = |w: &World| count_log_lines(w, since, "begins pg_pre_notify_demote_0") == 3;
    assert_within(&mut world, 5 * SECOND, "nobody hears of it", is_announced);
    world.run_admin_action(AdminAction::Add);
    assert_within(&mut world, 30 * SECOND, "it is not stopped", |w| {
        w.active_hosts("pg").is_empty()
    });
    assert_eq!(
        count_log_lines(&world, since, "begins pg_pre_notify_demote_0"),
        3,
        "{}",
        log_tail(&world)
    );
}

/// One faulty replica must not block the failover.
#[test]
fn a_notification_that_fails_stops_nothing() {
    assert_survives_notify_fault(AgentFault::Fail);
}

#[test]
fn a_notification_that_cannot_be_executed_stops_nothing() {
    assert_survives_notify_fault(AgentFault::Error);
}

#[test]
fn a_hung_notification_does_not_prevent_promotion_or_stop() {
    assert_survives_notify_fault(AgentFault::Hang);
}

#[track_caller]
fn assert_survives_notify_fault(fault: AgentFault) {
    let mut world = cluster(vec![ResourceSpec::promotable("pg", AgentModel::Stateful)], Vec::new());
    let old = world.promoted_hosts("pg")[0];
    let faulty = (old + 1) % 3;
    let broken = &mut world.hosts[faulty].run.services.broken;
    broken.insert(("pg".into(), "notify".into()), fault);
    let since = world.now;
    world.power_off(old);
    // The host may return before a hanging replica has had all its notifications.
    let next = |w: &World| !w.promoted_hosts("pg").is_empty();
    // Each instance is notified before and after each step, which takes five times five seconds if one hangs.
    assert_within(&mut world, 40 * SECOND, "nobody is promoted again", next);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
    world.run_admin_action(AdminAction::Disable(0, true));
    assert_within(&mut world, 40 * SECOND, "it is not stopped", |w| {
        w.active_hosts("pg").is_empty()
    });
    let calls = count_log_lines(&world, since, &format!("n{}: begins pg_p", faulty + 1));
    assert!(calls <= 40, "{calls} notifications on the sick host\n{}", log_tail(&world));
}

/// The start in flight must not be mistaken for the one after the stop.
#[test]
fn a_resource_whose_dependency_dies_during_its_start_is_restarted() {
    let va = ResourceSpec { monitor_s: Some(1), ..ResourceSpec::new("va", ResourceKind::Single) };
    let db = ResourceSpec {
        monitor_s: None,
        timeout_s: 8,
        ..ResourceSpec::new("db", ResourceKind::Single)
    };
    let dependency =
        Dependency { first: 0, then: 1, order: Some("Mandatory"), colocation: Some("INFINITY") };
    let mut world = cluster(vec![va, db], vec![dependency]);
    let host = sole_host(&world, "db");
    world.run_admin_action(AdminAction::Disable(1, true));
    assert_within(&mut world, 10 * SECOND, "it is not stopped", |w| {
        w.active_hosts("db").is_empty()
    });
    world.run_for(SECOND);
    world.inject_one_shot_fault(host, "db", "start", AgentFault::Slow);
    world.run_admin_action(AdminAction::Disable(1, false));
    assert_within(&mut world, 10 * SECOND, "it is not being started", |w| {
        !w.active_hosts("db").is_empty()
    });
    world.kill_service(host, "va");
    world.run_for(30 * SECOND);
    assert_healthy(&world);
}

/// The same within a group.
#[test]
fn a_group_member_whose_predecessor_dies_during_its_start_is_restarted() {
    let front = ResourceSpec {
        monitor_s: Some(1),
        timeout_s: 8,
        ..ResourceSpec::new("g", ResourceKind::Group(2))
    };
    let mut world = cluster(vec![front], Vec::new());
    let host = sole_host(&world, "gb");
    world.inject_one_shot_fault(host, "gb", "start", AgentFault::Slow);
    world.kill_service(host, "gb");
    assert_within(&mut world, 10 * SECOND, "it is not being started", |w| {
        !w.active_hosts("gb").is_empty()
    });
    world.run_for(SECOND);
    let since = world.now;
    world.kill_service(host, "ga");
    world.run_for(40 * SECOND);
    assert_healthy(&world);
    // The monitor that follows the first start must not run after the stop.
    let fails = format!("gb_monitor_1000 on {} failed", world.name(host));
    assert_eq!(count_log_lines(&world, since, &fails), 0);
}

/// The wrong order would be start, start, stop.
#[test]
fn a_parameter_edited_during_the_start_ends_with_a_start() {
    for monitor_s in [None, Some(2)] {
        let db = ResourceSpec {
            monitor_s,
            timeout_s: 8,
            ..ResourceSpec::new("db", ResourceKind::Single)
        };
        let mut world = cluster(vec![db], Vec::new());
        let host = sole_host(&world, "db");
        world.run_admin_action(AdminAction::Disable(0, true));
        assert_within(&mut world, 10 * SECOND, "it is not stopped", |w| {
            w.active_hosts("db").is_empty()
        });
        world.run_for(SECOND);
        for any in 0..3 {
            world.inject_one_shot_fault(any, "db", "start", AgentFault::Slow);
        }
        world.run_admin_action(AdminAction::Disable(0, false));
        assert_within(&mut world, 10 * SECOND, "it is not being started", |w| {
            !w.active_hosts("db").is_empty()
        });
        world.run_for(SECOND);
        world.run_admin_action(AdminAction::Edit(0));
        world.run_for(40 * SECOND);
        assert_healthy(&world);
        assert!(host < 3);
    }
}

/// A clone with a broken agent is disabled.
#[test]
fn stops_that_fail_everywhere_leave_a_majority_alive() {
    let mut world = cluster(vec![ResourceSpec::new("cx", ResourceKind::Clone)], Vec::new());
    world.break_agent_everywhere("cx", "stop", AgentFault::Fail);
    world.run_admin_action(AdminAction::Disable(0, true));
    let end = world.now + 120 * SECOND;
    while world.now < end {
        world.run_for(100 * MS);
        assert_no_violation(&world);
        let alive = world.hosts.iter().filter(|host| host.boot.is_some()).count();
        assert!(alive >= 2, "{alive} hosts are on\n{}", log_tail(&world));
    }
    for host in &mut world.hosts {
        host.run.services.broken.clear();
    }
    world.run_admin_action(AdminAction::Restore);
    world.run_for(10 * SECOND);
    world.schedule(0, SimEvent::Client(ClientAction::Cleanup(0)));
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// `failure-timeout` takes effect without any other event.
#[test]
fn a_failure_expires_by_itself() {
    let db = ResourceSpec {
        failure_timeout_s: Some(7),
        ..ResourceSpec::new("db", ResourceKind::Single)
    };
    let mut world = cluster(vec![db], Vec::new());
    world.break_agent_everywhere("db", "start", AgentFault::Fail);
    let host = sole_host(&world, "db");
    world.kill_service(host, "db");
    // It failed on all.
    assert_within(&mut world, 20 * SECOND, "it did not fail", |w| {
        count_log_lines(w, 60 * SECOND, "FAILS db_start_0") >= 3
    });
    let failed = world.now;
    for host in &mut world.hosts {
        host.run.services.broken.clear();
    }
    assert_within(&mut world, 12 * SECOND, "it did not expire", |w| {
        !w.active_hosts("db").is_empty()
    });
    // The failure of the first host expires first, and at once: dates count whole seconds.
    assert!(world.now <= failed + 9 * SECOND, "late by {} ms", (world.now - failed) / MS - 7_000);
    world.run_for(10 * SECOND);
    assert_healthy(&world);
}

/// The power-off of a reboot may cost the quorum, or the DC.
#[test]
fn a_reboot_ends_with_the_host_on_although_its_power_off_costs_quorum() {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    let leader = world.leaders()[0].0;
    let (gone, target) = ((leader + 1) % 3, (leader + 2) % 3);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(gone)));
    assert_within(&mut world, 20 * SECOND, "it does not leave", |w| w.hosts[gone].departed);
    world.power_off(gone);
    world.run_for(5 * SECOND);
    world.request_reboot(leader, target);
    assert_within(&mut world, 20 * SECOND, "it is not shot", |w| w.hosts[target].boot.is_none());
    assert_within(&mut world, 60 * SECOND, "it stays off", |w| w.hosts[target].boot.is_some());
}

/// The same when the DC executes it, and dies before the power-on.
#[test]
fn a_reboot_ends_with_the_host_on_though_the_dc_dies_in_between() {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    let leader = world.leaders()[0].0;
    let target = (leader + 1) % 3;
    world.request_reboot(leader, target);
    assert_within(&mut world, 20 * SECOND, "it is not shot", |w| w.hosts[target].boot.is_none());
    world.power_off(leader);
    world.run_for(5 * SECOND);
    world.power_on(leader, 5 * SECOND);
    assert_within(&mut world, 90 * SECOND, "it stays off", |w| w.hosts[target].boot.is_some());
}

/// A stop fails while two of three nodes are online. Fencing would cost quorum, so the host is spared and the failure
/// is reported.
#[test]
fn a_failed_stop_causes_no_fencing_that_would_cost_quorum() {
    let db = ResourceSpec {
        on_fail: vec![("stop", "fence")],
        ..ResourceSpec::new("db", ResourceKind::Single)
    };
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single), db], Vec::new());
    let host = sole_host(&world, "db");
    let gone = (0..3).find(|other| *other != host && *other != sole_host(&world, "vip"));
    let gone = gone.unwrap_or((host + 1) % 3);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(gone)));
    assert_within(&mut world, 20 * SECOND, "it does not leave", |w| w.hosts[gone].departed);
    world.power_off(gone);
    world.run_for(5 * SECOND);
    let since = world.now;
    world.break_agent_everywhere("db", "stop", AgentFault::Fail);
    world.run_admin_action(AdminAction::Disable(1, true));
    assert_within(&mut world, 20 * SECOND, "no stop fails", |w| {
        count_log_lines(w, since, "FAILS db_stop_0") > 0
    });
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    for other in (0..3).filter(|other| *other != gone) {
        assert!(world.hosts[other].boot.is_some(), "n{} was shot\n{}", other + 1, log_tail(&world));
    }
    // Other resources are still recovered.
    world.kill_service(sole_host(&world, "vip"), "vip");
    assert_within(&mut world, 20 * SECOND, "it is not started", |w| {
        w.active_hosts("vip").len() == 1
    });
    // Once the third node is back, the host can be fenced.
    world.power_on(gone, 3 * SECOND);
    assert_within(&mut world, 60 * SECOND, "it is never shot", |w| w.hosts[host].boot.is_none());
    for host in &mut world.hosts {
        host.run.services.broken.clear();
    }
    world.run_admin_action(AdminAction::Disable(1, false));
    world.schedule(30 * SECOND, SimEvent::Client(ClientAction::Cleanup(0)));
    world.run_for(90 * SECOND);
    assert_healthy(&world);
}

/// Unrelated resources do not wait for the faulty clone.
#[test]
fn a_failover_does_not_wait_for_notifications_of_others_that_hang() {
    let pg = ResourceSpec { timeout_s: 20, ..ResourceSpec::promotable("pg", AgentModel::Stateful) };
    let vip = ResourceSpec { monitor_s: Some(1), ..ResourceSpec::new("vip", ResourceKind::Single) };
    let mut world = cluster(vec![pg, vip], Vec::new());
    let hung = (world.promoted_hosts("pg")[0] + 1) % 3;
    world.hosts[hung].run.services.broken.insert(("pg".into(), "notify".into()), AgentFault::Hang);
    let since = world.now;
    let promoted = world.promoted_hosts("pg")[0];
    world.kill_service(promoted, "pg");
    let hangs = format!("n{}: begins pg_p", hung + 1);
    assert_within(&mut world, 10 * SECOND, "nothing is told", |w| {
        count_log_lines(w, since, &hangs) > 0
    });
    let (host, died) = (sole_host(&world, "vip"), world.now);
    world.kill_service(host, "vip");
    assert_within(&mut world, 10 * SECOND, "it stays down", |w| !w.active_hosts("vip").is_empty());
    // A monitor each second, a stop and a start.
    let took = (world.now - died) / MS;
    assert!(took < 2_000, "{took} ms\n{}", log_tail(&world));
    for host in &mut world.hosts {
        host.run.services.broken.clear();
    }
    world.run_for(120 * SECOND);
    assert_healthy(&world);
}

/// Its intermittent heartbeats must not keep it a member while its service is down.
#[test]
fn a_host_whose_daemon_keeps_dying_is_replaced() {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    let host = sole_host(&world, "vip");
    world.kill_service(host, "vip");
    for _ in 0..20 {
        world.crash(host, 50 * MS);
        world.run_for(250 * MS);
    }
    assert_no_violation(&world);
    assert_ne!(sole_host(&world, "vip"), host);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// A slow disk costs no node its membership, not even the leader.
#[test]
fn an_fsync_of_a_third_of_a_second_causes_no_fencing() {
    let pg = ResourceSpec::promotable("pg", AgentModel::Stateful);
    let mut world = cluster(vec![pg, ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    for host in 0..3 {
        world.set_sync_latency(host, 300 * MS);
    }
    let since = world.now;
    let host = sole_host(&world, "vip");
    world.kill_service(host, "vip");
    world.run_admin_action(AdminAction::Edit(0));
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    assert_eq!(count_log_lines(&world, since, "loses its power"), 0, "{}", log_tail(&world));
    for host in 0..3 {
        world.set_sync_latency(host, 0);
    }
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

#[test]
fn a_resource_that_is_deleted_stops() {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    world.run_admin_action(AdminAction::Add);
    assert_within(&mut world, 20 * SECOND, "it is not started", |w| {
        !w.active_hosts("extra").is_empty()
    });
    world.run_for(5 * SECOND);
    world.run_admin_action(AdminAction::Delete);
    assert_within(&mut world, 10 * SECOND, "it goes on", |w| w.active_hosts("extra").is_empty());
    world.run_for(10 * SECOND);
    assert_healthy(&world);
}

#[test]
fn a_resource_that_keeps_dying_is_restarted_with_back_off() {
    let vip = ResourceSpec { monitor_s: Some(1), ..ResourceSpec::new("vip", ResourceKind::Single) };
    let mut world = cluster(vec![vip], Vec::new());
    let since = world.now;
    while world.now < since + 60 * SECOND {
        for host in world.active_hosts("vip") {
            world.kill_service(host, "vip");
        }
        world.run_for(100 * MS);
    }
    // The back-off is 0.1, 0.2, 0.4 … 10 s. Without it there would be at least one start per second.
    let starts = count_log_lines(&world, since, "begins vip_start_0");
    assert!((5..=25).contains(&starts), "{starts} starts\n{}", log_tail(&world));
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}
