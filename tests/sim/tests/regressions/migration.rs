//! Faults during a live migration.

use super::*;

/// Isolates n3 just before a slow migration to it completes.
fn arrive_on_an_isolated_target(s: &mut Scenario) -> StepResult {
    s.run_for(15_900 * MS);
    s.break_fencing();
    s.isolate(N3);
    s.until(|s| s.active_hosts("vm") == [N3] && !s.has_quorum(N3))
}

/// A probe on n3 finds nothing, and reports that after the resource has arrived.
fn probe_the_target_too_early(s: &mut Scenario) -> StepResult {
    s.prefer("vm", N1);
    s.run_for(SECOND);
    s.inject_one_shot_fault(N3, "vm", "monitor", AgentFault::Hasty);
    s.crash(N1, 200 * MS);
    s.until_new_dc()?;
    s.run_admin_action(AdminAction::Refresh(0));
    s.until_running(N3, "vm", "probe")?;
    assert_eq!(s.active_hosts("vm"), [N3], "the probe must wait for the delivery");
    Ok(())
}

#[test]
fn the_target_is_probed_when_the_source_fails_after_sending() {
    check_scenario(&setup_with(migratable_vm()), |s| {
        s.begin_migration(N2, N3, AgentFault::Slow)?;
        s.prefer("vm", N1);
        s.run_for(15_900 * MS);
        s.isolate(N2);
        s.until(|s| s.active_hosts("vm") == [N3])?;
        s.power_off(N2);
        s.reconnect(N2);
        s.assert_soon(|s| s.active_hosts("vm") == [N1]);
        Ok(())
    });
}

#[test]
fn a_migratable_resource_is_not_started_while_a_probe_is_pending() {
    check_scenario(&setup_with(migratable_vm()), |s| {
        s.begin_migration(N2, N3, AgentFault::Slow)?;
        s.prefer("vm", N1);
        s.run_for(15_900 * MS);
        s.isolate(N2);
        s.until(|s| s.active_hosts("vm") == [N3])?;
        s.inject_one_shot_fault(N3, "vm", "monitor", AgentFault::Slow);
        s.power_off(N2);
        s.reconnect(N2);
        s.until_running(N3, "vm", "probe")?;
        s.run_admin_action(AdminAction::Add);
        s.until_planned()?;
        require(s.is_running(N3, "vm", "probe"))?;
        s.assert_soon(|s| s.active_hosts("vm") == [N1]);
        Ok(())
    });
}

#[test]
fn a_minority_stops_a_resource_that_migrated_to_it() {
    check_scenario(&setup_with(migratable_vm()), |s| {
        s.begin_migration(N2, N3, AgentFault::Slow)?;
        arrive_on_an_isolated_target(s)?;
        s.assert_soon(|s| !s.active_hosts("vm").contains(&N3));
        Ok(())
    });
}

#[test]
fn a_minority_stops_a_resource_that_was_refreshed_while_it_migrated() {
    check_scenario(&setup_with(migratable_vm()), |s| {
        s.begin_migration(N2, N3, AgentFault::Slow)?;
        s.run_admin_action(AdminAction::Refresh(0));
        arrive_on_an_isolated_target(s)?;
        s.assert_soon(|s| !s.active_hosts("vm").contains(&N3));
        Ok(())
    });
}

#[test]
fn a_target_without_quorum_stops_what_a_fenced_source_sent() {
    check_scenario(&setup_with(migratable_vm()), |s| {
        s.begin_migration(N2, N3, AgentFault::Slow)?;
        s.run_for(15_900 * MS);
        s.isolate(N2);
        s.until(|s| s.active_hosts("vm") == [N3])?;
        s.until_requested("vm_monitor_0")?;
        s.run_for(50 * MS);
        s.break_fencing();
        s.isolate(N3);
        s.assert_soon(|s| s.active_hosts("vm").is_empty());
        Ok(())
    });
}

#[test]
fn a_resource_sent_by_a_source_that_was_given_up_is_probed() {
    check_scenario(&ClusterSetup { fences: false, ..setup_with(migratable_vm()) }, |s| {
        s.begin_migration(N2, N3, AgentFault::Slow)?;
        s.run_admin_action(AdminAction::Disable(0, true));
        s.run_for(SECOND);
        s.isolate(N2);
        s.until(|s| s.is_lost(N2))?;
        s.until(|s| s.active_hosts("vm") == [N3])?;
        s.reconnect(N2);
        s.assert_soon(|s| s.active_hosts("vm").is_empty());
        Ok(())
    });
}

#[test]
fn without_fencing_the_target_of_a_lost_source_is_probed() {
    let setup = ClusterSetup { fences: false, ..setup_with(migratable_vm()) };
    check_scenario(&setup, |s| {
        s.begin_migration(N2, N3, AgentFault::Slow)?;
        s.run_admin_action(AdminAction::Disable(0, true));
        s.run_for(15_900 * MS);
        s.isolate(N2);
        s.until(|s| s.active_hosts("vm") == [N3])?;
        s.power_off(N2);
        s.assert_soon(|s| s.active_hosts("vm").is_empty());
        Ok(())
    });
}

#[test]
fn a_resource_left_by_a_broken_migration_gets_its_new_parameters() {
    check_scenario(&setup_with(migratable_vm()), |s| {
        s.begin_migration(N2, N3, AgentFault::Slow)?;
        s.run_admin_action(AdminAction::Edit(0));
        s.run_for(15_900 * MS);
        s.isolate(N2);
        s.until(|s| s.active_hosts("vm") == [N3])?;
        s.power_off(N2);
        s.reconnect(N2);
        s.assert_soon(|s| s.runs_with_new_params(N3, "vm"));
        Ok(())
    });
}

#[test]
fn a_probe_that_began_before_the_arrival_is_repeated() {
    check_scenario(&setup_with(migratable_vm()), |s| {
        s.begin_migration(N2, N3, AgentFault::Slow)?;
        probe_the_target_too_early(s)?;
        s.assert_soon(|s| s.active_hosts("vm") == [N1]);
        Ok(())
    });
}

#[test]
fn a_probe_is_not_shared_by_transitions_that_expect_different_results() {
    check_scenario(&setup_with(migratable_vm()), |s| {
        s.begin_migration(N2, N3, AgentFault::Slow)?;
        s.run_for(SECOND);
        s.inject_one_shot_fault(N3, "vm", "monitor", AgentFault::Slow);
        s.crash(N1, 200 * MS);
        s.until_new_dc()?;
        s.run_admin_action(AdminAction::Refresh(0));
        s.until(|s| s.active_hosts("vm") == [N3])?;
        s.until_running(N3, "vm", "probe")?;
        s.run_admin_action(AdminAction::Refresh(0));
        s.prefer("vm", N1);
        s.until_planned()?;
        require(s.is_running(N3, "vm", "probe"))?;
        s.assert_soon(|s| s.active_hosts("vm") == [N1]);
        Ok(())
    });
}

#[test]
fn an_edited_resource_restarts_instead_of_migrating_off_a_standby_node() {
    check_scenario(&setup_with(migratable_vm()), |s| {
        s.move_resource("vm", N2)?;
        s.run_admin_action(AdminAction::Maintenance(true));
        s.until_idle()?;
        s.run_admin_action(AdminAction::Edit(0));
        s.command(ClientAction::Standby(N2, true));
        s.until_idle()?;
        require(s.active_hosts("vm") == [N2] && !s.runs_with_new_params(N2, "vm"))?;
        s.run_admin_action(AdminAction::Maintenance(false));
        s.until_running(N2, "vm", "stop")?;
        assert_eq!(s.active_hosts("vm"), [N2], "it migrated");
        s.assert_soon(|s| s.runs_with_new_params(N1, "vm") || s.runs_with_new_params(N3, "vm"));
        Ok(())
    });
}

#[test]
fn the_target_is_probed_when_a_failed_stop_on_the_source_expires() {
    let setup = setup_with(ResourceSpec { failure_timeout_s: Some(10), ..migratable_vm() });
    check_scenario(&setup, |s| {
        // Quorum needs both remaining nodes, so the failed stop causes no fencing.
        s.shut_down(N3)?;
        s.begin_migration(N1, N2, AgentFault::Slow)?;
        s.inject_one_shot_fault(N1, "vm", "stop", AgentFault::Fail);
        s.prefer("vm", N1);
        s.run_for(SECOND);
        s.crash(N1, 200 * MS);
        s.until_new_dc()?;
        s.run_admin_action(AdminAction::Refresh(0));
        s.until(|s| s.active_hosts("vm") == [N2])?;
        // The probe of the refresh makes that stop needless.
        s.until_ended(N1, "vm", "probe")
    });
}

#[test]
fn a_delayed_migration_does_not_begin_after_its_target_was_fenced() {
    check_scenario(&ClusterSetup { hosts: 5, ..setup_with(migratable_vm()) }, |s| {
        s.net.migrates_apart = true;
        s.move_resource("vm", N2)?;
        s.hosts[N2].bmc = BmcBehaviour::Refusing;
        s.pause(N2, 50 * SECOND);
        s.prefer("vm", N3);
        s.until_requested("vm_migrate_to_0")?;
        s.run_for(100 * MS);
        s.isolate(N3);
        s.until(|s| !s.is_on(N3))?;
        // The target has booted and accepts migrations, but cannot join.
        s.until(|s| s.hosts[N3].daemon.is_some())?;
        require(s.now < s.hosts[N2].paused_until && s.active_hosts("vm") == [N2])?;
        s.until(|s| s.is_member(N2))?;
        s.run_for(20 * SECOND);
        s.assert_soon(|s| s.active_hosts("vm").len() == 1 && s.active_hosts("vm") != [N3]);
        Ok(())
    });
}

#[test]
fn a_failed_migration_is_stopped_on_a_target_that_cannot_probe_it() {
    for fault in [AgentFault::Blind, AgentFault::Missing] {
        check_scenario(&setup_with(migratable_vm()), |s| {
            s.begin_migration(N2, N3, AgentFault::Lie)?;
            s.inject_one_shot_fault(N3, "vm", "monitor", fault);
            s.until(|s| s.active_hosts("vm") == [N3])?;
            s.until_running(N3, "vm", "stop")
        });
    }
}
