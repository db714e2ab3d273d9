//! Nodes that lose quorum or are paused, and rejoin without having been fenced.

use super::*;

#[test]
fn a_stop_without_quorum_is_reported_after_a_daemon_restart() {
    check_scenario(&setup_with(ResourceSpec { monitor_s: None, ..db_primitive() }), |s| {
        s.move_resource("db", N2)?;
        s.break_fencing();
        s.isolate(N2);
        s.until_ended(N2, "db", "stop")?;
        s.run_for(SECOND);
        s.crash(N2, 200 * MS);
        s.reconnect(N2);
        s.until(|s| s.is_member(N2))?;
        s.assert_soon(|s| s.active_hosts("db") == [N2]);
        Ok(())
    });
}

#[test]
fn a_minority_stops_a_resource_whose_start_it_could_not_report() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.begin_slow_start(N2)?;
        s.break_fencing();
        s.isolate(N2);
        s.until(|s| !s.has_quorum(N2))?;
        require(s.is_running(N2, "db", "start"))?;
        s.assert_soon(|s| s.active_hosts("db").is_empty());
        Ok(())
    });
}

#[test]
fn a_minority_retries_a_failed_stop() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.break_fencing();
        s.inject_one_shot_fault(N2, "db", "stop", AgentFault::Fail);
        s.isolate(N2);
        s.until_ended(N2, "db", "stop")?;
        require(s.active_hosts("db") == [N2])?;
        s.assert_soon(|s| s.active_hosts("db").is_empty());
        Ok(())
    });
}

#[test]
fn an_isolated_node_stops_its_resource_although_quorum_returned_briefly() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.break_fencing();
        s.isolate(N2);
        s.until(|s| !s.has_quorum(N2))?;
        s.reconnect(N2);
        s.until(|s| s.has_quorum(N2))?;
        s.isolate(N2);
        s.assert_soon(|s| !s.active_hosts("db").contains(&N2));
        Ok(())
    });
}

#[test]
fn a_new_dc_asks_a_rejoining_node_for_its_pending_actions() {
    check_scenario(&ClusterSetup { hosts: 5, ..setup_with(db_primitive()) }, |s| {
        s.shorten_detection_time();
        s.begin_slow_start(N3)?;
        s.break_fencing();
        s.pause(N3, 6 * SECOND);
        s.until(|s| s.is_lost(N3))?;
        s.crash(N1, 200 * MS);
        s.until_new_dc()?;
        s.prefer("db", N2);
        s.until(|s| s.is_member(N3))?;
        require(s.is_running(N3, "db", "start"))?;
        s.assert_soon(|s| s.active_hosts("db") == [N2]);
        Ok(())
    });
}

#[test]
fn a_demotion_begun_without_quorum_is_followed_by_a_new_transition() {
    let setup = ClusterSetup { no_quorum: Some("demote"), ..setup_with(promotable_pg()) };
    check_scenario(&setup, |s| {
        s.move_primary(N1)?;
        s.break_fencing();
        s.inject_one_shot_fault(N1, "pg", "demote", AgentFault::Slow);
        s.isolate(N1);
        s.isolate(N2);
        s.until_running(N1, "pg", "demote")?;
        s.net.heal();
        require(s.until_new_dc()? == N1 && s.is_running(N1, "pg", "demote"))?;
        s.until_ended(N1, "pg", "demote")?;
        s.assert_soon(|s| s.promoted_hosts("pg").len() == 1);
        Ok(())
    });
}

#[test]
fn a_probe_that_overlaps_a_stop_without_quorum_does_not_prevent_the_restart() {
    check_scenario(&setup_with(ResourceSpec { monitor_s: None, ..db_primitive() }), |s| {
        s.move_resource("db", N2)?;
        s.break_fencing();
        s.inject_one_shot_fault(N2, "db", "monitor", AgentFault::Slow);
        s.run_admin_action(AdminAction::Refresh(0));
        s.until_running(N2, "db", "probe")?;
        s.isolate(N2);
        s.until_reported(|event| matches!(event, LogEvent::QuorumLost))?;
        s.reconnect(N2);
        s.until(|s| s.is_member(N2))?;
        require(s.is_running(N2, "db", "probe"))?;
        s.until_ended(N2, "db", "stop")?;
        s.assert_soon(|s| s.active_hosts("db") == [N2]);
        Ok(())
    });
}

#[test]
fn a_stop_without_quorum_counts_as_later_than_the_requested_start() {
    check_scenario(&db_and_app(), |s| {
        s.shut_down(N3)?;
        s.begin_slow_start(N2)?;
        s.break_fencing();
        s.inject_one_shot_fault(N2, "db", "stop", AgentFault::Slow);
        s.pause(N1, 20 * SECOND);
        s.until_running(N2, "db", "stop")?;
        s.until_planned()?;
        require(s.is_running(N2, "db", "stop"))?;
        s.assert_soon(|s| s.active_hosts("app").len() == 1);
        Ok(())
    });
}

#[test]
fn a_dc_without_a_stable_membership_starts_no_dependent_of_a_lost_resource() {
    let setup = ClusterSetup {
        witness: true,
        ..ordered_setup(db_primitive(), resource("app", ResourceKind::Group(2)), None)
    };
    check_scenario(&setup, |s| {
        s.move_resource("db", N2)?;
        s.prefer("app", N1);
        s.until_idle()?;
        s.inject_one_shot_fault(N1, "appb", "stop", AgentFault::Slow);
        s.run_admin_action(AdminAction::Edit(1));
        s.until_running(N1, "appb", "stop")?;
        s.run_for(10 * SECOND);
        s.schedule(0, SimEvent::Undo(FaultEvent::Flap(N1, N3, 60)));
        s.run_for(3 * SECOND);
        s.break_fencing();
        s.power_off(N2);
        s.until_ended(N1, "appb", "stop")
    });
}

#[test]
fn a_node_without_quorum_stops_its_resources_when_maintenance_ends() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.break_fencing();
        s.run_admin_action(AdminAction::Maintenance(true));
        s.until_idle()?;
        s.isolate(N2);
        s.until(|s| !s.has_quorum(N2))?;
        s.run_for(10 * SECOND);
        s.run_admin_action(AdminAction::Maintenance(false));
        s.run_for(SECOND);
        require(!s.in_maintenance(N1))?;
        // The log reaches the node before it has regained quorum.
        s.reconnect(N2);
        s.until(|s| !s.in_maintenance(N2))?;
        require(!s.has_quorum(N2) && s.active_hosts("db") == [N2])?;
        s.isolate(N2);
        s.assert_soon(|s| s.active_hosts("db").is_empty());
        Ok(())
    });
}

#[test]
fn a_node_that_was_given_up_ignores_the_requests_queued_during_its_hang() {
    check_scenario(&db_and_app(), |s| {
        s.move_resource("db", N1)?;
        s.move_resource("app", N3)?;
        s.break_fencing();
        s.prefer("app", N2);
        s.until_running(N3, "app", "stop")?;
        s.hang(N2, 50 * SECOND);
        s.until_requested("app_start_0")?;
        s.until(|s| s.is_lost(N2))?;
        s.run_admin_action(AdminAction::Disable(1, true));
        s.until(|s| s.hosts[N2].is_working(s.now))?;
        s.run_for(5 * MS);
        assert_eq!(s.active_hosts("app"), [0_usize; 0]);
        Ok(())
    });
}

/// Fails unless the next start of `app` on this host follows a start of `db`.
fn assert_app_starts_after_db(s: &mut Scenario, host: usize) {
    s.assert_soon(|s| s.is_running(host, "app", "start"));
    if s.active_hosts("db").is_empty() || s.is_running(host, "db", "start") {
        s.record_violation("app starts before db");
    }
}

#[test]
fn a_start_that_is_committed_only_when_quorum_returns_is_scheduled_again() {
    check_scenario(&db_and_app(), |s| {
        s.shut_down(N3)?;
        s.move_resource("db", N1)?;
        s.move_resource("app", N1)?;
        s.run_admin_action(AdminAction::Disable(1, true));
        s.until(|s| s.active_hosts("app").is_empty())?;
        s.until_idle()?;
        s.run_admin_action(AdminAction::Disable(1, false));
        s.until(Scenario::is_planning)?;
        s.isolate(N2);
        s.until_requested("app_start_0")?;
        s.until(|s| s.active_hosts("db").is_empty())?;
        s.run_for(10 * SECOND);
        require(s.active_hosts("app").is_empty())?;
        s.reconnect(N2);
        assert_app_starts_after_db(s, N1);
        Ok(())
    });
}

#[test]
fn a_node_that_rejoins_does_not_run_a_start_that_it_missed() {
    check_scenario(&db_and_app(), |s| {
        s.move_resource("db", N2)?;
        s.move_resource("app", N3)?;
        s.break_fencing();
        s.inject_one_shot_fault(N3, "app", "stop", AgentFault::Slow);
        s.prefer("app", N2);
        s.until_ended(N3, "app", "stop")?;
        s.isolate(N2);
        s.until_requested("app_start_0")?;
        s.until(|s| s.active_hosts("db").is_empty())?;
        s.run_for(10 * SECOND);
        require(s.active_hosts("app").is_empty() && s.dc() == Some(N1))?;
        s.reconnect(N2);
        assert_app_starts_after_db(s, N2);
        Ok(())
    });
}
