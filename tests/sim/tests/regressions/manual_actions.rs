//! Administrators who change services by hand, and the activation of the instance table.

use rota_engine::ClientRequest;
use rota_engine::level::{FLOOR, LATEST};
use rota_sim::rng::Rng;

use super::*;
use crate::common::{
    assert_healthy, assert_no_violation, log_tail, settled_world, settled_world_at,
};

fn db_identified_by_params() -> ResourceSpec {
    let mut db = db_primitive();
    db.agent_options.literal = true;
    db
}

/// Random manual changes in maintenance mode, with slow probes and restarts of daemons.
#[test]
fn manual_changes_are_found_after_a_refresh_or_a_cluster_restart() {
    for procedure in 0..8 {
        check_scenario(
            &ClusterSetup::from_resources(
                vec![db_identified_by_params(), promotable_pg()],
                Vec::new(),
            ),
            |s| {
                let mut rng = Rng::new(procedure ^ s.now);
                s.run_admin_action(AdminAction::Maintenance(true));
                s.until_idle()?;
                let stops_cluster = procedure % 2 == 0;
                for _ in 0..3 {
                    let host = rng.index(3);
                    if rng.chance(500) {
                        s.run_admin_action(AdminAction::Edit(0));
                        s.run_for(SECOND);
                    }
                    s.inject_one_shot_fault(host, "db", "monitor", AgentFault::Hasty);
                    s.run_admin_action(AdminAction::Refresh(0));
                    s.run_for(rng.between(MS, 2 * SECOND));
                    if stops_cluster {
                        [N3, N2, N1].into_iter().try_for_each(|host| s.shut_down(host))?;
                    }
                    s.move_by_hand("db", host);
                    s.promote_by_hand("pg", rng.index(3));
                    if stops_cluster {
                        (0..3).for_each(|host| {
                            s.schedule(0, SimEvent::Undo(FaultEvent::Return(host)))
                        });
                    } else {
                        (0..2).for_each(|piece| s.run_admin_action(AdminAction::Refresh(piece)));
                        s.run_for(500 * MS);
                        s.crash(rng.index(3), 100 * MS);
                    }
                    s.until(|s| (0..3).all(|host| s.is_member(host) && s.has_quorum(host)))?;
                }
                s.run_admin_action(AdminAction::Maintenance(false));
                s.assert_not_fenced(&[N1, N2, N3]);
                Ok(())
            },
        );
    }
}

#[test]
fn a_witness_is_not_probed() {
    let world = settled_world(ClusterSetup { witness: true, ..setup_with(db_primitive()) });
    let histories = world.cib().unwrap().status.nodes.iter().map(|node| node.history.is_empty());
    assert_eq!(histories.collect::<Vec<_>>(), [false, false, true]);
}

#[test]
fn a_clock_step_during_an_operation_does_not_misdate_its_failure() {
    for step in [-7_200, 7_200] {
        check_scenario(&setup_with(db_primitive()), |s| {
            s.move_resource("db", N2)?;
            s.inject_one_shot_fault(N2, "db", "monitor", AgentFault::Hang);
            s.until_running(N2, "db", "monitor")?;
            s.hosts[N2].run.services.wall_is_fast = step;
            s.until_running(N2, "db", "stop")?;
            let histories = s.cib().unwrap().status.nodes[N2].history.iter();
            let failure = histories.flat_map(|it| &it.operations).find(|op| op.has_failed());
            let age =
                rota_sim::clock::wall_clock(s.now, 0).0 - failure.unwrap().last_rc_change.unwrap();
            assert!(age.abs() <= 3, "the failure is dated {age} s ago");
            Ok(())
        });
    }
}

#[test]
fn a_stuck_scheduler_run_is_abandoned_when_its_input_changes() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.planning_time = Some(1_000_000 * SECOND);
        s.run_admin_action(AdminAction::Edit(0));
        s.until(Scenario::is_planning)?;
        s.planning_time = None;
        s.run_for(10 * SECOND);
        require(s.is_planning())?;
        s.run_admin_action(AdminAction::Disable(0, true));
        s.assert_soon(|s| s.active_hosts("db").is_empty());
        Ok(())
    });
}

fn world_before_finalize() -> rota_sim::world::World {
    let mut world = settled_world_at(
        FLOOR,
        ClusterSetup::from_resources(
            vec![db_identified_by_params(), promotable_pg(), migratable_vm()],
            Vec::new(),
        ),
    );
    for host in &mut world.hosts {
        host.level = LATEST;
        host.daemon.as_mut().unwrap().node.set_level(LATEST);
    }
    world.run_for(2 * SECOND);
    world
}

fn finalize_upgrade(world: &mut rota_sim::world::World) {
    world.send_request(N2, ClientAction::Admin, ClientRequest::Finalize);
    world.run_for(30 * SECOND);
    assert_no_violation(world);
    let state = world.hosts[N2].daemon.as_ref().unwrap().node.state();
    assert_eq!(state.feature_level, LATEST, "{}", log_tail(world));
}

#[test]
fn finalizing_an_upgrade_restarts_nothing_and_keeps_the_running_definitions() {
    let mut world = world_before_finalize();
    let calls = world.expect.calls;
    finalize_upgrade(&mut world);
    assert_healthy(&world);
    assert_eq!(world.expect.calls, calls, "{}", log_tail(&world));

    let mut world = world_before_finalize();
    for action in [AdminAction::Maintenance(true), AdminAction::Edit(0)] {
        world.run_admin_action(action);
        world.run_for(SECOND);
    }
    finalize_upgrade(&mut world);
    world.run_admin_action(AdminAction::Maintenance(false));
    world.run_for(30 * SECOND);
    assert_healthy(&world);
}

#[test]
fn finalizing_an_upgrade_during_a_transition_is_safe() {
    for delay in [0, 1, 2, 3, 5, 8, 13, 40, 300] {
        let mut world = world_before_finalize();
        world.run_admin_action(AdminAction::Edit(0));
        world.run_admin_action(AdminAction::Demote(1, world.promoted_hosts("pg")[0], 600));
        world.run_admin_action(AdminAction::Ban(2, world.active_hosts("vm")[0], 600));
        world.run_for(delay * MS);
        finalize_upgrade(&mut world);
        assert_healthy(&world);
    }
}
