//! Promotable clones and their notifications.

use super::*;

#[test]
fn a_primary_that_cannot_stop_is_fenced_once_a_replica_is_available() {
    check_scenario(&setup_with(promotable_pg()), |s| {
        s.move_primary(N2)?;
        s.command(ClientAction::Standby(N1, true));
        s.until_idle()?;
        // The first failed stop costs a node. The second is tolerated while no replica can take over.
        s.break_agent_everywhere("pg", "stop", AgentFault::Fail);
        s.break_agent_everywhere("pg", "demote", AgentFault::Fail);
        s.command(ClientAction::Standby(N3, true));
        s.command(ClientAction::Standby(N2, true));
        s.until(|s| {
            s.dc_state_matches(|state| {
                state.fencing_exemptions().contains(&("pg".into(), s.name(N2)))
            })
        })?;
        s.until(|s| s.is_member(N3))?;
        s.until_idle()?;
        require(s.promoted_hosts("pg") == [N2])?;
        s.command(ClientAction::Standby(N1, false));
        s.assert_soon(|s| s.promoted_hosts("pg") == [N1]);
        Ok(())
    });
}

#[test]
fn a_node_that_rejoins_at_once_gets_the_notification_that_it_missed() {
    check_scenario(&setup_with(promotable_pg()), |s| {
        s.move_primary(N2)?;
        s.break_fencing();
        s.inject_one_shot_fault(N2, "pg", "stop", AgentFault::Slow);
        s.command(ClientAction::Standby(N2, true));
        s.until_running(N2, "pg", "stop")?;
        s.run_for(14 * SECOND);
        s.isolate(N3);
        s.until(|s| s.is_lost(N3))?;
        s.reconnect(N3);
        s.until(|s| s.is_member(N3))?;
        require(s.active_hosts("pg").contains(&N3))?;
        s.assert_soon(|s| s.promoted_hosts("pg").len() == 1);
        Ok(())
    });
}

#[test]
fn a_restart_continues_when_a_transition_is_computed_during_its_demotion() {
    check_scenario(&setup_with(promotable_pg()), |s| {
        s.move_primary(N2)?;
        s.inject_one_shot_fault(N2, "pg", "demote", AgentFault::Slow);
        s.run_admin_action(AdminAction::Edit(0));
        s.until_running(N2, "pg", "demote")?;
        s.run_admin_action(AdminAction::Add);
        s.until_planned()?;
        require(s.is_running(N2, "pg", "demote"))?;
        s.assert_soon(|s| s.runs_with_new_params(N2, "pg"));
        Ok(())
    });
}

#[test]
fn a_dc_that_was_briefly_out_of_the_membership_notifies_itself_once() {
    check_scenario(&setup_with(promotable_pg()), |s| {
        s.move_primary(N3)?;
        s.break_fencing();
        s.inject_one_shot_fault(N2, "pg", "notify", AgentFault::Slow);
        s.prefer_primary(N1);
        s.until_running(N2, "pg", "notify")?;
        // Only heartbeats are lost, so the log of n2 stays current and it can win the election.
        s.net.drop_datagrams(N2, N1);
        s.net.drop_datagrams(N2, N3);
        s.record_fenceable_hosts();
        s.until(|s| s.is_lost(N2))?;
        s.net.heal();
        s.crash(N1, 200 * MS);
        require(s.until_new_dc()? == N2 && s.is_running(N2, "pg", "notify"))
    });
}

#[test]
fn a_clone_is_promoted_although_one_instance_cannot_start() {
    let setup = ordered_setup(
        ResourceSpec { on_fail: vec![("start", "block")], ..resource("web", ResourceKind::Clone) },
        ResourceSpec { interleave: true, ..promotable_pg() },
        None,
    );
    check_scenario(&setup, |s| {
        s.run_admin_action(AdminAction::Disable(0, true));
        s.until(|s| s.active_hosts("web").is_empty())?;
        s.inject_one_shot_fault(N3, "web", "start", AgentFault::Unfit);
        s.run_admin_action(AdminAction::Disable(0, false));
        s.until(|s| s.active_hosts("pg") == [N1, N2])?;
        s.assert_soon(|s| s.promoted_hosts("pg").len() == 1);
        require(s.active_hosts("pg") == [N1, N2])
    });
}

#[test]
fn a_promotion_queued_behind_a_reload_uses_the_new_parameters() {
    check_scenario(&setup_with(ResourceSpec { notify: false, ..promotable_pg() }), |s| {
        s.move_primary(N2)?;
        s.inject_one_shot_fault(N3, "pg", "reload-agent", AgentFault::Slow);
        s.run_admin_action(AdminAction::Tune(0));
        s.until_running(N3, "pg", "reload-agent")?;
        s.prefer_primary(N3);
        s.until_planned()?;
        require(s.is_running(N3, "pg", "reload-agent"))?;
        s.assert_soon(|s| s.promoted_hosts("pg") == [N3]);
        Ok(())
    });
}

#[test]
fn a_demotion_does_not_revive_a_recovered_failure() {
    let setup =
        setup_with(ResourceSpec { on_fail: vec![("monitor", "restart")], ..promotable_pg() });
    check_scenario(&setup, |s| {
        s.move_primary(N2)?;
        s.inject_one_shot_fault(N2, "pg", "monitor", AgentFault::Fail);
        s.until_ended(N2, "pg", "stop")?;
        s.until(|s| s.promoted_hosts("pg") == [N2])?;
        s.until_idle()?;
        // A second recovery would stop the instance, and get its node fenced.
        s.inject_one_shot_fault(N2, "pg", "stop", AgentFault::Fail);
        s.prefer_primary(N3);
        s.until_ended(N2, "pg", "demote")?;
        s.run_admin_action(AdminAction::Add);
        s.assert_not_fenced(&[N2]);
        Ok(())
    });
}

#[test]
fn no_instance_is_promoted_beside_one_that_is_blocked_after_a_failed_demotion() {
    let setup = setup_with(ResourceSpec { on_fail: vec![("monitor", "block")], ..promotable_pg() });
    check_scenario(&setup, |s| {
        s.move_primary(N2)?;
        s.inject_one_shot_fault(N2, "pg", "demote", AgentFault::Hang);
        s.run_admin_action(AdminAction::Edit(0));
        s.until_running(N2, "pg", "demote")?;
        s.hosts[N2].run.services.broken.insert(("pg".into(), "monitor".into()), AgentFault::Fail);
        s.planning_time = Some(5 * SECOND);
        s.until_ended(N2, "pg", "demote")?;
        s.run_for(15 * SECOND);
        s.planning_time = None;
        require(s.active_hosts("pg").contains(&N2))?;
        assert!(s.promoted_hosts("pg").iter().all(|host| *host == N2));
        Ok(())
    });
}

#[test]
fn a_refresh_during_a_reload_does_not_create_a_second_primary() {
    let setup = setup_with(promotable_pg());
    check_scenario(&setup, |s| {
        s.move_primary(N1)?;
        s.inject_one_shot_fault(N1, "pg", "reload-agent", AgentFault::Slow);
        s.run_admin_action(AdminAction::Tune(0));
        s.until_running(N1, "pg", "reload-agent")?;
        s.run_for(SECOND);
        s.run_admin_action(AdminAction::Refresh(0));
        s.run_for(SECOND);
        s.prefer_primary(N2);
        s.until_ended(N1, "pg", "reload-agent")?;
        s.run_admin_action(AdminAction::Add);
        Ok(())
    });
}

#[test]
fn a_promotion_waits_for_the_probe_of_a_primary_whose_demotion_failed_during_a_refresh() {
    check_scenario(&setup_with(ResourceSpec { threshold: Some(1), ..promotable_pg() }), |s| {
        s.move_primary(N2)?;
        s.inject_one_shot_fault(N2, "pg", "demote", AgentFault::Hang);
        s.run_admin_action(AdminAction::Demote(0, N2, 600));
        s.until_running(N2, "pg", "demote")?;
        s.inject_one_shot_fault(N2, "pg", "monitor", AgentFault::Slow);
        s.run_admin_action(AdminAction::Refresh(0));
        s.until_running(N2, "pg", "stop")?;
        s.assert_soon(|s| s.promoted_hosts("pg").iter().any(|host| *host != N2));
        Ok(())
    });
}

#[test]
fn a_probe_that_ends_a_failed_stop_is_followed_by_a_transition() {
    check_scenario(&setup_with(promotable_pg()), |s| {
        s.move_primary(N2)?;
        // n2 cannot be fenced without losing the quorum.
        s.shut_down(N1)?;
        s.until_idle()?;
        s.inject_one_shot_fault(N2, "pg", "demote", AgentFault::Fail);
        s.inject_one_shot_fault(N2, "pg", "stop", AgentFault::Hang);
        s.run_admin_action(AdminAction::Demote(0, N2, 600));
        s.until_running(N2, "pg", "stop")?;
        s.inject_one_shot_fault(N2, "pg", "monitor", AgentFault::Slow);
        s.run_admin_action(AdminAction::Refresh(0));
        s.kill_service(N2, "pg");
        s.until_ended(N2, "pg", "stop")?;
        s.assert_soon(|s| s.promoted_hosts("pg").iter().any(|host| *host != N2));
        Ok(())
    });
}

#[test]
fn the_post_stop_notification_waits_for_the_stop_beside_a_blocked_group_member() {
    let group = resource("cg", ResourceKind::ClonedGroup(2));
    let group = ResourceSpec { notify: true, on_fail: vec![("monitor", "block")], ..group };
    check_scenario(&setup_with(group), |s| {
        s.inject_one_shot_fault(N1, "cgb", "stop", AgentFault::Slow);
        s.kill_service(N1, "cga");
        s.until_requested("cgb_post_notify_stop_0")?;
        assert!(!s.active_hosts("cgb").contains(&N1), "the notification has overtaken the stop");
        Ok(())
    });
}

/// The demotion replaces the record of the restart, which alone ends a failure with `on-fail=fence`.
#[test]
fn the_history_still_shows_a_recovery_after_a_demotion() {
    let pg = ResourceSpec { on_fail: vec![("monitor", "fence")], ..promotable_pg() };
    check_scenario(&setup_with(pg), |s| {
        s.move_primary(N1)?;
        // Quorum now depends on n2, so its instance is restarted without fencing.
        s.shut_down(N3)?;
        s.kill_service(N2, "pg");
        s.until_ended(N2, "pg", "start")?;
        s.until_idle()?;
        s.move_primary(N2)?;
        s.move_primary(N1)?;
        s.power_off(N3);
        s.power_on(N3, SECOND);
        s.until(|s| s.is_member(N3))?;
        s.assert_not_fenced(&[N1, N2]);
        Ok(())
    });
}
