//! Two nodes without a witness: splits with default settings, and restored disks.

use std::time::Duration;

use rota_engine::ClientRequest;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::disk::SimDisk;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    GRACE, assert_healthy, assert_no_violation, assert_within, log_tail, power_losses,
    set_isolated, settled_world, shut_down, vip_setup,
};

fn two_node_cluster() -> World {
    settled_world(vip_setup(2))
}

fn node_snapshot(world: &World, host: usize) -> StatusSnapshot {
    StatusSnapshot::capture(&world.hosts[host].daemon.as_ref().unwrap().node)
}

/// n2 is powered off, and n1 is the only voter in the returned backup of its stopped disk.
fn stop_both_and_back_up(world: &mut World) -> SimDisk {
    for host in [1, 0] {
        shut_down(world, host);
        world.power_off(host);
    }
    world.hosts[0].disk.log.backup()
}

#[test]
fn a_split_that_begins_in_one_direction_leaves_one_survivor() {
    for (isolated, detection_s) in [(0, None), (1, None), (0, Some(5)), (1, Some(5))] {
        let mut world = two_node_cluster();
        world.send_request(
            0,
            ClientAction::Change,
            ClientRequest::DetectionTime(detection_s.map(Duration::from_secs)),
        );
        world.run_for(SECOND);
        for lead in (0..=6_000).step_by(500) {
            let since = world.now;
            world.net.cut(1 - isolated, isolated, true);
            world.run_for(lead * MS);
            set_isolated(&mut world, isolated, true);
            world.run_for(25 * SECOND);
            assert_eq!(power_losses(&world, since), 1, "{lead} ms\n{}", log_tail(&world));
            assert_eq!(world.active_hosts("vip").len(), 1, "{lead} ms\n{}", log_tail(&world));
            world.net.heal();
            world.run_for(40 * SECOND);
            assert_healthy(&world);
        }
    }
}

#[test]
fn the_arp_check_is_not_used_by_default() {
    let mut world = two_node_cluster();
    set_isolated(&mut world, 0, true);
    world.net.no_bmc[0] = true;
    world.run_for(GRACE + 16 * SECOND);
    assert!(world.hosts[0].boot.is_some(), "{}", log_tail(&world));
    assert_within(&mut world, 2 * SECOND, "n2 does not take over", |w| {
        w.active_hosts("vip") == [1]
    });
}

#[test]
fn the_cib_shows_a_lost_peer_as_unclean_before_the_race_is_decided() {
    let mut world = two_node_cluster();
    world.hosts[1].bmc = BmcBehaviour::Dead;
    world.power_off(1);
    world.run_for(GRACE + 5 * SECOND);
    let cib = node_snapshot(&world, 0).cib();
    let peer = cib.status.nodes.iter().find(|node| node.uname == "n2").unwrap();
    assert_eq!((peer.in_ccm.as_deref(), peer.expected.as_deref()), (Some("false"), Some("member")));
}

#[test]
fn a_restored_sole_voter_does_not_compete_with_its_running_peer() {
    for reboots in [0, 3] {
        let mut world = two_node_cluster();
        let backup = stop_both_and_back_up(&mut world);
        (0..2).for_each(|host| world.power_on(host, SECOND));
        world.run_for(30 * SECOND);
        world.schedule(0, SimEvent::Client(ClientAction::Change));
        world.run_for(SECOND);
        shut_down(&mut world, 0);
        assert!(world.checks.acked_write_count() > 0);
        set_isolated(&mut world, 0, true);
        let boot = world.hosts[1].boot;
        for _ in 0..=reboots {
            world.power_off(0);
            world.hosts[0].disk.log = backup.backup();
            world.power_on(0, SECOND);
            world.run_for(40 * SECOND);
            assert_no_violation(&world);
            assert_eq!(world.active_hosts("vip"), [1], "{}", log_tail(&world));
        }
        let report = rota_engine::report::full_status(
            &node_snapshot(&world, 0),
            &world.name(0),
            Default::default(),
        );
        assert!(
            report.warnings.iter().any(|it| it.contains("waiting for n2")),
            "{:?}",
            report.warnings
        );
        // A restart of n2 makes it forget how far n1 had come, so that n1 catches up by itself.
        world.crash(1, 200 * MS);
        world.run_for(5 * SECOND);
        world.net.heal();
        world.run_for(40 * SECOND);
        world.check_converged(0);
        assert_healthy(&world);
        assert_eq!(world.hosts[1].boot, boot);
    }
}

#[test]
fn a_sole_voter_continues_after_a_reboot_if_its_peer_is_off() {
    let mut world = two_node_cluster();
    stop_both_and_back_up(&mut world);
    world.power_on(0, SECOND);
    assert_within(&mut world, 10 * SECOND, "n1 does not continue", |w| {
        w.active_hosts("vip") == [0]
    });
}

#[test]
fn a_sole_voter_that_cannot_see_its_peer_waits_for_a_confirmation() {
    let mut world = two_node_cluster();
    stop_both_and_back_up(&mut world);
    world.hosts[1].bmc = BmcBehaviour::Dead;
    world.power_on(0, SECOND);
    world.run_for(60 * SECOND);
    assert!(world.active_hosts("vip").is_empty(), "{}", log_tail(&world));
    world.send_request(
        0,
        ClientAction::Change,
        ClientRequest::Confirm { target: world.name(1), by: "root".into() },
    );
    assert_within(&mut world, 10 * SECOND, "n1 does not continue", |w| {
        w.active_hosts("vip") == [0]
    });
}

#[test]
fn a_restored_node_that_took_charge_after_a_false_confirmation_reports_a_fork() {
    let mut world = two_node_cluster();
    let backup = stop_both_and_back_up(&mut world);
    (0..2).for_each(|host| world.power_on(host, SECOND));
    world.run_for(30 * SECOND);
    shut_down(&mut world, 0);
    // The peer's log gets a later term, and stays the longer one.
    world.crash(1, 200 * MS);
    world.run_for(5 * SECOND);
    world.start_daemon(0);
    for _ in 0..20 {
        world.run_for(SECOND);
        world.schedule(0, SimEvent::Client(ClientAction::Change));
    }
    shut_down(&mut world, 0);
    set_isolated(&mut world, 0, true);
    world.power_off(0);
    world.hosts[0].disk.log = backup;
    world.power_on(0, SECOND);
    world.run_for(10 * SECOND);
    let report = rota_engine::report::full_status(
        &node_snapshot(&world, 0),
        &world.name(0),
        Default::default(),
    );
    assert_eq!(report.powered_peer, Some(world.name(1)), "{:?}", report.warnings);

    world.send_request(
        0,
        ClientAction::Change,
        ClientRequest::Confirm { target: world.name(1), by: "root".into() },
    );
    let mut fatal = None;
    for step in 0..1_000 {
        if step == 300 {
            world.net.heal();
        }
        world.run_for(10 * MS);
        // The checkers rightly object to the two masters.
        fatal = fatal.or(world.violation.take().filter(|it| it.what.contains("cannot go on")));
    }
    assert!(
        fatal.as_ref().is_some_and(|it| it.what.contains("Diverged")),
        "{fatal:?}\n{}",
        log_tail(&world)
    );
}
