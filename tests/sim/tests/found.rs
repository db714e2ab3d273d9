//! What seeds of rough worlds found in the engine, told to the second.

use rota_node::entry::{Entry, Proposal};
use rota_node::message::Message;
use rota_node::order::OrderTask;
use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::bugs::Bug;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::fence::Mood;
use rota_sim::pieces::{Kind, Piece, Tie};
use rota_sim::script::Character;
use rota_sim::world::{Loses, What, World};

use crate::common::{cluster, cut_off, fine, peace, tail, until};

/// Three hosts without a majority anywhere: one has started the service and stopped it again, and
/// could tell nobody of either.
fn started_and_stopped_alone(monitor_on_fail: &'static str) -> (World, usize) {
    let on_fail = vec![("monitor", monitor_on_fail)];
    let vip = Piece { on_fail, monitor_s: Some(1), ..Piece::plain("vip", Kind::Single) };
    let mut world = cluster(vec![vip], Vec::new());
    world.administer(Deed::Disable(0, true));
    until(&mut world, 10 * SECOND, "it is not stopped", |w| w.active("vip").is_empty());
    // Not on the leader.
    let leader = world.leaders()[0].0;
    world.administer(Deed::Ban(0, leader, 600));
    world.run_for(SECOND);
    (0..3).for_each(|each| world.trick(each, "vip", "start", Trick::Slow));
    world.administer(Deed::Disable(0, false));
    until(&mut world, 10 * SECOND, "it is not started", |w| !w.active("vip").is_empty());
    let host = world.active("vip")[0];
    (0..3).for_each(|each| cut_off(&mut world, each, true));
    until(&mut world, 20 * SECOND, "it does not stop", |w| w.active("vip").is_empty());
    world.run_for(100 * MS);
    (world, host)
}

/// Seed 6011: the restarted daemon told the stop first, so that the service was held for running: its
/// monitor found it dead, and with `on-fail=fence` the host was shot for that.
#[test]
fn what_ended_without_quorum_is_told_in_its_order_after_a_restart() {
    let (mut world, host) = started_and_stopped_alone("fence");
    world.crash(host, 300 * MS);
    (0..3).for_each(|each| cut_off(&mut world, each, false));
    world.run_for(60 * SECOND);
    peace(&world);
}

/// The same, when the letter that tells of the start has to be written again.
#[test]
fn what_ended_without_quorum_is_told_in_its_order_though_a_letter_is_lost() {
    let (mut world, _) = started_and_stopped_alone("restart");
    world.loses = Some(|letter| {
        let Message::Propose(bytes) = letter else { return false };
        let proposal = Proposal::decode(bytes).expect("it can be read");
        proposal.entry.result().is_some_and(|result| result.record.operation == "start")
    });
    (0..3).for_each(|each| cut_off(&mut world, each, false));
    until(&mut world, 10 * SECOND, "nobody leads", |w| !w.leaders().is_empty());
    world.run_for(2 * SECOND);
    world.loses = None;
    world.run_for(60 * SECOND);
    peace(&world);
}

/// All links of all hosts were away for some seconds, as when a switch is restarted: what the old
/// leader had thought of that was put into the log by the new one, and a healthy host was shot.
#[test]
fn nobody_is_shot_when_everybody_was_alone() {
    for round in 0..4 {
        let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
        world.run_for(73 * MS * round);
        let since = world.now;
        (0..3).for_each(|each| cut_off(&mut world, each, true));
        world.run_for(5 * SECOND);
        (0..3).for_each(|each| cut_off(&mut world, each, false));
        world.run_for(30 * SECOND);
        peace(&world);
        let shot = |(at, line): &(Time, String)| *at > since && line.contains("loses its power");
        assert!(!world.story.iter().any(shot), "round {round}\n{}", tail(&world));
    }
}

/// Seed 7133: what runs beside the promoted instance was to be migrated to where the next one is to be
/// promoted, and each of the two waited for the other. The circle was cut where it kept the second
/// promotion behind the first demotion.
#[test]
fn what_can_migrate_beside_the_promoted_one_makes_no_second_one() {
    let pg = Piece::promotable("pg", Character::Stateful);
    let vm = Piece::plain("vm", Kind::Migrating);
    let tie = Tie { first: 0, then: 1, order: Some("Mandatory"), colocation: Some("INFINITY") };
    let mut world = cluster(vec![pg, vm], vec![tie]);
    let old = world.promoted("pg")[0];
    world.later(0, What::Client(Step::Standby(old, true)));
    let next = |w: &World| w.promoted("pg").iter().any(|host| *host != old);
    until(&mut world, 20 * SECOND, "nobody else is promoted", next);
    until(&mut world, 10 * SECOND, "it does not follow", |w| w.active("vm") == w.promoted("pg"));
    world.later(0, What::Client(Step::Standby(old, false)));
    world.run_for(20 * SECOND);
    peace(&world);
}

/// The monitor of a new primary database scores the replicas first and itself last: a plan that was made
/// between the two demoted it.
#[test]
fn who_was_just_promoted_is_not_demoted_in_its_first_monitor() {
    let pg = Piece { monitor_s: Some(2), ..Piece::promotable("pg", Character::Paf) };
    let mut world = cluster(vec![pg], Vec::new());
    for _ in 0..2 {
        let old = world.promoted("pg")[0];
        (0..3).for_each(|each| world.trick(each, "pg", "monitor", Trick::Slow));
        let since = world.now;
        world.power_off(old);
        let next = |w: &World| w.promoted("pg").iter().any(|host| *host != old);
        until(&mut world, 20 * SECOND, "nobody else is promoted", next);
        world.run_for(60 * SECOND);
        peace(&world);
        let demoted =
            |(at, line): &(Time, String)| *at > since && line.contains("begins pg_demote");
        assert!(!world.story.iter().any(demoted), "{}", tail(&world));
    }
}

/// Seed 50051: a host was without a majority for a moment, and its stop was still to come when the next DC
/// planned: what stands on it was started, and all of it was found dead.
#[test]
fn a_stop_without_quorum_is_waited_for_when_the_quorum_is_back() {
    let group = Piece { monitor_s: Some(1), ..Piece::plain("g", Kind::Group(2)) };
    for milliseconds in [1_700, 2_100, 2_500] {
        let mut world = cluster(vec![group.clone()], Vec::new());
        world.administer(Deed::Disable(0, true));
        until(&mut world, 10 * SECOND, "it is not stopped", |w| w.active("ga").is_empty());
        (0..3).for_each(|each| world.trick(each, "ga", "start", Trick::Slow));
        world.administer(Deed::Disable(0, false));
        world.run_for(SECOND);
        (0..3).for_each(|each| cut_off(&mut world, each, true));
        world.run_for(milliseconds * MS);
        (0..3).for_each(|each| cut_off(&mut world, each, false));
        world.run_for(60 * SECOND);
        peace(&world);
    }
}

/// Seed 60166: the daemons of two hosts crashed again and again, came back together, and shot the third
/// host, which had outlived them and did not trust them yet.
#[test]
fn who_outlives_the_others_is_not_shot_for_his_caution() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    let survivor = world.active("vip")[0];
    let others: Vec<usize> = (0..3).filter(|host| *host != survivor).collect();
    let since = world.now;
    for _ in 0..8 {
        others.iter().for_each(|host| world.crash(*host, SECOND));
        world.run_for(1_150 * MS);
    }
    world.run_for(60 * SECOND);
    peace(&world);
    let shot = format!("n{} loses its power", survivor + 1);
    let is_it = |(at, line): &(Time, String)| *at > since && line.contains(&shot);
    assert!(!world.story.iter().any(is_it), "{}", tail(&world));
}

/// Seed 100096: the order for a monitor was lost, written again, and came when the service had been
/// stopped: it was found dead, and counted as failed.
#[test]
fn a_monitor_that_is_ordered_late_finds_no_failure() {
    let vip = Piece { monitor_s: Some(1), ..Piece::plain("vip", Kind::Single) };
    let mut world = crate::common::legacy_cluster(vec![vip], Vec::new());
    let leader = world.leaders()[0].0;
    world.administer(Deed::Disable(0, true));
    until(&mut world, 10 * SECOND, "it is not stopped", |w| w.active("vip").is_empty());
    world.administer(Deed::Ban(0, leader, 600));
    world.run_for(SECOND);
    world.loses = Some(|letter| {
        let Message::Order(order) = letter else { return false };
        matches!(&order.task, OrderTask::Run(op) if op.interval > 0)
    });
    world.administer(Deed::Disable(0, false));
    until(&mut world, 10 * SECOND, "it is not started", |w| !w.active("vip").is_empty());
    world.run_for(500 * MS);
    world.administer(Deed::Disable(0, true));
    until(&mut world, 10 * SECOND, "it is not stopped", |w| w.active("vip").is_empty());
    world.loses = None;
    world.run_for(30 * SECOND);
    fine(&world);
}

/// The order to end a monitor, or the letter that told of its end, was written again after the next monitor had
/// begun: nobody looked after the service any more, or the log forgot what had been found.
#[test]
fn the_end_of_a_monitor_does_not_come_after_the_beginning_of_the_next() {
    let orders: Loses = |letter| matches!(letter, Message::Order(order) if matches!(order.task, OrderTask::Cancel { .. }));
    let answers: Loses = |letter| {
        let Message::Propose(bytes) = letter else { return false };
        matches!(Proposal::decode(bytes).expect("it can be read").entry, Entry::Cancelled { .. })
    };
    for loses in [orders, answers] {
        let mut world =
            crate::common::legacy_cluster(vec![Piece::plain("web", Kind::Clone)], Vec::new());
        world.loses = Some(loses);
        for on in [true, false] {
            world.administer(Deed::Maintenance(on));
            world.run_for(150 * MS);
        }
        world.loses = None;
        world.run_for(30 * SECOND);
        peace(&world);
    }
}

/// A card that did not answer in time may yet do what it was told for a reboot, and whoever asked it
/// sees to the "on". An administrator who wants the host off has the last word.
#[test]
fn a_host_that_somebody_wants_off_is_not_switched_on_for_an_earlier_reboot() {
    let mut world = cluster(vec![Piece::plain("db", Kind::Single)], Vec::new());
    let leader = world.leaders()[0].0;
    let host = (leader + 1) % 3;
    world.hosts[host].card = Mood::Mute;
    world.power_off(host);
    world.run_for(70 * SECOND);
    world.later(0, What::Client(Step::SwitchOff(host)));
    world.run_for(SECOND);
    world.hosts[host].card = Mood::Good;
    world.run_for(900 * SECOND);
    fine(&world);
    assert_eq!(world.hosts[host].boot, None, "it was switched on again");
}

/// A start that was never answered: nobody touched the service any more until the next DC came.
#[test]
fn what_is_never_answered_is_looked_at() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    world.administer(Deed::Disable(0, true));
    until(&mut world, 10 * SECOND, "it is not stopped", |w| w.active("vip").is_empty());
    world.bug = Some(Bug::KeepsStartsSecret);
    world.administer(Deed::Disable(0, false));
    until(&mut world, 10 * SECOND, "it is not started", |w| !w.active("vip").is_empty());
    world.run_for(90 * SECOND);
    peace(&world);
}

/// It loses one of the others some milliseconds before the next, and proposes to go on without it.
#[test]
fn a_leader_that_is_deaf_for_a_moment_shoots_nobody() {
    let mut world = cluster(vec![Piece::plain("db", Kind::Single)], Vec::new());
    for round in 0..30 {
        let leader = world.leaders()[0].0;
        let others = (0..3).filter(|host| *host != leader);
        others.clone().for_each(|host| world.net.cut(host, leader, true));
        world.run_for((420 + 7 * round) * MS);
        others.for_each(|host| world.net.cut(host, leader, false));
        world.run_for(20 * SECOND);
        fine(&world);
        let shots = world.story.iter().filter(|(_, line)| line.contains("is told 'off'")).count();
        assert_eq!(shots, 0, "round {round}\n{}", tail(&world));
    }
}

/// Seed 15002827: the DC had lost one of them, and the others had not.
#[test]
fn a_cable_that_is_out_for_a_moment_between_the_dc_and_one_host_costs_nobody() {
    for round in 0..20 {
        let mut world = cluster(vec![Piece::plain("db", Kind::Single)], Vec::new());
        let leader = world.leaders()[0].0;
        let host = (leader + 1) % 3;
        world.net.cut(host, leader, true);
        world.run_for((370 + 5 * round) * MS);
        world.net.cut(host, leader, false);
        world.run_for(10 * SECOND);
        fine(&world);
        let shots = world.story.iter().filter(|(_, line)| line.contains("is told 'off'")).count();
        assert_eq!(shots, 0, "round {round}\n{}", tail(&world));
    }
}

/// Whoever can neither be demoted nor stopped, and is not shot for it since its host could not execute the
/// agent, is still what it was.
#[test]
fn nobody_is_promoted_beside_one_that_could_not_be_demoted() {
    for demotion in [Trick::Error, Trick::Fail] {
        let mut world = cluster(vec![Piece::promotable("pg", Character::Stateful)], Vec::new());
        let old = world.promoted("pg")[0];
        for (operation, trick) in [("demote", demotion), ("stop", Trick::Error)] {
            let broken = &mut world.hosts[old].run.services.broken;
            broken.insert(("pg".into(), operation.into()), trick);
        }
        world.later(0, What::Client(Step::Standby(old, true)));
        world.run_for(60 * SECOND);
        // With its monitors goes what they had found.
        world.administer(Deed::Maintenance(true));
        world.run_for(20 * SECOND);
        world.administer(Deed::Maintenance(false));
        world.run_for(20 * SECOND);
        fine(&world);
        assert_eq!(world.promoted("pg"), [old], "{}", tail(&world));
    }
}

/// A primary dies with its host. Its data say so when that is back, and its agent neither stops nor starts it: that
/// costs the host once more, and is for people then. Whoever has taken over serves on.
#[test]
fn the_wreck_of_a_primary_does_not_cost_its_successor_the_role() {
    let mut world = cluster(vec![Piece::promotable("pg", Character::Stateful)], Vec::new());
    let old = world.promoted("pg")[0];
    for operation in ["monitor", "start", "promote", "demote", "stop"] {
        let broken = &mut world.hosts[old].run.services.broken;
        broken.insert(("pg".into(), operation.into()), Trick::Wrecked);
    }
    world.power_off(old);
    until(&mut world, 20 * SECOND, "nobody takes over", |w| {
        w.promoted("pg").first().is_some_and(|new| *new != old)
    });
    let new = world.promoted("pg");
    for _ in 0..120 {
        world.run_for(SECOND);
        assert_eq!(world.promoted("pg"), new, "{}", tail(&world));
    }
    fine(&world);
}

/// A primary hung and cost its host. The next one hung soon after, was spared, and nobody took over.
#[test]
fn a_second_primary_that_does_not_stop_is_fenced_as_well_when_a_replica_waits() {
    let mut world = cluster(vec![Piece::promotable("pg", Character::Stateful)], Vec::new());
    for _ in 0..2 {
        let old = world.promoted("pg")[0];
        for operation in ["demote", "stop"] {
            world.trick(old, "pg", operation, Trick::Fail);
        }
        world.later(0, What::Client(Step::Standby(old, true)));
        let taken = |w: &World| w.promoted("pg").first().is_some_and(|new| *new != old);
        until(&mut world, 20 * SECOND, "nobody takes over", taken);
        world.later(0, What::Client(Step::Standby(old, false)));
        until(&mut world, 60 * SECOND, "it is not back", |w| w.active("pg").len() == 3);
        world.run_for(10 * SECOND);
    }
    peace(&world);
}
