//! Daemons that restart, with or without their runtime state and their Raft log.

use super::*;

#[test]
fn a_new_incarnation_ignores_requests_for_the_previous_one() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N3)?;
        s.break_fencing();
        s.prefer("db", N2);
        s.until_requested("db_stop_0")?;
        s.until_running(N3, "db", "stop")?;
        s.until_requested("db_start_0")?;
        // The DC repeats the request, and the new daemon receives it.
        s.crash(N2, 20 * MS);
        s.prefer("db", N1);
        s.until(|s| s.is_member(N2))?;
        s.assert_soon(|s| s.active_hosts("db") == [N1]);
        Ok(())
    });
}

#[test]
fn a_restarted_daemon_reports_the_first_result_of_a_monitor() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.begin_slow_start(N2)?;
        s.inject_one_shot_fault(N2, "db", "monitor", AgentFault::Slow);
        s.until_running(N2, "db", "monitor")?;
        s.crash(N2, 50 * MS);
        s.until(|s| s.is_member(N2))?;
        require(s.is_running(N2, "db", "monitor"))?;
        s.assert_soon(|s| s.convergence_problem(0).is_none());
        Ok(())
    });
}

#[test]
fn a_new_dc_waits_for_the_action_that_it_runs_for_the_old_dc() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.begin_slow_start(N2)?;
        s.prefer("db", N3);
        s.run_for(SECOND);
        s.power_off(N1);
        require(s.until_new_dc()? == N2 && s.is_running(N2, "db", "start"))?;
        s.assert_soon(|s| s.active_hosts("db") == [N3]);
        Ok(())
    });
}

#[test]
fn a_start_is_not_duplicated_when_the_dc_loses_its_runtime_state() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.begin_slow_start(N1)?;
        s.break_fencing();
        s.prefer("db", N3);
        s.run_for(SECOND);
        s.lose_runtime_state(N1, 200 * MS);
        require(s.active_hosts("db") == [N1])?;
        s.until_new_dc()?;
        s.assert_soon(|s| s.active_hosts("db") == [N3]);
        Ok(())
    });
}

#[test]
fn a_node_that_resynchronises_its_log_is_not_fenced_by_the_next_dc() {
    check_scenario(&ClusterSetup { hosts: 5, ..setup_with(db_primitive()) }, |s| {
        s.crash(N3, 200 * MS);
        s.hosts[N3].disk.log.wipe(1_000_000);
        s.until(|s| s.hosts[N3].daemon.is_some())?;
        s.crash(N1, 200 * MS);
        let boot = s.hosts[N3].boot;
        s.until(|s| s.dc().is_some())?;
        require(!s.is_member(N3))?;
        s.assert_soon(|s| s.is_member(N3) && s.hosts[N3].boot == boot);
        s.assert_not_fenced(&[N3]);
        Ok(())
    });
}

#[test]
fn lost_runtime_state_is_probed_even_after_a_second_restart() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.break_fencing();
        s.isolate(N2);
        s.lose_runtime_state(N2, 50 * MS);
        s.until(|s| s.hosts[N2].daemon.is_some())?;
        s.run_for(150 * MS);
        require(!s.is_member(N2))?;
        s.crash(N2, 50 * MS);
        s.reconnect(N2);
        s.until(|s| s.is_member(N2))?;
        s.run_for(10 * SECOND);
        s.kill_service(N2, "db");
        s.assert_soon(|s| s.active_hosts("db").len() == 1);
        Ok(())
    });
}

#[test]
fn a_node_without_runtime_state_probes_after_it_installs_a_snapshot() {
    let setup = ClusterSetup { short_logs: Some((5, 1)), ..setup_with(db_primitive()) };
    check_scenario(&setup, |s| {
        s.move_resource("db", N2)?;
        s.break_fencing();
        // Heartbeats pass, so the node becomes a member while its log falls behind.
        s.net.message_faults_mut(N1, N2).cut = true;
        s.lose_runtime_state(N2, 50 * MS);
        s.until(|s| s.is_member(N2))?;
        for _ in 0..20 {
            s.run_admin_action(AdminAction::Maintenance(false));
            s.command(ClientAction::Change);
            s.run_for(20 * MS);
        }
        let bounds = |host: usize| rota_raft::LogStore::bounds(&s.hosts[host].disk.log);
        require(bounds(N1).first > bounds(N2).last + 1)?;
        s.net.message_faults_mut(N1, N2).cut = false;
        s.run_for(3 * SECOND);
        s.crash(N1, SECOND);
        s.until_new_dc()?;
        s.kill_service(N2, "db");
        s.assert_soon(|s| s.active_hosts("db").len() == 1);
        Ok(())
    });
}

#[test]
fn a_start_is_not_reported_again_after_its_stop() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.move_resource("db", N3)?;
        s.break_fencing();
        // Result numbers start again from zero.
        s.lose_runtime_state(N2, 50 * MS);
        s.until(|s| s.is_member(N2))?;
        s.begin_slow_start(N2)?;
        s.isolate(N2);
        s.until_ended(N2, "db", "stop")?;
        for _ in 0..2 {
            s.crash(N2, 50 * MS);
            s.run_for(2 * SECOND);
        }
        s.reconnect(N2);
        s.until(|s| s.is_member(N2))?;
        s.assert_soon(|s| s.active_hosts("db") == [N2]);
        Ok(())
    });
}
