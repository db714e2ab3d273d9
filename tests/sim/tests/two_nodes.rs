//! Two nodes without a witness: splits with default settings, and restored disks.

use std::time::Duration;

use rota_node::Ask;
use rota_node::sight::Sight;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND};
use rota_sim::disk::SimDisk;
use rota_sim::fence::Mood;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};

use crate::common::{cut_off, fine, peace, power_losses, stands, tail, until};

fn pair() -> World {
    let pieces = vec![Piece::plain("vip", Kind::Single)];
    stands(Setup { hosts: 2, ..Setup::of_pieces(pieces, Vec::new()) })
}

fn sight(world: &World, host: usize) -> Sight {
    Sight::of(&world.hosts[host].daemon.as_ref().unwrap().node)
}

fn shut_down(world: &mut World, host: usize) {
    world.later(0, What::Client(Step::Leave(host)));
    until(world, 10 * SECOND, "the shutdown does not end", |w| w.hosts[host].departed);
    world.run_for(SECOND);
}

/// n2 is powered off, and n1 is the only voter in the returned backup of its stopped disk.
fn stop_one_after_the_other(world: &mut World) -> SimDisk {
    for host in [1, 0] {
        shut_down(world, host);
        world.power_off(host);
    }
    world.hosts[0].disk.log.backup()
}

#[test]
fn a_split_that_begins_in_one_direction_leaves_one_survivor() {
    for (deaf, detection_s) in [(0, None), (1, None), (0, Some(5)), (1, Some(5))] {
        let mut world = pair();
        world.ask(0, Step::Change, Ask::LostAfter(detection_s.map(Duration::from_secs)));
        world.run_for(SECOND);
        for lead in (0..=6_000).step_by(500) {
            let since = world.now;
            world.net.cut(1 - deaf, deaf, true);
            world.run_for(lead * MS);
            cut_off(&mut world, deaf, true);
            world.run_for(25 * SECOND);
            assert_eq!(power_losses(&world, since), 1, "{lead} ms\n{}", tail(&world));
            assert_eq!(world.active("vip").len(), 1, "{lead} ms\n{}", tail(&world));
            world.net.heal();
            world.run_for(40 * SECOND);
            peace(&world);
        }
    }
}

#[test]
fn the_arp_check_is_not_used_by_default() {
    let mut world = pair();
    cut_off(&mut world, 0, true);
    world.net.no_bmc[0] = true;
    world.run_for(6 * SECOND);
    assert!(world.hosts[0].boot.is_some(), "{}", tail(&world));
    until(&mut world, 2 * SECOND, "n2 does not take over", |w| w.active("vip") == [1]);
}

#[test]
fn the_cib_shows_a_lost_peer_as_unclean_before_the_race_is_decided() {
    let mut world = pair();
    world.hosts[1].card = Mood::Dead;
    world.power_off(1);
    world.run_for(5 * SECOND);
    let cib = sight(&world, 0).cib();
    let peer = cib.status.nodes.iter().find(|node| node.uname == "n2").unwrap();
    assert_eq!((peer.in_ccm.as_deref(), peer.expected.as_deref()), (Some("false"), Some("member")));
}

#[test]
fn a_restored_sole_voter_does_not_compete_with_its_running_peer() {
    for reboots in [0, 3] {
        let mut world = pair();
        let backup = stop_one_after_the_other(&mut world);
        (0..2).for_each(|host| world.power_on(host, SECOND));
        world.run_for(30 * SECOND);
        world.later(0, What::Client(Step::Change));
        world.run_for(SECOND);
        shut_down(&mut world, 0);
        assert!(world.checks.promises() > 0);
        cut_off(&mut world, 0, true);
        let boot = world.hosts[1].boot;
        for _ in 0..=reboots {
            world.power_off(0);
            world.hosts[0].disk.log = backup.backup();
            world.power_on(0, SECOND);
            world.run_for(40 * SECOND);
            fine(&world);
            assert_eq!(world.active("vip"), [1], "{}", tail(&world));
        }
        let report =
            rota_node::report::status(&sight(&world, 0), &world.name(0), Default::default());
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
        world.check_peace(0);
        peace(&world);
        assert_eq!(world.hosts[1].boot, boot);
    }
}

#[test]
fn a_sole_voter_continues_after_a_reboot_if_its_peer_is_off() {
    let mut world = pair();
    stop_one_after_the_other(&mut world);
    world.power_on(0, SECOND);
    until(&mut world, 10 * SECOND, "n1 does not continue", |w| w.active("vip") == [0]);
}

#[test]
fn a_sole_voter_that_cannot_see_its_peer_waits_for_a_confirmation() {
    let mut world = pair();
    stop_one_after_the_other(&mut world);
    world.hosts[1].card = Mood::Dead;
    world.power_on(0, SECOND);
    world.run_for(60 * SECOND);
    assert!(world.active("vip").is_empty(), "{}", tail(&world));
    world.ask(0, Step::Change, Ask::Confirm { target: world.name(1), by: "root".into() });
    until(&mut world, 10 * SECOND, "n1 does not continue", |w| w.active("vip") == [0]);
}

#[test]
fn a_restored_node_that_took_charge_after_a_false_confirmation_reports_a_fork() {
    let mut world = pair();
    let backup = stop_one_after_the_other(&mut world);
    (0..2).for_each(|host| world.power_on(host, SECOND));
    world.run_for(30 * SECOND);
    shut_down(&mut world, 0);
    // The peer's log gets a later term, and stays the longer one.
    world.crash(1, 200 * MS);
    world.run_for(5 * SECOND);
    world.start_daemon(0);
    for _ in 0..20 {
        world.run_for(SECOND);
        world.later(0, What::Client(Step::Change));
    }
    shut_down(&mut world, 0);
    cut_off(&mut world, 0, true);
    world.power_off(0);
    world.hosts[0].disk.log = backup;
    world.power_on(0, SECOND);
    world.run_for(10 * SECOND);
    let report = rota_node::report::status(&sight(&world, 0), &world.name(0), Default::default());
    assert!(
        rota_node::report::awaits_powered_peer(&report, &world.name(1)),
        "{:?}",
        report.warnings
    );

    world.ask(0, Step::Change, Ask::Confirm { target: world.name(1), by: "root".into() });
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
        tail(&world)
    );
}
