//! Regression scenarios for bugs that code review found and random runs did not.

use rota_node::report;
use rota_node::sight::Sight;
use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND, Time, wall};
use rota_sim::fence::Mood;
use rota_sim::habits::Habits;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::script::Character;
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};

use crate::common::{fine, peace, place, power_losses, stands, tail, until};

fn cluster(piece: Piece) -> World {
    stands(Setup::of_pieces(vec![piece], Vec::new()))
}

/// Counts the log lines after `since` that contain this text.
fn told(world: &World, since: Time, what: &str) -> usize {
    world.story.iter().filter(|(at, line)| *at > since && line.contains(what)).count()
}

/// A running service is adopted from another cluster manager, and then gets a new address. A stop with the new
/// definition would leave the old address up.
#[test]
fn an_adopted_resource_is_stopped_with_the_parameters_that_it_was_found_with() {
    let habits = Habits { literal: true, begun_before: true, ..Habits::NONE };
    let mut world = cluster(Piece { habits, ..Piece::plain("vip", Kind::Single) });
    assert_eq!(told(&world, 0, "agent start vip"), 0, "{}", tail(&world));
    world.administer(Deed::Edit(0));
    world.run_for(30 * SECOND);
    peace(&world);
}

/// A switchover is requested while the primary reloads.
#[test]
fn a_reloading_primary_is_demoted_before_another_is_promoted() {
    let habits = Habits { reloads: true, ..Habits::NONE };
    for after in [0, 5, 20, 60, 150, 400] {
        let mut world = cluster(Piece { habits, ..Piece::promotable("pg", Character::Stateful) });
        let old = world.promoted("pg")[0];
        if after < 20 {
            world.trick(old, "pg", "reload-agent", Trick::Slow);
        }
        let since = world.now;
        world.administer(Deed::Tune(0));
        let reloads = |w: &World| told(w, since, "begins pg_reload-agent") > 0;
        until(&mut world, 10 * SECOND, "it does not reload", reloads);
        world.run_for(after * MS);
        world.administer(Deed::Demote(0, old, 600));
        let next = |w: &World| w.promoted("pg").iter().any(|host| *host != old);
        until(&mut world, 20 * SECOND, "nobody else is promoted", next);
        world.run_for(30 * SECOND);
        peace(&world);
    }
}

/// The host lacks the service's configuration file, and shuts down cleanly. It must not be fenced when the service
/// starts elsewhere.
#[test]
fn a_probe_without_its_prerequisites_does_not_count_as_left_running() {
    let mut world = cluster(Piece::plain("db", Kind::Single));
    let other = (place(&world, "db") + 1) % 3;
    for operation in ["start", "monitor"] {
        let broken = &mut world.hosts[other].run.services.broken;
        broken.insert(("db".into(), operation.into()), Trick::Unfit);
    }
    world.administer(Deed::Refresh(0));
    world.run_for(10 * SECOND);
    world.later(0, What::Client(Step::Leave(other)));
    world.run_for(10 * SECOND);
    assert!(world.hosts[other].daemon.is_none(), "{}", tail(&world));
    let since = world.now;
    world.kill_service(place(&world, "db"), "db");
    world.run_for(30 * SECOND);
    fine(&world);
    assert_eq!(power_losses(&world, since), 0, "{}", tail(&world));
}

/// A monitor for the stopped role fails once, and then the service moves to that node.
#[test]
fn a_failed_monitor_for_the_stopped_role_is_cancelled_once() {
    let habits = Habits { watched_off_s: Some(7), ..Habits::NONE };
    let mut world = cluster(Piece { habits, ..Piece::plain("db", Kind::Single) });
    let old = place(&world, "db");
    (0..3).filter(|host| *host != old).for_each(|host| {
        world.trick(host, "db", "monitor", Trick::Fail);
    });
    world.run_for(20 * SECOND);
    world.administer(Deed::Ban(0, old, 600));
    world.run_for(10 * SECOND);
    let before = world.checks.plannings;
    world.run_for(20 * SECOND);
    fine(&world);
    assert!(world.checks.plannings < before + 5, "{}", tail(&world));
}

/// The hung host's fence device controls another host. Trusting its "off" would start the database twice.
#[test]
fn a_hung_host_that_sends_heartbeats_does_not_count_as_fenced() {
    let db = Piece::plain("db", Kind::Single);
    let setup = Setup { hosts: 5, ..Setup::of_pieces(vec![db], Vec::new()) };
    let mut world = stands(setup);
    let leader = world.leaders()[0].0;
    let host = (0..5).find(|host| ![*host, (host + 1) % 5].contains(&leader)).expect("one of five");
    (0..5).filter(|other| *other != host).for_each(|other| {
        world.administer(Deed::Ban(0, other, 25));
        world.run_for(SECOND);
    });
    until(&mut world, 20 * SECOND, "it does not go there", |w| w.active("db") == [host]);
    world.run_for(20 * SECOND);
    world.hosts[host].card = Mood::Elsewhere;
    world.hang(host, 30 * SECOND);
    world.run_for(40 * SECOND);
    fine(&world);
}

/// Backups slow down the disks of two hosts. The third must not stop its resources for lack of quorum.
#[test]
fn slow_disks_of_others_stop_nothing() {
    let mut world = cluster(Piece::plain("db", Kind::Single));
    let leader = world.leaders()[0].0;
    let since = world.now;
    for round in 0..4 {
        for other in (0..3).filter(|other| *other != leader) {
            world.disk_slow(other, 2_100 * MS);
        }
        world.later(0, What::Client(Step::Change));
        world.run_for(3 * SECOND);
        (0..3).for_each(|each| world.disk_slow(each, 0));
        world.run_for(20 * SECOND);
        fine(&world);
        assert_eq!(told(&world, since, "begins db_stop_0"), 0, "{round}: {}", tail(&world));
        assert_eq!(power_losses(&world, since), 0, "{round}: {}", tail(&world));
    }
}

/// Each vote must be written to disk, and an early new candidacy discards the votes in transit.
#[test]
fn a_leader_is_elected_despite_slow_disks() {
    for takes in [120, 400, 2_200] {
        let mut world = cluster(Piece::plain("db", Kind::Single));
        (0..3).for_each(|each| world.disk_slow(each, takes * MS));
        world.run_for(20 * SECOND);
        let leader = world.leaders()[0].0;
        world.power_off(leader);
        let leads = |w: &World| w.leaders().iter().any(|(place, _)| *place != leader);
        until(&mut world, 30 * SECOND, "nobody leads", leads);
    }
}

/// All hosts stall on shared storage, and resume one after the other.
#[test]
fn no_host_is_fenced_after_a_shared_stall() {
    for (second, third) in [(100, 800), (20, 1_500), (700, 2_500), (0, 0)] {
        let mut world = cluster(Piece::plain("db", Kind::Single));
        let since = world.now;
        for (host, later) in [(0, 0), (1, second), (2, third)] {
            world.hang(host, 10 * SECOND + later * MS);
        }
        world.run_for(60 * SECOND);
        peace(&world);
        assert_eq!(power_losses(&world, since), 0, "{second}, {third}: {}", tail(&world));
    }
}

/// The cable between the DC and one host is out for a moment, and again a while later.
#[test]
fn two_short_link_outages_cause_no_fencing() {
    for milliseconds in [450, 600, 900] {
        let mut world = cluster(Piece::plain("db", Kind::Single));
        let leader = world.leaders()[0].0;
        let host = (leader + 1) % 3;
        let since = world.now;
        for _ in 0..2 {
            for (from, to) in [(leader, host), (host, leader)] {
                world.net.cut(from, to, true);
            }
            world.run_for(milliseconds * MS);
            for (from, to) in [(leader, host), (host, leader)] {
                world.net.cut(from, to, false);
            }
            world.run_for(15 * SECOND);
        }
        fine(&world);
        assert_eq!(power_losses(&world, since), 0, "{milliseconds} ms: {}", tail(&world));
    }
}

/// Fencing is disabled, and the DC is frozen for a minute. Its earlier contacts must not count as quorum.
#[test]
fn a_dc_that_was_frozen_starts_nothing_before_it_reaches_the_others() {
    let db = Piece::plain("db", Kind::Single);
    let mut world = stands(Setup { fences: false, ..Setup::of_pieces(vec![db], Vec::new()) });
    let leader = world.leaders()[0].0;
    world.administer(Deed::Disable(0, true));
    world.run_for(5 * SECOND);
    for other in (0..3).filter(|other| *other != leader) {
        world.hosts[other].run.services.broken.insert(("db".into(), "start".into()), Trick::Fail);
    }
    world.administer(Deed::Ban(0, leader, 40));
    world.run_for(SECOND);
    world.administer(Deed::Disable(0, false));
    world.run_for(15 * SECOND);
    assert_eq!(world.active("db"), [0_usize; 0], "{}", tail(&world));
    for other in (0..3).filter(|other| *other != leader) {
        world.net.cut(leader, other, true);
        world.net.cut(other, leader, true);
    }
    let since = world.now;
    world.pause(leader, 60 * SECOND);
    world.run_for(70 * SECOND);
    assert_eq!(told(&world, since, "begins db_start_0"), 0, "{}", tail(&world));
}

/// A firewall on the DC drops datagrams and passes streams. If the others kept following it, no membership could be
/// installed.
#[test]
fn a_dc_whose_heartbeats_are_blocked_does_not_stay_dc() {
    for (hosts, later) in [3, 5].into_iter().flat_map(|n| (0..3).map(move |k| (n, k * 27 * MS))) {
        let db = Piece::plain("db", Kind::Single);
        let mut world = stands(Setup { hosts, ..Setup::of_pieces(vec![db], Vec::new()) });
        world.run_for(later);
        let leader = world.leaders()[0].0;
        for other in (0..hosts).filter(|other| *other != leader) {
            world.net.drop_datagrams(leader, other);
            world.run_for(later * 4);
        }
        let leads = |w: &World| w.leaders().iter().all(|(place, _)| *place != leader);
        until(&mut world, 15 * SECOND, "it still leads", leads);
    }
}

/// The DC must not wait for the others' next heartbeats to learn that they have lost it too.
#[test]
fn a_dead_host_is_declared_lost_as_soon_as_all_have_detected_it() {
    for later in [0, 17, 34] {
        let mut world = cluster(Piece::plain("db", Kind::Single));
        world.run_for(later * MS);
        let since = world.now;
        world.power_off((world.leaders()[0].0 + 1) % 3);
        world.run_for(SECOND);
        let when = |what: &str| {
            let found = world.story.iter().find(|(at, line)| *at > since && line.contains(what));
            found.expect(what).0
        };
        assert!(when("; lost: ") - when("PeerLost") < 5 * MS, "{}", tail(&world));
    }
}

/// A primary on a host other than the DC, with a clone that will fail to stop there and a slow BMC.
fn doomed_primary() -> (World, usize) {
    let pieces =
        vec![Piece::promotable("pg", Character::Stateful), Piece::plain("cx", Kind::Clone)];
    let mut world = stands(Setup::of_pieces(pieces, Vec::new()));
    world.administer(Deed::Demote(0, world.leaders()[0].0, 600));
    world.run_for(20 * SECOND);
    let primary = world.promoted("pg")[0];
    world.hosts[primary].card = Mood::Slow;
    world.trick(primary, "cx", "stop", Trick::Fail);
    (world, primary)
}

/// The membership change after the fencing causes a new transition, which sees nothing on that host.
#[test]
fn replicas_are_notified_of_the_stop_of_a_primary_fenced_while_online() {
    let (mut world, primary) = doomed_primary();
    let since = world.now;
    world.administer(Deed::Ban(1, primary, 600));
    world.run_for(30 * SECOND);
    assert_eq!(told(&world, since, "begins pg_post_notify_stop"), 2, "{}", tail(&world));
}

/// The membership change aborts the transition just before the verdict.
#[test]
fn replicas_are_notified_when_the_verdict_and_the_membership_change_coincide() {
    let (mut world, primary) = doomed_primary();
    world.hosts[primary].card = Mood::Good;
    let since = world.now;
    world.administer(Deed::Ban(1, primary, 600));
    world.run_for(30 * SECOND);
    assert_eq!(told(&world, since, "begins pg_post_notify_stop"), 2, "{}", tail(&world));
}

/// While the primary's host is being fenced, the stop fails on the others too. They are spared, and so need the
/// notification.
#[test]
fn spared_nodes_are_notified_of_the_fenced_primary() {
    let (mut world, primary) = doomed_primary();
    let since = world.now;
    (1..3).for_each(|next| world.trick((primary + next) % 3, "cx", "stop", Trick::Hang));
    world.administer(Deed::Disable(1, true));
    world.run_for(60 * SECOND);
    assert_eq!(told(&world, since, "begins pg_post_notify_stop"), 2, "{}", tail(&world));

    let node = &world.hosts[(primary + 1) % 3].daemon.as_ref().expect("it is spared").node;
    let status = report::status(&Sight::of(node), &world.name(0), wall(world.now, 0));
    let troubles = report::trouble::of(&status, &Default::default());
    let says_so =
        |what: &str| what.starts_with("cx is blocked") && what.contains("already caused a fencing");
    assert!(troubles.iter().any(|trouble| says_so(&trouble.what)), "{troubles:#?}");
}

/// A stop fails on all seven hosts. The DC fences one, and is lost before the verdict is committed.
#[test]
fn a_new_dc_fences_no_second_host_for_the_same_stop() {
    let cx = Piece::plain("cx", Kind::Clone);
    let mut world = stands(Setup { hosts: 7, ..Setup::of_pieces(vec![cx], Vec::new()) });
    let (leader, since) = (world.leaders()[0].0, world.now);
    world.break_package("cx", "stop", Trick::Hang);
    world.administer(Deed::Disable(0, true));
    until(&mut world, 30 * SECOND, "nobody is shot", |w| power_losses(w, since) == 1);
    world.power_off(leader);
    world.run_for(10 * SECOND);
    assert_eq!(power_losses(&world, since), 2, "{}", tail(&world));
}

/// The demotion's record replaces that of the promotion, which showed the recovery.
#[test]
fn a_primary_that_was_recovered_long_ago_is_only_demoted() {
    let mut world = cluster(Piece::promotable("pg", Character::Stateful));
    // Each in turn, until one that has failed is promoted.
    let mut failed = Vec::new();
    while !failed.contains(&world.promoted("pg")[0]) {
        failed.push(world.promoted("pg")[0]);
        world.kill_service(world.promoted("pg")[0], "pg");
        world.run_for(30 * SECOND);
    }
    let (old, since) = (world.promoted("pg")[0], world.now);
    world.administer(Deed::Demote(0, old, 600));
    world.run_for(30 * SECOND);
    assert_ne!(world.promoted("pg"), [old], "{}", tail(&world));
    assert_eq!(told(&world, since, "begins pg_stop"), 0, "{}", tail(&world));
    peace(&world);
}
