//! Graceful shutdown.

use super::*;

/// A power-off of n2 times out and is cancelled, n1 is asked to shut down, and the BMC then acts.
fn shut_down_during_a_late_power_off(s: &mut Scenario) -> StepResult {
    s.hosts[N2].bmc = BmcBehaviour::Slow;
    s.command(ClientAction::Fence(N2));
    require(s.until_power_off_sent(N2)? == N1)?;
    s.hosts[N2].bmc = BmcBehaviour::Refusing;
    s.run_for(8_500 * MS);
    require(s.is_on(N2))?;
    s.command(ClientAction::CancelFencing(N2));
    s.command(ClientAction::Leave(N1));
    s.until_reported(|event| matches!(event, LogEvent::StaysFor { .. }))?;
    s.until(|s| !s.is_on(N2))?;
    s.hosts[N2].bmc = BmcBehaviour::Good;
    s.assert_soon(|s| s.is_on(N2));
    Ok(())
}

#[test]
fn a_daemon_can_rejoin_in_the_same_boot_after_a_shutdown() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.shut_down(N2)?;
        s.until(|s| s.is_lost(N2))?;
        s.start_daemon(N2);
        s.assert_not_fenced(&[N2]);
        s.assert_soon(|s| s.active_hosts("db") == [N2]);
        Ok(())
    });
}

#[test]
fn a_node_does_not_shut_down_before_its_probe_has_ended() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.inject_one_shot_fault(N2, "db", "monitor", AgentFault::Slow);
        s.run_admin_action(AdminAction::Refresh(0));
        s.until_running(N2, "db", "probe")?;
        s.command(ClientAction::Leave(N2));
        s.run_for(SECOND);
        require(s.is_running(N2, "db", "probe"))?;
        s.assert_soon(|s| s.hosts[N2].departed && !s.active_hosts("db").contains(&N2));
        Ok(())
    });
}

#[test]
fn a_new_incarnation_ignores_the_shutdown_of_the_previous_one() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.shut_down(N2)?;
        s.start_daemon(N2);
        s.run_for(2 * SECOND);
        s.assert_soon(|s| s.is_member(N2) && s.active_hosts("db") == [N2]);
        Ok(())
    });
}

#[test]
fn a_dc_that_is_handing_over_stops_its_resources_when_maintenance_ends() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N1)?;
        s.run_admin_action(AdminAction::Maintenance(true));
        s.until_idle()?;
        // Slow followers prolong the handover.
        s.set_sync_latency(N2, 200 * MS);
        s.set_sync_latency(N3, 200 * MS);
        s.command(ClientAction::Leave(N1));
        s.run_for(10 * MS);
        s.run_admin_action(AdminAction::Maintenance(false));
        s.until_planned()?;
        s.until(|s| !s.in_maintenance(N1))?;
        require(!s.hosts[N1].departed && s.active_hosts("db") == [N1])
    });
}

#[test]
fn a_dc_does_not_shut_down_by_an_outdated_transition() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N1)?;
        s.break_fencing();
        s.run_admin_action(AdminAction::Maintenance(true));
        s.until_idle()?;
        s.command(ClientAction::Leave(N1));
        s.until_planned()?;
        s.pause(N1, 20 * SECOND);
        s.until_new_dc()?;
        s.run_admin_action(AdminAction::Maintenance(false));
        s.until(|s| !s.in_maintenance(N2))?;
        require(!s.hosts[N1].departed)
    });
}

#[test]
fn a_node_that_shut_down_is_not_fenced_for_an_ignored_error() {
    let setup = setup_with(monitored_when_stopped("ignore"));
    check_scenario(&setup, |s| {
        s.move_resource("db", N1)?;
        s.hosts[N2].run.services.broken.insert(("db".into(), "monitor".into()), AgentFault::Fail);
        s.until_ended(N2, "db", "monitor")?;
        s.until_idle()?;
        s.shut_down(N2)?;
        s.assert_not_fenced(&[N2]);
        Ok(())
    });
}

#[test]
fn a_node_delays_its_shutdown_while_a_slow_bmc_may_still_act() {
    check_scenario(
        &ClusterSetup { hosts: 2, ..setup_with(db_primitive()) },
        shut_down_during_a_late_power_off,
    );
}

#[test]
fn a_node_powers_on_what_a_slow_bmc_powered_off_even_without_quorum() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.shut_down(N3)?;
        shut_down_during_a_late_power_off(s)
    });
}

#[test]
fn a_node_that_shuts_down_after_a_late_power_off_still_powers_its_peer_on() {
    check_scenario(&ClusterSetup { hosts: 2, ..setup_with(db_primitive()) }, |s| {
        s.hosts[N2].bmc = BmcBehaviour::Slow;
        s.command(ClientAction::Fence(N2));
        require(s.until_power_off_sent(N2)? == N1)?;
        s.hosts[N2].bmc = BmcBehaviour::Refusing;
        s.run_for(8_500 * MS);
        require(s.is_on(N2))?;
        s.command(ClientAction::CancelFencing(N2));
        s.until(|s| !s.is_on(N2))?;
        s.command(ClientAction::Leave(N1));
        s.run_for(4 * SECOND);
        s.hosts[N2].bmc = BmcBehaviour::Good;
        s.assert_soon(|s| s.is_on(N2));
        Ok(())
    });
}
