//! Which nodes are fenced, and whether they are powered on again.

use super::*;

/// While a slow BMC reboots n3, an operator requests that n3 stay off. Returns the executing node.
fn request_off_during_a_reboot(s: &mut Scenario) -> StepResult<usize> {
    s.hosts[N3].bmc = BmcBehaviour::Slow;
    s.command(ClientAction::Fence(N3));
    let executor = s.until_power_off_sent(N3)?;
    s.command(ClientAction::SwitchOff(N3));
    s.run_for(500 * MS);
    require(s.client.done.contains(&ClientAction::SwitchOff(N3)) && s.is_on(N3))?;
    Ok(executor)
}

#[test]
fn a_rebooted_node_is_not_fenced_for_its_previous_boot() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.break_fencing();
        s.power_off(N2);
        s.until(|s| s.is_being_fenced(N2))?;
        s.power_on(N2, 3 * SECOND);
        s.until(|s| s.is_member(N2))?;
        s.hosts[N2].bmc = BmcBehaviour::Good;
        s.assert_not_fenced(&[N2]);
        Ok(())
    });
}

#[test]
fn a_start_on_a_lost_node_blocks_recovery_until_the_node_is_fenced() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.begin_slow_start(N2)?;
        s.break_fencing();
        s.pause(N2, 90 * SECOND);
        s.until(|s| s.is_being_fenced(N2))?;
        s.run_for(30 * SECOND);
        assert_eq!(s.active_hosts("db"), [N2]);
        Ok(())
    });
}

#[test]
fn fencing_an_unknown_incarnation_does_not_end_a_later_one() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.shut_down(N2)?;
        s.until(|s| s.is_lost(N2))?;
        s.prefer("db", N2);
        s.until_idle()?;
        s.loses = Some(|message| matches!(message, Message::DeviceReplied { .. }));
        s.net.no_bmc[N1] = true;
        s.command(ClientAction::Fence(N2));
        s.until(|s| !s.is_on(N2))?;
        s.power_on(N2, 200 * MS);
        s.until(|s| s.hosts[N2].daemon.is_some())?;
        require(s.is_being_fenced(N2))?;
        s.run_for(2 * SECOND);
        s.loses = None;
        s.net.no_bmc[N1] = false;
        s.assert_soon(|s| s.active_hosts("db") == [N2]);
        Ok(())
    });
}

#[test]
fn a_fence_device_may_move_while_its_old_node_is_not_fenced() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.prefer("fence-n3", N2);
        s.until_idle()?;
        s.hosts[N2].bmc = BmcBehaviour::Refusing;
        s.pause(N2, 10 * SECOND);
        s.until_requested("fence-n3_start_0")?;
        require(s.is_on(N2) && s.is_lost(N2))?;
        s.until(|s| s.is_member(N2))
    });
}

#[test]
fn the_stop_of_a_fence_device_waits_for_its_start() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.prefer("fence-n3", N1);
        s.until_idle()?;
        // The start takes five seconds to fail.
        s.net.no_bmc[N2] = true;
        s.prefer("fence-n3", N2);
        s.until_requested("fence-n3_start_0")?;
        s.command(ClientAction::Standby(N2, true));
        s.until_requested("fence-n3_stop_0")
    });
}

#[test]
fn a_dc_that_resumes_fences_no_node_for_keeping_it_on_probation() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.hosts[N1].bmc = BmcBehaviour::Refusing;
        s.shut_down(N3)?;
        s.pause(N1, 5 * SECOND);
        s.until(|s| !s.has_quorum(N2))?;
        s.until(|s| s.hosts[N1].is_working(s.now))?;
        require(s.dc() == Some(N1))?;
        s.start_daemon(N3);
        s.assert_not_fenced(&[N2, N3]);
        Ok(())
    });
}

#[test]
fn a_node_is_not_fenced_for_noticing_a_short_outage_of_another() {
    check_scenario(&setup_with(db_primitive()), |s| {
        let since = s.now;
        s.net.cut(N3, N2, true);
        s.run_for(100 * MS);
        s.isolate(N3);
        let noticed = |s: &Scenario, text| {
            s.story.iter().any(|(at, line)| *at > since && line.starts_with::<&str>(text))
        };
        s.until(|s| noticed(s, "n2: PeerLost"))?;
        s.reconnect(N3);
        require(!noticed(s, "n1: PeerLost"))?;
        s.assert_not_fenced(&[N1, N2]);
        Ok(())
    });
}

#[test]
fn a_fencing_request_survives_the_end_of_the_previous_boot() {
    check_scenario(&ClusterSetup { hosts: 5, ..setup_with(db_primitive()) }, |s| {
        for host in 0..5 {
            s.power_off(host);
            s.power_on(host, SECOND);
        }
        s.until(|s| s.dc().is_some())?;
        let dc = s.dc().unwrap();
        require(!s.is_member(dc))?;
        s.command(ClientAction::Fence(dc));
        s.until(|s| s.client.done.contains(&ClientAction::Fence(dc)) || !s.is_on(dc))?;
        s.assert_soon(|s| !s.is_on(dc));
        Ok(())
    });
}

#[test]
fn a_surviving_node_gets_time_to_readmit_its_flapping_peers() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.pause(N1, 15 * SECOND);
        s.hosts[N1].bmc = BmcBehaviour::Refusing;
        s.hosts[N2].bmc = BmcBehaviour::Refusing;
        for _ in 0..7 {
            s.crash(N2, SECOND);
            s.run_for(2 * SECOND);
        }
        s.crash(N2, SECOND);
        s.until(|s| s.hosts[N1].is_working(s.now))?;
        require(s.is_on(N3) && !s.has_quorum(N3))?;
        s.assert_not_fenced(&[N3]);
        Ok(())
    });
}

#[test]
fn a_restarted_executor_learns_that_the_target_must_stay_off() {
    check_scenario(&setup_with(db_primitive()), |s| {
        let executor = request_off_during_a_reboot(s)?;
        s.crash(executor, 100 * MS);
        s.until(|s| !s.is_on(N3))?;
        s.hosts[N3].bmc = BmcBehaviour::Good;
        s.until(|s| s.is_member(executor))?;
        s.crash(if executor == N1 { N2 } else { N1 }, 30 * SECOND);
        s.run_for(40 * SECOND);
        assert!(!s.is_on(N3));
        Ok(())
    });
}

#[test]
fn an_earlier_reboot_does_not_power_on_a_node_that_must_stay_off() {
    check_scenario(&setup_with(db_primitive()), |s| {
        request_off_during_a_reboot(s)?;
        s.until(|s| !s.is_on(N3))?;
        s.hosts[N3].bmc = BmcBehaviour::Good;
        s.run_for(40 * SECOND);
        assert!(!s.is_on(N3));
        Ok(())
    });
}

#[test]
fn an_executor_that_missed_the_off_request_may_finish_its_reboot() {
    check_scenario(&ClusterSetup { hosts: 5, ..setup_with(db_primitive()) }, |s| {
        s.command(ClientAction::Fence(N3));
        let executor = s.until_power_off_sent(N3)?;
        s.hosts[executor].bmc = BmcBehaviour::Refusing;
        s.crash(executor, 20 * SECOND);
        s.isolate(executor);
        s.run_for(3 * SECOND);
        s.command(ClientAction::SwitchOff(N3));
        s.until(|s| s.client.done.contains(&ClientAction::SwitchOff(N3)))?;
        require(s.hosts[executor].daemon.is_none())?;
        s.until(|s| s.hosts[executor].daemon.is_some())
    });
}

#[test]
fn a_node_under_manual_fencing_does_not_count_towards_quorum() {
    check_scenario(&ClusterSetup { hosts: 5, ..setup_with(db_primitive()) }, |s| {
        s.move_resource("db", N2)?;
        s.shut_down(4)?;
        s.hosts[N3].bmc = BmcBehaviour::Slow;
        s.command(ClientAction::SwitchOff(N3));
        s.until_power_off_sent(N3)?;
        s.inject_one_shot_fault(N2, "db", "stop", AgentFault::Fail);
        s.run_admin_action(AdminAction::Disable(0, true));
        s.until_ended(N2, "db", "stop")?;
        require(s.is_on(N3))?;
        s.assert_not_fenced(&[N2]);
        Ok(())
    });
}

#[test]
fn the_next_dc_completes_the_fencing_of_a_witness() {
    let setup = ClusterSetup { witness: true, ..setup_with(monitored_when_stopped("fence")) };
    check_scenario(&setup, |s| {
        s.inject_one_shot_fault(N3, "db", "monitor", AgentFault::Fail);
        s.until(|s| !s.is_on(N3))?;
        s.crash(N1, 300 * MS);
        s.assert_soon(|s| s.is_on(N3));
        Ok(())
    });
}

#[test]
fn a_dc_that_resumes_without_quorum_fences_no_node() {
    check_scenario(&ClusterSetup { hosts: 5, ..setup_with(db_primitive()) }, |s| {
        s.move_resource("db", N3)?;
        s.break_fencing();
        s.power_off(N3);
        s.until(|s| s.is_being_fenced(N3))?;
        s.run_for(500 * MS);
        s.pause(N1, 50 * SECOND);
        s.isolate(N1);
        s.hosts[N3].bmc = BmcBehaviour::Good;
        s.until(|s| s.is_member(N3))?;
        s.until(|s| s.hosts[N1].is_working(s.now))?;
        s.assert_not_fenced(&[N3]);
        Ok(())
    });
}

#[test]
fn either_side_of_a_cut_link_may_be_fenced_when_one_has_just_hung() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.net.cut(N2, N3, true);
        s.net.cut(N3, N2, true);
        s.record_fenceable_hosts();
        s.until(|s| s.is_being_fenced(N2) || s.is_being_fenced(N3))?;
        let (target, other) = if s.is_being_fenced(N2) { (N2, N3) } else { (N3, N2) };
        s.hang(other, 10 * SECOND);
        s.until(|s| !s.is_on(target))?;
        s.net.heal();
        Ok(())
    });
}

#[test]
fn a_node_is_powered_on_although_it_shut_down_before_its_bmc_acted() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.hosts[N2].bmc = BmcBehaviour::Slow;
        s.isolate(N2);
        s.until_power_off_sent(N2)?;
        s.hosts[N2].bmc = BmcBehaviour::Refusing;
        s.reconnect(N2);
        s.command(ClientAction::Leave(N2));
        s.until(|s| s.hosts[N2].departed || !s.is_on(N2))?;
        require(s.is_on(N2))?;
        s.until(|s| !s.is_on(N2))?;
        s.hosts[N2].bmc = BmcBehaviour::Good;
        s.assert_soon(|s| s.is_on(N2));
        Ok(())
    });
}

#[test]
fn a_heartbeat_of_an_earlier_boot_does_not_confirm_the_fencing_of_a_later_one() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.shut_down(N3)?;
        s.until_idle()?;
        s.command(ClientAction::Fence(N2));
        s.until_power_off_sent(N2)?;
        s.pause(N1, 12 * SECOND);
        s.until(|s| !s.is_on(N2))?;
        s.power_on(N2, 3 * SECOND);
        s.run_for(8 * SECOND);
        require(s.hosts[N2].daemon.is_some())?;
        // Only n2 can take the request, and names its own boot in it.
        s.command(ClientAction::SwitchOff(N2));
        s.until(|s| s.client.done.contains(&ClientAction::SwitchOff(N2)))?;
        s.assert_soon(|s| !s.is_on(N2));
        Ok(())
    });
}
