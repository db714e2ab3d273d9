//! What seeds of rough worlds found in the engine, told to the second.

mod common;

use rota_cib::change::{Change, OperationFilter};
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
use rota_sim::setup::Setup;
use rota_sim::world::{Loses, What, World};

use common::{fine, peace, stands, tail, until};

/// Three hosts on which these services run.
fn cluster(pieces: Vec<Piece>, ties: Vec<Tie>) -> World {
    stands(Setup::of_pieces(pieces, ties))
}

/// Cuts a host off from all others, or mends that.
fn cut_off(world: &mut World, host: usize, cut: bool) {
    for other in (0..world.hosts.len()).filter(|other| *other != host) {
        world.net.cut(host, other, cut);
        world.net.cut(other, host, cut);
    }
}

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
        matches!(proposal.entry, Entry::Result(result) if result.record.operation == "start")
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
    let mut world = cluster(vec![vip], Vec::new());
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

/// A plan that was stale when it came, for something had happened to the one before, went on beside the
/// next one, which knew nothing of what it began: two hosts held an address.
#[test]
fn no_plan_goes_on_while_the_next_one_is_made() {
    for seed in [700_017, 700_083] {
        let outcome = rota_sim::run::run(&rota_sim::run::Plan::rough(seed, 10));
        let found = outcome.violation.as_ref().map(|violation| violation.what.as_str());
        assert!(found.is_none(), "seed {seed}: {found:?}\n{}", outcome.tail(100));
    }
}

#[test]
fn who_has_slept_and_leads_shoots_nobody_for_distrusting_him() {
    let outcome = rota_sim::run::run(&rota_sim::run::Plan::rough(1_010_287, 5));
    fine(&outcome.world);
}

/// The DC lost its memory while it started a service on itself; the next one started it as well.
#[test]
fn who_has_lost_its_memory_is_planned_for_when_it_knows_itself_again() {
    let outcome = rota_sim::run::run(&rota_sim::run::Plan::rough(1_060_108, 8));
    fine(&outcome.world);
}

/// A DC demoted a service as long as it had no quorum, and made its first plan while that went on.
#[test]
fn what_the_dc_began_alone_is_followed_by_another_plan() {
    let outcome = rota_sim::run::run(&rota_sim::run::Plan::rough(1_080_045, 10));
    fine(&outcome.world);
}

/// A host lost its store and came back, and the next leader shot it before it had learnt the log.
#[test]
fn who_is_heard_again_and_has_to_learn_the_log_is_not_shot_for_it() {
    let outcome = rota_sim::run::run(&rota_sim::run::Plan::rough(1_120_360, 10));
    fine(&outcome.world);
}

/// A node had stopped a service without quorum while it was told to look at it: the first plan took it for
/// running, and nobody started it.
#[test]
fn a_look_that_goes_on_beside_a_stop_says_nothing_of_what_will_run() {
    let mut plan = rota_sim::run::Plan::rough(1_240_007, 10);
    plan.setup.as_mut().expect("a rough one has a setup").hosts = 3;
    fine(&rota_sim::run::run(&plan).world);
}

/// A daemon lost its memory, and its next life died before it was a member: the one after that held its memory
/// for whole, and nobody watched over a database any more.
#[test]
fn what_was_forgotten_is_looked_for_by_whichever_life_comes_to_it() {
    let outcome = rota_sim::run::run(&rota_sim::run::Plan::rough(13_002_652, 10));
    fine(&outcome.world);
}

/// The next DC had lost its memory, and learned by a snapshot that it was a member: it waited for ever to be
/// told so.
#[test]
fn who_has_forgotten_and_learns_by_a_snapshot_looks_for_itself_as_well() {
    let outcome = rota_sim::run::run(&rota_sim::run::Plan::rough(15_002_762, 10));
    fine(&outcome.world);
}

/// A daemon that had been stopped was started again, and obeyed the order to leave that was meant for the life
/// before, while a service was on its way there. It was started once more elsewhere.
#[test]
fn a_new_life_does_not_leave_for_the_one_before() {
    let outcome = rota_sim::run::run(&rota_sim::run::Plan::rough(12_000_092, 10));
    fine(&outcome.world);
}

/// The cable of one host was out for 0.4 s. One of the others had noticed it, and was shot.
#[test]
fn who_has_lost_somebody_for_a_moment_is_not_shot_for_it() {
    let outcome = rota_sim::run::run(&rota_sim::run::Plan::rough(12_000_206, 10));
    fine(&outcome.world);
}

/// The same world where wall clocks jump.
fn with_wild_clocks(seed: u64, minutes: u64) -> rota_sim::run::Plan {
    let mut plan = rota_sim::run::Plan::rough(seed, minutes);
    plan.setup.as_mut().expect("a rough one has a setup").forgets_failures = true;
    plan.profile.as_mut().expect("a rough one has a profile").walls = 3;
    plan
}

/// A ban was over, and is not any more.
#[test]
fn a_clock_that_is_set_back_makes_a_plan() {
    let outcome = rota_sim::run::run(&with_wild_clocks(1_160_123, 4));
    fine(&outcome.world);
}

/// A service that no piece of the setup tells of: added, running, and soon deleted.
fn with_an_extra_service() -> (World, usize) {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    world.administer(Deed::Add);
    until(&mut world, 10 * SECOND, "it is not started", |w| !w.active("extra").is_empty());
    world.run_for(5 * SECOND);
    let host = world.active("extra")[0];
    (world, host)
}

#[test]
fn what_was_refreshed_and_deleted_at_once_is_stopped_all_the_same() {
    let (mut world, _) = with_an_extra_service();
    let (resource, filter) = ("extra".into(), OperationFilter::All);
    world.change(Change::ForgetOperations { resource, node: None, filter });
    world.administer(Deed::Delete);
    until(&mut world, 20 * SECOND, "it runs for ever", |w| w.active("extra").is_empty());
}

/// The same, and its host is shut down: no plan knew of anything there, and it said goodbye with the service running.
#[test]
fn what_nobody_knows_of_is_stopped_before_the_goodbye() {
    for round in 0..4 {
        let (mut world, host) = with_an_extra_service();
        world.run_for(450 * MS * round);
        let (resource, filter) = ("extra".into(), OperationFilter::All);
        world.administer(Deed::Delete);
        world.change(Change::ForgetOperations { resource, node: None, filter });
        world.later(0, What::Client(Step::Leave(host)));
        until(&mut world, 10 * SECOND, "it does not leave", |w| w.hosts[host].daemon.is_none());
        fine(&world);
    }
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
        let mut world = cluster(vec![Piece::plain("web", Kind::Clone)], Vec::new());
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

#[test]
fn a_memory_that_is_lost_in_maintenance_leaves_nothing_behind_that_is_deleted_then() {
    let (mut world, host) = with_an_extra_service();
    world.administer(Deed::Maintenance(true));
    world.run_for(SECOND);
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    // Before anybody has looked for it again.
    let has_forgotten = |w: &World| {
        let states = w.cib().into_iter().flat_map(|cib| &cib.status.nodes);
        let mut own = states.filter(|state| state.uname == w.name(host).0);
        own.all(|state| state.history.iter().all(|history| history.id != "extra"))
    };
    world.loses = Some(|letter| matches!(letter, Message::Order(_)));
    until(&mut world, 5 * SECOND, "the log does not forget", has_forgotten);
    world.administer(Deed::Delete);
    world.run_for(100 * MS);
    // And the orders to look are not given again.
    world.crash(world.leaders()[0].0, 200 * MS);
    world.loses = None;
    world.run_for(5 * SECOND);
    world.administer(Deed::Maintenance(false));
    until(&mut world, 20 * SECOND, "it runs for ever", |w| w.active("extra").is_empty());
}

#[test]
fn what_was_deleted_while_its_daemon_lost_its_memory_is_stopped_all_the_same() {
    let (mut world, host) = with_an_extra_service();
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    world.run_for(150 * MS);
    world.administer(Deed::Delete);
    until(&mut world, 20 * SECOND, "it runs for ever", |w| w.active("extra").is_empty());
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

/// A replica is about to be promoted and another one is to follow it, and the DC has neither: it is given as
/// well.
fn promoting_beside_the_dc() -> (World, usize) {
    let redis = Piece::promotable("redis", Character::Redis);
    let mut world = cluster(vec![redis], Vec::new());
    let dc = world.leaders()[0].0;
    world.administer(Deed::Ban(0, dc, 600));
    let is_there = |w: &World| w.active("redis").len() == 2 && w.promoted("redis").len() == 1;
    until(&mut world, 20 * SECOND, "it does not go elsewhere", is_there);
    world.run_for(10 * SECOND);
    assert_eq!(world.leaders()[0].0, dc, "{}", tail(&world));
    (0..3).for_each(|each| world.trick(each, "redis", "promote", Trick::Slow));
    let since = world.now;
    world.kill_service(world.promoted("redis")[0], "redis");
    let begins =
        |(at, line): &(Time, String)| *at > since && line.contains("begins redis_promote_0");
    until(&mut world, 20 * SECOND, "nobody is promoted", |w| w.story.iter().any(begins));
    world.hosts.iter_mut().for_each(|host| host.run.services.follows.clear());
    (world, dc)
}

/// Whoever has a replica learns in time whom it is to follow.
#[track_caller]
fn all_follow(mut world: World) {
    let follow = |w: &World| {
        let hosts = w.active("redis").into_iter();
        let whom = |host: usize| w.hosts[host].run.services.follows.get("redis").cloned();
        let promoted = w.promoted("redis").first().map(|host| w.name(*host).0);
        promoted.is_some() && hosts.into_iter().all(|host| whom(host) == promoted)
    };
    until(&mut world, 20 * SECOND, "replicas follow nobody", follow);
    world.run_for(90 * SECOND);
    fine(&world);
    all_have_heard(&world);
}

/// The next DC would tell it again.
#[track_caller]
fn all_have_heard(world: &World) {
    let leader = world.leaders()[0].0;
    let state = world.hosts[leader].daemon.as_ref().expect("it leads").node.state();
    assert!(state.unheard.is_empty(), "{:?}\n{}", state.unheard, tail(world));
}

/// The next DC planned as if the promotion had been told to all: the failover after that lost what had been
/// written since.
#[test]
fn replicas_hear_of_a_promotion_though_the_dc_dies_in_the_middle_of_it() {
    let (mut world, dc) = promoting_beside_the_dc();
    world.crash(dc, 5 * SECOND);
    all_follow(world);
}

#[test]
fn replicas_hear_of_a_promotion_though_the_dc_leaves_in_the_middle_of_it() {
    let (mut world, dc) = promoting_beside_the_dc();
    world.later(0, What::Client(Step::Leave(dc)));
    all_follow(world);
}

/// The promotion has ended, and the DC dies with the notifications on their way.
#[test]
fn replicas_hear_of_a_promotion_though_the_dc_dies_after_it() {
    let (mut world, dc) = promoting_beside_the_dc();
    world.loses = Some(|letter| {
        let Message::Order(order) = letter else { return false };
        matches!(&order.task, OrderTask::Run(op) if op.key.operation == "post_notify_promote")
    });
    world.run_for(6 * SECOND);
    world.crash(dc, 5 * SECOND);
    world.loses = None;
    all_follow(world);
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

/// attacks.md B3: whoever had forgotten what it runs stopped nothing when it was alone.
#[test]
fn who_has_lost_its_memory_and_is_alone_stops_what_runs() {
    for memory in [None, Some(b"no memory".to_vec())] {
        let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
        let host = world.active("vip")[0];
        // No fencing does it for the host.
        world.hosts[host].card = Mood::Dead;
        cut_off(&mut world, host, true);
        world.crash(host, 200 * MS);
        world.hosts[host].run.memory = memory;
        until(&mut world, 20 * SECOND, "it goes on", |w| !w.active("vip").contains(&host));
        world.hosts[host].card = Mood::Good;
        cut_off(&mut world, host, false);
        world.run_for(120 * SECOND);
        peace(&world);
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

/// Seed 20002618: what had promoted it was forgotten, and it was stopped as a mere replica.
#[test]
fn who_has_lost_its_memory_and_is_alone_demotes_before_it_stops() {
    let mut world = cluster(vec![Piece::promotable("pg", Character::Stateful)], Vec::new());
    let old = world.promoted("pg")[0];
    // Nobody shoots it.
    (0..3).for_each(|each| world.hosts[each].card = Mood::Dead);
    cut_off(&mut world, old, true);
    world.crash(old, 200 * MS);
    world.hosts[old].run.memory = None;
    until(&mut world, 30 * SECOND, "it does not stop", |w| !w.active("pg").contains(&old));
    let begins = |what: &str| {
        let line = format!("{}: begins pg_{what}_0", world.name(old));
        world.story.iter().rposition(|(_, told)| *told == line)
    };
    assert!(begins("demote").is_some() && begins("demote") < begins("stop"), "{}", tail(&world));
}

/// Its log held the stop before, and no word of the start after it.
#[test]
fn who_has_lost_its_memory_and_is_alone_stops_what_no_log_knows_of() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    let host = world.active("vip")[0];
    world.kill_service(host, "vip");
    until(&mut world, 10 * SECOND, "it does not end", |w| w.active("vip").is_empty());
    until(&mut world, 10 * SECOND, "it is not started", |w| w.active("vip") == [host]);
    // No fencing does it for the host.
    world.hosts[host].card = Mood::Dead;
    cut_off(&mut world, host, true);
    world.run_for(300 * MS);
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    until(&mut world, 20 * SECOND, "it goes on", |w| !w.active("vip").contains(&host));
}

/// An address was to make room for a group that stands on it. The group stopped for that, an agent wrote something,
/// and the next plan saw no reason for the move: all began again, for ever.
#[test]
fn a_move_is_not_called_off_for_its_own_first_steps() {
    let seed = 70_000_777;
    let setup = Some(Setup::rough(seed).with_habits(seed).tangled(seed));
    let plan = rota_sim::run::Plan {
        setup,
        until: Some(40 * SECOND),
        ..rota_sim::run::Plan::rough(seed, 10)
    };
    fine(&rota_sim::run::run(&plan).world);
}

/// All had booted anew, and somebody wanted the new DC fenced. The end of its old boot ended that job as well; the
/// next DC took the wish up, a minute and a half later.
#[test]
fn a_wish_to_fence_is_not_forgotten_with_the_boot_before() {
    let seed = 85_001_900;
    let setup = Setup { hosts: 5, ..Setup::rough(seed).with_habits(seed) }.with_short_logs(seed);
    let profile =
        rota_sim::chaos::Profile { regrets: true, ..rota_sim::chaos::Profile::rough(seed) };
    let plan = rota_sim::run::Plan {
        setup: Some(setup),
        profile: Some(profile),
        until: Some(160 * SECOND),
        ..rota_sim::run::Plan::rough(seed, 10)
    };
    fine(&rota_sim::run::run(&plan).world);
}

/// One daemon died again and again, and another host stood still. When that one woke, both took the third one for
/// deaf, which was slow to trust either.
#[test]
fn who_has_outlived_the_others_is_given_the_time_to_trust_them() {
    let seed = 94_000_060;
    let setup = Setup { hosts: 3, ..Setup::rough(seed).with_habits(seed) }.tangled(seed);
    let plan = rota_sim::run::Plan {
        setup: Some(setup),
        until: Some(200 * SECOND),
        ..rota_sim::run::Plan::rough(seed, 10)
    };
    fine(&rota_sim::run::run(&plan).world);
}

/// A group restarted for the move of an address, and came up on another host. That drew the address after it, for ever.
#[test]
fn what_restarts_for_a_move_comes_up_where_it_was() {
    let seed = 95_000_472;
    let setup = Setup { hosts: 3, ..Setup::rough(seed).with_habits(seed) }.tangled(seed);
    let plan = rota_sim::run::Plan {
        setup: Some(setup.with_short_logs(seed)),
        until: Some(45 * SECOND),
        ..rota_sim::run::Plan::rough(seed, 10)
    };
    fine(&rota_sim::run::run(&plan).world);
}
