//! Administrators who change services by hand, and the activation of the instance table.

use rota_node::Ask;
use rota_node::level::{INSTANCES, LEVEL};
use rota_sim::rng::Rng;

use super::*;
use crate::common::{fine, peace, stands, stands_at, tail};

fn literal_db() -> Piece {
    let mut db = db();
    db.habits.literal = true;
    db
}

/// Random manual changes in maintenance mode, with slow probes and restarts of daemons.
#[test]
fn manual_changes_are_found_after_a_refresh_or_a_cluster_restart() {
    for procedure in 0..8 {
        check_at(LEVEL, &Setup::of_pieces(vec![literal_db(), pg()], Vec::new()), |s| {
            let mut rng = Rng::new(procedure ^ s.now);
            s.administer(Deed::Maintenance(true));
            s.until_idle()?;
            let stops_cluster = procedure % 2 == 0;
            for _ in 0..3 {
                let host = rng.index(3);
                if rng.chance(500) {
                    s.administer(Deed::Edit(0));
                    s.run_for(SECOND);
                }
                s.trick(host, "db", "monitor", Trick::Hasty);
                s.administer(Deed::Refresh(0));
                s.run_for(rng.between(MS, 2 * SECOND));
                if stops_cluster {
                    [N3, N2, N1].into_iter().try_for_each(|host| s.shut_down(host))?;
                }
                s.move_by_hand("db", host);
                s.promote_by_hand("pg", rng.index(3));
                if stops_cluster {
                    (0..3).for_each(|host| s.later(0, What::Undo(Undo::Return(host))));
                } else {
                    (0..2).for_each(|piece| s.administer(Deed::Refresh(piece)));
                    s.run_for(500 * MS);
                    s.crash(rng.index(3), 100 * MS);
                }
                s.until(|s| (0..3).all(|host| s.is_member(host) && s.has_quorum(host)))?;
            }
            s.administer(Deed::Maintenance(false));
            s.assert_not_fenced(&[N1, N2, N3]);
            Ok(())
        });
    }
}

#[test]
fn a_witness_is_not_probed() {
    let world = stands(Setup { witness: true, ..with(db()) });
    let histories = world.cib().unwrap().status.nodes.iter().map(|node| node.history.is_empty());
    assert_eq!(histories.collect::<Vec<_>>(), [false, false, true]);
}

#[test]
fn a_clock_step_during_an_operation_does_not_misdate_its_failure() {
    for step in [-7_200, 7_200] {
        check_at(LEVEL, &with(db()), |s| {
            s.place("db", N2)?;
            s.trick(N2, "db", "monitor", Trick::Hang);
            s.until_running(N2, "db", "monitor")?;
            s.hosts[N2].run.services.wall_is_fast = step;
            s.until_running(N2, "db", "stop")?;
            let histories = s.cib().unwrap().status.nodes[N2].history.iter();
            let failure = histories.flat_map(|it| &it.operations).find(|op| op.has_failed());
            let age = rota_sim::clock::wall(s.now, 0).0 - failure.unwrap().last_rc_change.unwrap();
            assert!(age.abs() <= 3, "the failure is dated {age} s ago");
            Ok(())
        });
    }
}

#[test]
fn a_stuck_scheduler_run_is_abandoned_when_its_input_changes() {
    check_at(LEVEL, &with(db()), |s| {
        s.planning_time = Some(1_000_000 * SECOND);
        s.administer(Deed::Edit(0));
        s.until(Scenario::is_planning)?;
        s.planning_time = None;
        s.run_for(10 * SECOND);
        require(s.is_planning())?;
        s.administer(Deed::Disable(0, true));
        s.assert_soon(|s| s.active("db").is_empty());
        Ok(())
    });
}

fn before_activation() -> rota_sim::world::World {
    let mut world =
        stands_at(INSTANCES - 1, Setup::of_pieces(vec![literal_db(), pg(), vm()], Vec::new()));
    for host in &mut world.hosts {
        host.level = LEVEL;
        host.daemon.as_mut().unwrap().node.set_level(LEVEL);
    }
    world.run_for(2 * SECOND);
    world
}

fn activate(world: &mut rota_sim::world::World) {
    world.ask(N2, Step::Admin, Ask::Finalize);
    world.run_for(30 * SECOND);
    fine(world);
    let state = world.hosts[N2].daemon.as_ref().unwrap().node.state();
    assert!(state.table().is_some(), "{}", tail(world));
}

#[test]
fn activation_restarts_nothing_and_keeps_the_running_definitions() {
    let mut world = before_activation();
    let calls = world.expect.calls;
    activate(&mut world);
    peace(&world);
    assert_eq!(world.expect.calls, calls, "{}", tail(&world));

    let mut world = before_activation();
    for deed in [Deed::Maintenance(true), Deed::Edit(0)] {
        world.administer(deed);
        world.run_for(SECOND);
    }
    activate(&mut world);
    world.administer(Deed::Maintenance(false));
    world.run_for(30 * SECOND);
    peace(&world);
}

#[test]
fn activation_during_a_transition_is_safe() {
    for delay in [0, 1, 2, 3, 5, 8, 13, 40, 300] {
        let mut world = before_activation();
        world.administer(Deed::Edit(0));
        world.administer(Deed::Demote(1, world.promoted("pg")[0], 600));
        world.administer(Deed::Ban(2, world.active("vm")[0], 600));
        world.run_for(delay * MS);
        activate(&mut world);
        peace(&world);
    }
}
