//! Regression scenarios for bugs that `--rough` seeds found.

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

/// Three isolated hosts. One has started and stopped the service, and has reported neither.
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

/// Seed 6011: if the stop is reported first, the service appears to run, its monitor fails, and `on-fail=fence` fences
/// the host.
#[test]
fn results_from_without_quorum_are_reported_in_order_after_a_restart() {
    let (mut world, host) = started_and_stopped_alone("fence");
    world.crash(host, 300 * MS);
    (0..3).for_each(|each| cut_off(&mut world, each, false));
    world.run_for(60 * SECOND);
    peace(&world);
}

/// The same when the start's result has to be resent.
#[test]
fn results_from_without_quorum_are_reported_in_order_despite_a_lost_message() {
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

/// All links fail for some seconds, as when a switch restarts. The new leader may commit the old one's membership,
/// which must not get a healthy host fenced.
#[test]
fn no_host_is_fenced_after_all_were_isolated() {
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

/// Seed 7133: the migration and the next promotion wait for each other. Breaking that cycle must keep the promotion
/// after the demotion.
#[test]
fn a_migratable_resource_colocated_with_the_primary_causes_no_second_primary() {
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

/// A new primary's monitor sets the replicas' scores before its own, and the scheduler may run in between.
#[test]
fn a_new_primary_is_not_demoted_during_its_first_monitor() {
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

/// Seed 50051: a stop from a short quorum loss is still pending when the next DC schedules its dependents.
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

/// Seed 60166: two daemons crash repeatedly and return together, while the third still has them on probation.
#[test]
fn the_survivor_of_repeated_peer_crashes_is_not_fenced() {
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

/// Seed 100096: a resent monitor request arrives after the service has stopped.
#[test]
fn a_late_monitor_request_causes_no_failure() {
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

/// A monitor's cancellation, or its result, is resent after the next monitor has started.
#[test]
fn a_resent_cancellation_does_not_end_the_next_monitor() {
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

/// After a timed-out reboot, the executor powers the host on, unless an administrator has requested it off.
#[test]
fn a_requested_power_off_overrides_an_earlier_reboot() {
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

/// The resource would otherwise be blocked until the next DC.
#[test]
fn a_resource_with_an_unanswered_start_is_probed() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    world.administer(Deed::Disable(0, true));
    until(&mut world, 10 * SECOND, "it is not stopped", |w| w.active("vip").is_empty());
    world.bug = Some(Bug::KeepsStartsSecret);
    world.administer(Deed::Disable(0, false));
    until(&mut world, 10 * SECOND, "it is not started", |w| !w.active("vip").is_empty());
    world.run_for(90 * SECOND);
    peace(&world);
}

/// It loses one peer milliseconds before the other, and proposes a membership without it.
#[test]
fn a_leader_that_briefly_receives_nothing_fences_no_host() {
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

/// Seed 15002827: only the DC loses the host.
#[test]
fn a_short_outage_between_the_dc_and_one_host_causes_no_fencing() {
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

/// The instance stays promoted, and its host is not fenced because the stop could not be executed.
#[test]
fn no_instance_is_promoted_beside_one_that_could_not_be_demoted() {
    for demotion in [Trick::Error, Trick::Fail] {
        let mut world = cluster(vec![Piece::promotable("pg", Character::Stateful)], Vec::new());
        let old = world.promoted("pg")[0];
        for (operation, trick) in [("demote", demotion), ("stop", Trick::Error)] {
            let broken = &mut world.hosts[old].run.services.broken;
            broken.insert(("pg".into(), operation.into()), trick);
        }
        world.later(0, What::Client(Step::Standby(old, true)));
        world.run_for(60 * SECOND);
        // Maintenance cancels the monitors and removes their results.
        world.administer(Deed::Maintenance(true));
        world.run_for(20 * SECOND);
        world.administer(Deed::Maintenance(false));
        world.run_for(20 * SECOND);
        fine(&world);
        assert_eq!(world.promoted("pg"), [old], "{}", tail(&world));
    }
}

/// A primary dies with its host, and afterwards can be neither stopped nor started. Its host is fenced once more, and
/// the new primary keeps running.
#[test]
fn a_crashed_primary_does_not_cause_the_demotion_of_its_successor() {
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

/// Two primaries hang in quick succession.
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
