//! Transitions that are interrupted or superseded.

use super::*;

/// Moves `db`, and forces a new transition once the group that depends on it has stopped.
fn interrupt_a_move_after_its_first_stop(s: &mut Scenario) -> StepResult {
    s.move_resource("db", N1)?;
    s.inject_one_shot_fault(N1, "db", "stop", AgentFault::Slow);
    s.prefer("db", N2);
    s.until(|s| s.active_hosts("appa").is_empty())?;
    s.run_admin_action(AdminAction::Add);
    s.until_planned()?;
    require(s.active_hosts("db") == [N1])?;
    s.assert_soon(|s| s.active_hosts("db") == [N2] && s.convergence_problem(10 * SECOND).is_none());
    Ok(())
}

/// `app` and `web` start after `db`, and a failed monitor blocks `app`.
fn with_a_blocking_dependent() -> ClusterSetup {
    let app = ResourceSpec {
        on_fail: vec![("monitor", "block")],
        ..resource("app", ResourceKind::Single)
    };
    let after_db = |then| Dependency { first: 0, then, order: Some("Mandatory"), colocation: None };
    ClusterSetup::from_resources(
        vec![db_primitive(), app, resource("web", ResourceKind::Single)],
        vec![after_db(1), after_db(2)],
    )
}

#[test]
fn a_failure_that_is_cleaned_up_before_its_recovery_is_reported_again() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.planning_time = Some(2 * SECOND);
        s.kill_service(N2, "db");
        s.until(|s| s.is_planning())?;
        s.command(ClientAction::Cleanup(0));
        s.until(|s| s.client.done.contains(&ClientAction::Cleanup(0)))?;
        require(s.is_planning() && s.active_hosts("db").is_empty())?;
        s.planning_time = None;
        s.assert_soon(|s| s.active_hosts("db") == [N2]);
        Ok(())
    });
}

#[test]
fn a_stale_transition_does_not_run_while_the_next_one_is_computed() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N1)?;
        s.inject_one_shot_fault(N1, "db", "stop", AgentFault::Slow);
        s.prefer("db", N2);
        s.until_running(N1, "db", "stop")?;
        s.run_for(14 * SECOND);
        s.planning_time = Some(4 * SECOND);
        s.run_admin_action(AdminAction::Add);
        s.until_ended(N1, "db", "stop")?;
        require(s.is_planning())?;
        s.prefer("db", N3);
        s.assert_soon(|s| s.active_hosts("db") == [N3]);
        s.planning_time = None;
        Ok(())
    });
}

#[test]
fn setting_the_clock_back_triggers_a_transition() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.run_admin_action(AdminAction::Ban(0, N2, 5));
        s.until(|s| s.active_hosts("db") != [N2])?;
        s.until(|s| s.active_hosts("db") == [N2])?;
        s.until_idle()?;
        // The expired ban applies again.
        s.hosts.iter_mut().for_each(|host| host.run.services.wall_is_fast = -3_600);
        s.assert_soon(|s| s.active_hosts("db") != [N2]);
        Ok(())
    });
}

#[test]
fn a_move_is_not_cancelled_because_of_its_own_first_steps() {
    let setup = ordered_setup(db_primitive(), resource("app", ResourceKind::Group(2)), None);
    check_scenario(&setup, interrupt_a_move_after_its_first_stop);
}

#[test]
fn a_move_converges_when_it_restarts_a_colocated_group() {
    let setup = ordered_setup(db_primitive(), resource("app", ResourceKind::Group(2)), Some("50"));
    check_scenario(&setup, interrupt_a_move_after_its_first_stop);
}

#[test]
fn a_monitor_that_is_requested_twice_has_the_later_parameters() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.begin_slow_start(N2)?;
        s.until_requested("db_monitor_3000")?;
        s.run_admin_action(AdminAction::Edit(0));
        s.until_planned()?;
        s.assert_soon(|s| s.runs_with_new_params(N2, "db"));
        s.until_idle()?;
        s.until_running(N2, "db", "monitor")?;
        let mut runs = s.hosts[N2].run.services.runs.values();
        assert!(runs.all(|run| {
            run.op.params.iter().any(|(name, value)| name == "edition" && value == "2")
        }));
        Ok(())
    });
}

#[test]
fn nothing_stops_for_a_move_that_a_blocked_resource_prevents() {
    check_scenario(&with_a_blocking_dependent(), |s| {
        s.move_resource("db", N1)?;
        s.move_resource("app", N2)?;
        s.kill_service(N2, "app");
        s.until_reported(|event| matches!(event, LogEvent::Ended { unexpected: true, .. }))?;
        s.until_idle()?;
        s.prefer("db", N3);
        s.until_planned()?;
        s.run_for(10 * SECOND);
        require(s.active_hosts("db") == [N1])?;
        assert_eq!(s.active_hosts("web").len(), 1);
        Ok(())
    });
}

#[test]
fn a_start_may_wait_for_a_move_that_would_make_room_for_it() {
    let setup = ClusterSetup {
        witness: true,
        ..ordered_setup(db_primitive(), resource("app", ResourceKind::Single), Some("-INFINITY"))
    };
    check_scenario(&setup, |s| {
        let host = s.active_hosts("app")[0];
        s.inject_one_shot_fault(host, "app", "start", AgentFault::Fail);
        s.kill_service(host, "app");
        s.until_ended(host, "app", "start")?;
        s.until_ended(host, "app", "stop")
    });
}
