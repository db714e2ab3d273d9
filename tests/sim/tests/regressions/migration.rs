//! Faults during a live migration.

use super::*;

/// Isolates n3 just before a slow migration to it completes.
fn arrive_on_an_isolated_target(s: &mut Scenario) -> Reached {
    s.run_for(15_900 * MS);
    s.break_fencing();
    s.isolate(N3);
    s.until(|s| s.active("vm") == [N3] && !s.has_quorum(N3))
}

/// A probe on n3 finds nothing, and reports that after the resource has arrived.
fn probe_the_target_too_early(s: &mut Scenario) -> Reached {
    s.prefer("vm", N1);
    s.run_for(SECOND);
    s.trick(N3, "vm", "monitor", Trick::Hasty);
    s.crash(N1, 200 * MS);
    s.until_new_dc()?;
    s.administer(Deed::Refresh(0));
    s.until_running(N3, "vm", "probe")?;
    if !s.is_legacy() {
        assert_eq!(s.active("vm"), [N3], "the probe must wait for the delivery");
        return Ok(());
    }
    require(s.active("vm") == [N2])?;
    s.until(|s| s.active("vm") == [N3])?;
    require(s.is_running(N3, "vm", "probe"))
}

#[test]
fn the_target_is_probed_when_the_source_fails_after_sending() {
    check(&with(vm()), |s| {
        s.begin_migration(N2, N3, Trick::Slow)?;
        s.prefer("vm", N1);
        s.run_for(15_900 * MS);
        s.isolate(N2);
        s.until(|s| s.active("vm") == [N3])?;
        s.power_off(N2);
        s.reconnect(N2);
        s.assert_soon(|s| s.active("vm") == [N1]);
        Ok(())
    });
}

#[test]
fn a_migratable_resource_is_not_started_while_a_probe_is_pending() {
    check(&with(vm()), |s| {
        s.begin_migration(N2, N3, Trick::Slow)?;
        s.prefer("vm", N1);
        s.run_for(15_900 * MS);
        s.isolate(N2);
        s.until(|s| s.active("vm") == [N3])?;
        s.trick(N3, "vm", "monitor", Trick::Slow);
        s.power_off(N2);
        s.reconnect(N2);
        s.until_running(N3, "vm", "probe")?;
        s.administer(Deed::Add);
        s.until_planned()?;
        require(s.is_running(N3, "vm", "probe"))?;
        s.assert_soon(|s| s.active("vm") == [N1]);
        Ok(())
    });
}

#[test]
fn a_minority_stops_a_resource_that_migrated_to_it() {
    check(&with(vm()), |s| {
        s.begin_migration(N2, N3, Trick::Slow)?;
        arrive_on_an_isolated_target(s)?;
        s.assert_soon(|s| !s.active("vm").contains(&N3));
        Ok(())
    });
}

#[test]
fn a_minority_stops_a_resource_that_was_refreshed_while_it_migrated() {
    check(&with(vm()), |s| {
        s.begin_migration(N2, N3, Trick::Slow)?;
        s.administer(Deed::Refresh(0));
        arrive_on_an_isolated_target(s)?;
        s.assert_soon(|s| !s.active("vm").contains(&N3));
        Ok(())
    });
}

#[test]
fn a_target_without_quorum_stops_what_a_fenced_source_sent() {
    check(&with(vm()), |s| {
        s.begin_migration(N2, N3, Trick::Slow)?;
        s.run_for(15_900 * MS);
        s.isolate(N2);
        s.until(|s| s.active("vm") == [N3])?;
        s.loses = Some(|message| matches!(message, Message::Order(_)));
        s.until_requested("vm_monitor_0")?;
        s.run_for(50 * MS);
        s.break_fencing();
        s.isolate(N3);
        s.assert_soon(|s| s.active("vm").is_empty());
        Ok(())
    });
}

#[test]
fn a_resource_sent_by_a_source_that_was_given_up_is_probed() {
    check(&Setup { fences: false, ..with(vm()) }, |s| {
        s.begin_migration(N2, N3, Trick::Slow)?;
        s.administer(Deed::Disable(0, true));
        s.run_for(SECOND);
        s.isolate(N2);
        s.until(|s| s.is_lost(N2))?;
        s.until(|s| s.active("vm") == [N3])?;
        s.reconnect(N2);
        s.assert_soon(|s| s.active("vm").is_empty());
        Ok(())
    });
}

#[test]
fn without_fencing_the_target_of_a_lost_source_is_probed() {
    let setup = Setup { fences: false, ..with(vm()) };
    check_fixed_at(rota_node::level::RECOVERIES, "vm is not shown", &setup, |s| {
        s.begin_migration(N2, N3, Trick::Slow)?;
        s.administer(Deed::Disable(0, true));
        s.run_for(15_900 * MS);
        s.isolate(N2);
        s.until(|s| s.active("vm") == [N3])?;
        s.power_off(N2);
        s.assert_soon(|s| s.active("vm").is_empty());
        Ok(())
    });
}

#[test]
fn a_resource_left_by_a_broken_migration_gets_its_new_parameters() {
    check(&with(vm()), |s| {
        s.begin_migration(N2, N3, Trick::Slow)?;
        s.administer(Deed::Edit(0));
        s.run_for(15_900 * MS);
        s.isolate(N2);
        s.until(|s| s.active("vm") == [N3])?;
        s.power_off(N2);
        s.reconnect(N2);
        s.assert_soon(|s| s.runs_edited(N3, "vm"));
        Ok(())
    });
}

#[test]
fn a_probe_that_began_before_the_arrival_is_repeated() {
    check(&with(vm()), |s| {
        s.begin_migration(N2, N3, Trick::Slow)?;
        probe_the_target_too_early(s)?;
        s.assert_soon(|s| s.active("vm") == [N1]);
        Ok(())
    });
}

#[test]
fn a_probe_is_not_shared_by_transitions_that_expect_different_results() {
    check(&with(vm()), |s| {
        s.begin_migration(N2, N3, Trick::Slow)?;
        s.run_for(SECOND);
        s.trick(N3, "vm", "monitor", Trick::Slow);
        s.crash(N1, 200 * MS);
        s.until_new_dc()?;
        s.administer(Deed::Refresh(0));
        s.until(|s| s.active("vm") == [N3])?;
        s.until_running(N3, "vm", "probe")?;
        s.administer(Deed::Refresh(0));
        s.prefer("vm", N1);
        s.until_planned()?;
        require(s.is_running(N3, "vm", "probe"))?;
        s.assert_soon(|s| s.active("vm") == [N1]);
        Ok(())
    });
}

#[test]
fn an_edited_resource_restarts_instead_of_migrating_off_a_standby_node() {
    check(&with(vm()), |s| {
        s.place("vm", N2)?;
        s.administer(Deed::Maintenance(true));
        s.until_idle()?;
        s.administer(Deed::Edit(0));
        s.command(Step::Standby(N2, true));
        s.until_idle()?;
        require(s.active("vm") == [N2] && !s.runs_edited(N2, "vm"))?;
        s.administer(Deed::Maintenance(false));
        s.until_running(N2, "vm", "stop")?;
        assert_eq!(s.active("vm"), [N2], "it migrated");
        s.assert_soon(|s| s.runs_edited(N1, "vm") || s.runs_edited(N3, "vm"));
        Ok(())
    });
}

#[test]
fn the_target_is_probed_when_a_failed_stop_on_the_source_expires() {
    let setup = with(Piece { failure_timeout_s: Some(10), ..vm() });
    check_fixed_at(rota_node::level::OWED, "vm is active on n1 and n2", &setup, |s| {
        // Quorum needs both remaining nodes, so the failed stop causes no fencing.
        s.shut_down(N3)?;
        s.begin_migration(N1, N2, Trick::Slow)?;
        s.trick(N1, "vm", "stop", Trick::Fail);
        s.prefer("vm", N1);
        s.run_for(SECOND);
        s.crash(N1, 200 * MS);
        s.until_new_dc()?;
        s.administer(Deed::Refresh(0));
        s.until(|s| s.active("vm") == [N2])?;
        // With the instance table the refresh is not lost, and its probe makes that stop needless.
        s.until_ended(N1, "vm", if s.is_legacy() { "stop" } else { "probe" })
    });
}

#[test]
fn a_delayed_migration_does_not_begin_after_its_target_was_fenced() {
    check_at(rota_node::level::LEVEL, &Setup { hosts: 5, ..with(vm()) }, |s| {
        s.net.migrates_apart = true;
        s.place("vm", N2)?;
        s.hosts[N2].card = Mood::Refusing;
        s.pause(N2, 50 * SECOND);
        s.prefer("vm", N3);
        s.until_requested("vm_migrate_to_0")?;
        s.run_for(100 * MS);
        s.isolate(N3);
        s.until(|s| !s.is_on(N3))?;
        // The target has booted and accepts migrations, but cannot join.
        s.until(|s| s.hosts[N3].daemon.is_some())?;
        require(s.now < s.hosts[N2].paused_until && s.active("vm") == [N2])?;
        s.until(|s| s.is_member(N2))?;
        s.run_for(20 * SECOND);
        s.assert_soon(|s| s.active("vm").len() == 1 && s.active("vm") != [N3]);
        Ok(())
    });
}
