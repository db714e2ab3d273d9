//! Checks that the checkers detect each of the simulator's deliberate bugs.

use std::ops::RangeInclusive;

use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::bugs::Bug;
use rota_sim::chaos::Profile;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND};
use rota_sim::fence::Mood;
use rota_sim::pieces::{Kind, Piece, Tie};
use rota_sim::run::{Plan, run};
use rota_sim::script::Character;
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};

/// The violation of the first seed that has one.
#[track_caller]
fn found(seeds: RangeInclusive<u64>, setup: &Setup, profile: &Profile, bug: Bug) -> String {
    for seed in seeds.clone() {
        let plan = Plan {
            // With the instance table, no action is sent as a message.
            level: if bug == Bug::ObeysOldOrders {
                crate::common::LEGACY
            } else {
                rota_node::level::LEVEL
            },
            bug: Some(bug),
            profile: Some(profile.clone()),
            setup: Some(setup.clone()),
            ..Plan::of(seed, 4)
        };
        let Some(violation) = run(&plan).violation else { continue };
        if violation.what.starts_with("no peace after founding") {
            // The bug has disturbed the set-up, and the run never reached its faults.
            assert_eq!(run(&Plan { bug: None, ..plan }).violation, None, "seed {seed}");
            continue;
        }
        println!("{bug:?} shows in seed {seed}");
        return violation.what;
    }
    panic!("nobody noticed the bug in the seeds {seeds:?}");
}

#[test]
fn recovery_without_proof_is_caught() {
    let profile = Profile { cut: 4, pause: 4, ..Profile::CALM };
    let what = found(1..=50, &Setup::SMALL, &profile, Bug::NoProof);
    assert!(what.contains("held for off") || what.contains("is active on"), "{what}");
}

/// An election in which n1 and n2 ask n3 for its vote in the same term, 100 ms apart.
fn contested_election(bug: Option<Bug>) -> World {
    let mut world = stands(None, &[], &[]);
    world.run_for(10 * SECOND);
    world.bug = bug;
    for (candidate, rival, delay) in [(0, 1, 200 * MS), (1, 0, 300 * MS)] {
        world.net.post(candidate, rival).cut = true;
        let path = world.net.path(0, 2, candidate);
        (path.delay_min, path.delay_max) = (delay, delay);
    }
    (0..3).for_each(|host| world.crash(host, 10 * MS));
    world.run_for(100 * MS);
    // The pre-votes of both queue up, and are granted together.
    world.hang(2, 3 * SECOND);
    world.run_for(5 * SECOND);
    world
}

#[test]
fn a_vote_forgotten_at_a_restart_is_caught() {
    assert_eq!(found_in(&contested_election(None)), None);
    let world = contested_election(Some(Bug::ForgetsVote));
    let what = found_in(&world).expect("a checker notices the second vote");
    let words = ["leaders in term", "differ", "Diverged"];
    assert!(words.iter().any(|word| what.contains(word)), "{what}");
}

#[test]
fn executing_a_request_of_an_old_dc_is_caught() {
    let profile = Profile { weather: 6, pause: 2, crash: 2, admin: 6, agents: 2, ..Profile::CALM };
    let what = found(1..=100, &Setup::SMALL, &profile, Bug::ObeysOldOrders);
    assert!(what.contains("is active on") || what.contains("behind"), "{what}");
}

/// Checks that a scenario passes without the bug, and with it has a violation that contains `words`.
#[track_caller]
fn caught(bug: Bug, pieces: &[Piece], ties: &[Tie], words: &str, story: fn(&mut World)) {
    let mut good = stands(None, pieces, ties);
    story(&mut good);
    assert_eq!(found_in(&good), None, "without the bug");
    let mut bad = stands(Some(bug), pieces, ties);
    story(&mut bad);
    let what = found_in(&bad);
    assert!(what.is_some_and(|what| what.contains(words)), "{bug:?}: {what:?}");
}

/// Three hosts that joined long ago, and whose resources were just configured.
fn stands(bug: Option<Bug>, pieces: &[Piece], ties: &[Tie]) -> World {
    let mut world = World::new(7, Setup::of_pieces(pieces.to_vec(), ties.to_vec()));
    world.profile = Profile::CALM;
    world.bug = bug;
    world.settles = 25 * SECOND;
    world.found();
    world.run_till(60 * SECOND, |world| world.client.configured);
    world
}

fn found_in(world: &World) -> Option<&str> {
    world.violation.as_ref().map(|violation| violation.what.as_str())
}

fn on_the_host_of(world: &World, resource: &str) -> usize {
    world.active(resource).first().copied().unwrap_or_default()
}

#[test]
fn a_post_notification_that_is_swallowed_is_caught() {
    let redis = [Piece::promotable("redis", Character::Redis)];
    let words = "before post_notify_start of redis";
    caught(Bug::DropsPostNotify, &redis, &[], words, |world| world.run_for(90 * SECOND));
}

#[test]
fn a_notification_that_is_queued_again_is_caught() {
    let paf = [Piece::promotable("pgsqld", Character::Paf)];
    let words = "is queued on";
    caught(Bug::RepeatsNotify, &paf, &[], words, |world| world.run_for(30 * SECOND));
}

#[test]
fn a_violated_ordering_is_caught() {
    let pieces = [Piece::plain("base", Kind::Single), Piece::plain("app", Kind::Single)];
    let tie = Tie { first: 0, then: 1, order: Some("Mandatory"), colocation: None };
    let words = "it is ordered behind it";
    caught(Bug::EndsEarly, &pieces, &[tie], words, |world| world.run_for(30 * SECOND));
}

#[test]
fn a_group_that_does_not_wait_is_caught() {
    let words = "it is further back in the group";
    let group = [Piece::plain("g", Kind::Group(3))];
    caught(Bug::EndsEarly, &group, &[], words, |world| world.run_for(30 * SECOND));
}

/// The other instances are promoted while the first promotion is running.
#[test]
fn a_promotion_that_does_not_wait_for_another_is_caught() {
    let galera = Piece {
        kind: Kind::Promotable(3),
        monitor_s: Some(2),
        ordered: true,
        ..Piece::promotable("galera", Character::Galera)
    };
    caught(Bug::PromotesEarly, &[galera], &[], "come one after the other", |world| {
        for host in 0..3 {
            world.trick(host, "galera", "promote", Trick::Slow);
        }
        world.run_for(60 * SECOND);
    });
}

#[test]
fn a_reboot_that_ends_with_the_host_off_is_caught() {
    let vip = [Piece::plain("vip", Kind::Single)];
    let words = "was switched off to be switched on again, and is not";
    caught(Bug::NeverSwitchesOn, &vip, &[], words, |world| {
        world.run_for(20 * SECOND);
        let leader = world.leaders().first().map_or(0, |(host, _)| *host);
        world.client_asks_to_reboot(leader, (leader + 1) % 3);
        world.run_for(120 * SECOND);
    });
}

#[test]
fn fencing_that_costs_the_quorum_is_caught() {
    let cx = [Piece::plain("cx", Kind::Clone)];
    let words = "that leaves no majority";
    caught(Bug::ShootsForEveryStop, &cx, &[], words, |world| {
        world.run_for(20 * SECOND);
        world.break_package("cx", "stop", Trick::Fail);
        world.administer(Deed::Disable(0, true));
        world.run_for(60 * SECOND);
    });
}

#[test]
fn fencing_a_healthy_host_is_caught() {
    let vip = [Piece::plain("vip", Kind::Single)];
    let words = "is shot, and nothing is wrong with it";
    caught(Bug::WrongPlug, &vip, &[], words, |world| {
        // Let the causes from the boot phase expire.
        world.run_until(180 * SECOND);
        let dies = on_the_host_of(world, "vip");
        world.power_off(dies);
        world.run_for(30 * SECOND);
    });
}

#[test]
fn a_failure_that_is_counted_where_nothing_failed_is_caught() {
    let vip = [Piece { monitor_s: Some(1), ..Piece::plain("vip", Kind::Single) }];
    let words = "and nothing failed there";
    caught(Bug::CountsWhatDidNotFail, &vip, &[], words, |world| world.run_for(180 * SECOND));
}

#[test]
fn a_failure_that_never_expires_is_caught() {
    let db = Piece { failure_timeout_s: Some(7), ..Piece::plain("db", Kind::Single) };
    let words = "the DC rests, and this is left to do: db_";
    caught(Bug::ForgetsExpiry, &[db], &[], words, |world| {
        world.run_for(30 * SECOND);
        world.break_package("db", "start", Trick::Fail);
        let host = on_the_host_of(world, "db");
        world.kill_service(host, "db");
        world.run_till(6 * SECOND, |world| {
            world.story.iter().filter(|(_, line)| line.contains("FAILS db_start_0")).count() >= 3
        });
        for host in &mut world.hosts {
            host.run.services.broken.clear();
        }
        world.run_for(60 * SECOND);
    });
}

/// Each attribute write causes a transition.
#[test]
fn a_transition_loop_is_caught() {
    let pieces = ["pa", "pb", "pc"]
        .map(|id| Piece { monitor_s: Some(1), ..Piece::promotable(id, Character::Stateful) });
    caught(Bug::Restless, &pieces, &[], "plans since all faults have ended", |world| {
        world.run_for(30 * SECOND);
        world.heal();
        world.run_for(140 * SECOND);
    });
}

#[test]
fn a_deleted_resource_that_keeps_running_is_caught() {
    let vip = [Piece::plain("vip", Kind::Single)];
    let words = "extra is active on";
    caught(Bug::KeepsWhatWasDeleted, &vip, &[], words, |world| {
        world.run_for(20 * SECOND);
        world.administer(Deed::Add);
        world.run_for(10 * SECOND);
        assert_eq!(world.active("extra").len(), 1);
        world.administer(Deed::Delete);
        world.run_for(10 * SECOND + 3 * MS);
        world.check_peace(0);
    });
}

/// One replica whose notifications fail would block all promotions.
#[test]
fn waiting_forever_for_a_notification_is_caught() {
    let pg = [Piece::promotable("pg", Character::Stateful)];
    caught(Bug::WaitsForNotify, &pg, &[], "no peace", |world| {
        world.run_for(30 * SECOND);
        let sick = (world.promoted("pg")[0] + 1) % 3;
        let broken = &mut world.hosts[sick].run.services.broken;
        broken.insert(("pg".into(), "notify".into()), Trick::Fail);
        let promoted = world.promoted("pg")[0];
        world.kill_service(promoted, "pg");
        world.run_for(60 * SECOND);
        world.check_peace(0);
    });
}

/// The start is reported as done, but never runs.
#[test]
fn a_skipped_start_is_caught() {
    let db = [Piece { monitor_s: None, ..Piece::plain("db", Kind::Single) }];
    caught(Bug::StartsNothing, &db, &[], "db is shown, and does not run", |world| {
        world.run_until(70 * SECOND);
        world.administer(Deed::Disable(0, true));
        world.run_for(10 * SECOND);
        world.administer(Deed::Disable(0, false));
        world.run_for(60 * SECOND);
    });
}

/// As if `timeout=0` meant no time at all.
#[test]
fn operations_that_are_killed_at_once_are_caught() {
    let vip = [Piece::plain("vip", Kind::Single)];
    caught(Bug::KillsAtOnce, &vip, &[], "no peace", |world| {
        world.run_for(30 * SECOND);
        world.check_peace(0);
    });
}

/// Fencing does not help when the stop cannot even be executed.
#[test]
fn fencing_for_an_agent_that_could_not_be_executed_is_caught() {
    let cx = [Piece::plain("cx", Kind::Clone)];
    caught(Bug::BlamesTheService, &cx, &[], "is shot, and nothing is wrong with it", |world| {
        world.run_until(180 * SECOND);
        world.break_package("cx", "stop", Trick::Error);
        world.administer(Deed::Disable(0, true));
        world.run_for(60 * SECOND);
    });
}

#[test]
fn a_migration_without_a_target_is_caught() {
    let vm = [Piece::plain("vm", Kind::Migrating)];
    caught(Bug::HidesTheTarget, &vm, &[], "vm was down", |world| {
        world.run_for(30 * SECOND);
        let host = on_the_host_of(world, "vm");
        world.later(0, What::Client(Step::Standby(host, true)));
        let since = world.now;
        let moved = |world: &World| !world.active("vm").contains(&host);
        assert!(world.run_till(20 * SECOND, moved), "it is not moved");
        world.run_for(SECOND);
        let starts = |(at, line): &(u64, String)| *at > since && line.contains("agent start vm");
        if world.story.iter().any(starts) {
            world.violated("vm was down while it was moved");
        }
    });
}

#[test]
fn a_degraded_service_that_counts_as_failed_is_caught() {
    let vip = [Piece { monitor_s: Some(1), ..Piece::plain("vip", Kind::Single) }];
    caught(Bug::CountsDegraded, &vip, &[], "and nothing failed there", |world| {
        world.run_for(20 * SECOND);
        world.break_package("vip", "monitor", Trick::Degraded);
        world.run_for(30 * SECOND);
    });
}

#[test]
fn a_node_that_cannot_rejoin_with_a_new_store_is_caught() {
    let vip = [Piece::plain("vip", Kind::Single)];
    caught(Bug::KeepsItsNumber, &vip, &[], "nothing is wrong with it", |world| {
        world.run_for(20 * SECOND);
        let host = (world.leaders()[0].0 + 1) % 3;
        world.crash(host, 200 * MS);
        world.hosts[host].disk.log.lose(5);
        world.run_for(60 * SECOND);
        world.check_peace(0);
    });
}

#[test]
fn a_scheduler_that_blocks_the_main_loop_is_caught() {
    let vip = [Piece::plain("vip", Kind::Single)];
    caught(Bug::PlansInTheLoop, &vip, &[], "no peace", |world| {
        // Each DC is declared lost during its scheduler run, and the next one starts over.
        world.run_for(100 * SECOND);
        if let Some(what) = world.unrest(0) {
            world.violated(format!("no peace after founding: {what}"));
        }
    });
}

/// The BMC is dead, so only a new boot could confirm that the host was off.
#[test]
fn an_emptied_run_directory_that_passes_for_a_boot_is_caught() {
    let vip = [Piece::plain("vip", Kind::Single)];
    caught(Bug::TakesForBoot, &vip, &[], "held for off", |world| {
        world.run_for(20 * SECOND);
        let host = on_the_host_of(world, "vip");
        world.hosts[host].card = Mood::Dead;
        world.crash(host, 3 * SECOND);
        world.hosts[host].run.memory = None;
        world.run_for(20 * SECOND);
    });
}

/// As if `--wait` did not wait.
#[test]
fn a_premature_idle_answer_is_caught() {
    let vip = [Piece { timeout_s: 20, ..Piece::plain("vip", Kind::Single) }];
    caught(Bug::SaysDoneAtOnce, &vip, &[], "is told that all is done", |world| {
        world.run_for(50 * SECOND);
        let host = on_the_host_of(world, "vip");
        for any in 0..3 {
            world.trick(any, "vip", "start", Trick::Slow);
        }
        world.kill_service(host, "vip");
        world.run_for(12 * SECOND);
        world.later(0, What::Client(Step::Wait));
        world.run_for(20 * SECOND);
    });
}
