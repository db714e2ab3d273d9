//! Checks that the checkers detect each of the simulator's deliberate bugs.

use std::ops::RangeInclusive;

use rota_sim::admin::AdminAction;
use rota_sim::agent_models::AgentModel;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::chaos::FaultProfile;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::injected_bugs::InjectedBug;
use rota_sim::operator::{Action, Agent, Circumstance, OperatorBug, Scenario, Shape, Validation};
use rota_sim::resources::{Dependency, ResourceKind, ResourceSpec};
use rota_sim::run::{RunOptions, run};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

/// The violation of the first seed that has one.
#[track_caller]
fn first_violation(
    seeds: RangeInclusive<u64>,
    setup: &ClusterSetup,
    profile: &FaultProfile,
    bug: InjectedBug,
) -> String {
    for seed in seeds.clone() {
        let plan = RunOptions {
            bug: Some(bug),
            profile: Some(profile.clone()),
            setup: Some(setup.clone()),
            ..RunOptions::new(seed, 4)
        };
        let Some(violation) = run(&plan).violation else { continue };
        if violation.what.starts_with("no peace after founding") {
            // The bug has disturbed the set-up, and the run never reached its faults.
            assert_eq!(run(&RunOptions { bug: None, ..plan }).violation, None, "seed {seed}");
            continue;
        }
        println!("{bug:?} shows in seed {seed}");
        return violation.what;
    }
    panic!("nobody noticed the bug in the seeds {seeds:?}");
}

#[test]
fn recovery_without_confirmed_fencing_is_caught() {
    let profile = FaultProfile { cut: 4, pause: 4, ..FaultProfile::NO_FAULTS };
    let description = first_violation(1..=50, &ClusterSetup::SMALL, &profile, InjectedBug::NoProof);
    assert!(
        description.contains("held for off") || description.contains("is active on"),
        "{description}"
    );
}

/// An election in which n1 and n2 ask n3 for its vote in the same term, 100 ms apart.
fn contested_election(bug: Option<InjectedBug>) -> World {
    let mut world = configured_world(None, &[], &[]);
    world.run_for(10 * SECOND);
    world.bug = bug;
    for (candidate, rival, delay) in [(0, 1, 200 * MS), (1, 0, 300 * MS)] {
        world.net.message_faults_mut(candidate, rival).cut = true;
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
    assert_eq!(violation_text(&contested_election(None)), None);
    let world = contested_election(Some(InjectedBug::ForgetsVote));
    let description = violation_text(&world).expect("a checker notices the second vote");
    let expected = ["leaders in term", "differ", "Diverged"];
    assert!(expected.iter().any(|word| description.contains(word)), "{description}");
}

/// Checks that a scenario passes without the bug, and with it has a violation that contains `expected`.
#[track_caller]
fn assert_bug_detected(
    bug: InjectedBug,
    specs: &[ResourceSpec],
    dependencies: &[Dependency],
    expected: &str,
    scenario: fn(&mut World),
) {
    let mut good = configured_world(None, specs, dependencies);
    scenario(&mut good);
    assert_eq!(violation_text(&good), None, "without the bug");
    let mut bad = configured_world(Some(bug), specs, dependencies);
    scenario(&mut bad);
    let description = violation_text(&bad);
    assert!(
        description.is_some_and(|description| description.contains(expected)),
        "{bug:?}: {description:?}"
    );
}

/// Three hosts that joined long ago, and whose resources were just configured.
fn configured_world(
    bug: Option<InjectedBug>,
    specs: &[ResourceSpec],
    dependencies: &[Dependency],
) -> World {
    let mut world =
        World::new(7, ClusterSetup::from_resources(specs.to_vec(), dependencies.to_vec()));
    world.profile = FaultProfile::NO_FAULTS;
    world.bug = bug;
    world.settles = 25 * SECOND;
    world.bootstrap();
    world.run_until_true(60 * SECOND, |world| world.client.configured);
    world
}

fn violation_text(world: &World) -> Option<&str> {
    world.violation.as_ref().map(|violation| violation.what.as_str())
}

fn host_running(world: &World, resource: &str) -> usize {
    world.active_hosts(resource).first().copied().unwrap_or_default()
}

#[test]
fn a_post_notification_that_is_swallowed_is_caught() {
    let redis = [ResourceSpec::promotable("redis", AgentModel::Redis)];
    let expected = "before post_notify_start of redis";
    assert_bug_detected(InjectedBug::DropsPostNotify, &redis, &[], expected, |world| {
        world.run_for(90 * SECOND)
    });
}

#[test]
fn a_notification_that_is_queued_again_is_caught() {
    let paf = [ResourceSpec::promotable("pgsqld", AgentModel::Paf)];
    let expected = "is queued on";
    assert_bug_detected(InjectedBug::RepeatsNotify, &paf, &[], expected, |world| {
        world.run_for(30 * SECOND)
    });
}

#[test]
fn a_violated_ordering_is_caught() {
    let specs = [
        ResourceSpec::new("base", ResourceKind::Single),
        ResourceSpec::new("app", ResourceKind::Single),
    ];
    let dependency = Dependency { first: 0, then: 1, order: Some("Mandatory"), colocation: None };
    let expected = "it is ordered behind it";
    assert_bug_detected(InjectedBug::EndsEarly, &specs, &[dependency], expected, |world| {
        world.run_for(30 * SECOND)
    });
}

#[test]
fn a_group_that_does_not_wait_is_caught() {
    let expected = "it is further back in the group";
    let group = [ResourceSpec::new("g", ResourceKind::Group(3))];
    assert_bug_detected(InjectedBug::EndsEarly, &group, &[], expected, |world| {
        world.run_for(30 * SECOND)
    });
}

/// The other instances are promoted while the first promotion is running.
#[test]
fn a_promotion_that_does_not_wait_for_another_is_caught() {
    let galera = ResourceSpec {
        kind: ResourceKind::Promotable(3),
        monitor_s: Some(2),
        ordered: true,
        ..ResourceSpec::promotable("galera", AgentModel::Galera)
    };
    assert_bug_detected(
        InjectedBug::PromotesEarly,
        &[galera],
        &[],
        "come one after the other",
        |world| {
            for host in 0..3 {
                world.inject_one_shot_fault(host, "galera", "promote", AgentFault::Slow);
            }
            world.run_for(60 * SECOND);
        },
    );
}

#[test]
fn a_reboot_that_ends_with_the_host_off_is_caught() {
    let vip = [ResourceSpec::new("vip", ResourceKind::Single)];
    let expected = "was switched off to be switched on again, and is not";
    assert_bug_detected(InjectedBug::NeverSwitchesOn, &vip, &[], expected, |world| {
        world.run_for(20 * SECOND);
        let leader = world.leaders().first().map_or(0, |(host, _)| *host);
        world.request_reboot(leader, (leader + 1) % 3);
        world.run_for(120 * SECOND);
    });
}

#[test]
fn fencing_that_costs_the_quorum_is_caught() {
    let cx = [ResourceSpec::new("cx", ResourceKind::Clone)];
    let expected = "that leaves no majority";
    assert_bug_detected(InjectedBug::ShootsForEveryStop, &cx, &[], expected, |world| {
        world.run_for(20 * SECOND);
        world.break_agent_everywhere("cx", "stop", AgentFault::Fail);
        world.run_admin_action(AdminAction::Disable(0, true));
        world.run_for(60 * SECOND);
    });
}

#[test]
fn fencing_a_healthy_host_is_caught() {
    let vip = [ResourceSpec::new("vip", ResourceKind::Single)];
    let expected = "is shot, and nothing is wrong with it";
    assert_bug_detected(InjectedBug::WrongPlug, &vip, &[], expected, |world| {
        // Let the causes from the boot phase expire.
        world.run_until(180 * SECOND);
        let dies = host_running(world, "vip");
        world.power_off(dies);
        world.run_for(30 * SECOND);
    });
}

#[test]
fn a_failure_that_is_counted_where_nothing_failed_is_caught() {
    let vip =
        [ResourceSpec { monitor_s: Some(1), ..ResourceSpec::new("vip", ResourceKind::Single) }];
    let expected = "and nothing failed there";
    assert_bug_detected(InjectedBug::CountsWhatDidNotFail, &vip, &[], expected, |world| {
        world.run_for(180 * SECOND)
    });
}

#[test]
fn a_failure_that_never_expires_is_caught() {
    let db = ResourceSpec {
        failure_timeout_s: Some(7),
        ..ResourceSpec::new("db", ResourceKind::Single)
    };
    let expected = "the DC rests, and this is left to do: db_";
    assert_bug_detected(InjectedBug::ForgetsExpiry, &[db], &[], expected, |world| {
        world.run_for(30 * SECOND);
        world.break_agent_everywhere("db", "start", AgentFault::Fail);
        let host = host_running(world, "db");
        world.kill_service(host, "db");
        world.run_until_true(6 * SECOND, |world| {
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
    let specs = ["pa", "pb", "pc"].map(|id| ResourceSpec {
        monitor_s: Some(1),
        ..ResourceSpec::promotable(id, AgentModel::Stateful)
    });
    assert_bug_detected(
        InjectedBug::DoesNotConverge,
        &specs,
        &[],
        "plans since all faults have ended",
        |world| {
            world.run_for(30 * SECOND);
            world.heal();
            world.run_for(140 * SECOND);
        },
    );
}

#[test]
fn a_deleted_resource_that_keeps_running_is_caught() {
    let vip = [ResourceSpec::new("vip", ResourceKind::Single)];
    let expected = "extra is active on";
    assert_bug_detected(InjectedBug::KeepsWhatWasDeleted, &vip, &[], expected, |world| {
        world.run_for(20 * SECOND);
        world.run_admin_action(AdminAction::Add);
        world.run_for(10 * SECOND);
        assert_eq!(world.active_hosts("extra").len(), 1);
        world.run_admin_action(AdminAction::Delete);
        world.run_for(10 * SECOND + 3 * MS);
        world.check_converged(0);
    });
}

/// One replica whose notifications fail would block all promotions.
#[test]
fn waiting_forever_for_a_notification_is_caught() {
    let pg = [ResourceSpec::promotable("pg", AgentModel::Stateful)];
    assert_bug_detected(InjectedBug::WaitsForNotify, &pg, &[], "no peace", |world| {
        world.run_for(30 * SECOND);
        let faulty = (world.promoted_hosts("pg")[0] + 1) % 3;
        let broken = &mut world.hosts[faulty].run.services.broken;
        broken.insert(("pg".into(), "notify".into()), AgentFault::Fail);
        let promoted = world.promoted_hosts("pg")[0];
        world.kill_service(promoted, "pg");
        world.run_for(60 * SECOND);
        world.check_converged(0);
    });
}

/// The start is reported as done, but never runs.
#[test]
fn a_skipped_start_is_caught() {
    let db = [ResourceSpec { monitor_s: None, ..ResourceSpec::new("db", ResourceKind::Single) }];
    assert_bug_detected(
        InjectedBug::StartsNothing,
        &db,
        &[],
        "db is shown, and does not run",
        |world| {
            world.run_until(70 * SECOND);
            world.run_admin_action(AdminAction::Disable(0, true));
            world.run_for(10 * SECOND);
            world.run_admin_action(AdminAction::Disable(0, false));
            world.run_for(60 * SECOND);
        },
    );
}

/// As if `timeout=0` meant no time at all.
#[test]
fn operations_that_are_killed_at_once_are_caught() {
    let vip = [ResourceSpec::new("vip", ResourceKind::Single)];
    assert_bug_detected(InjectedBug::KillsAtOnce, &vip, &[], "no peace", |world| {
        world.run_for(30 * SECOND);
        world.check_converged(0);
    });
}

/// Fencing does not help when the stop cannot even be executed.
#[test]
fn fencing_for_an_agent_that_could_not_be_executed_is_caught() {
    let cx = [ResourceSpec::new("cx", ResourceKind::Clone)];
    assert_bug_detected(
        InjectedBug::BlamesTheService,
        &cx,
        &[],
        "is shot, and nothing is wrong with it",
        |world| {
            world.run_until(180 * SECOND);
            world.break_agent_everywhere("cx", "stop", AgentFault::Error);
            world.run_admin_action(AdminAction::Disable(0, true));
            world.run_for(60 * SECOND);
        },
    );
}

#[test]
fn a_migration_without_a_target_is_caught() {
    let vm = [ResourceSpec::new("vm", ResourceKind::Migrating)];
    assert_bug_detected(InjectedBug::HidesTheTarget, &vm, &[], "vm was down", |world| {
        world.run_for(30 * SECOND);
        let host = host_running(world, "vm");
        world.schedule(0, SimEvent::Client(ClientAction::Standby(host, true)));
        let since = world.now;
        let moved = |world: &World| !world.active_hosts("vm").contains(&host);
        assert!(world.run_until_true(20 * SECOND, moved), "it is not moved");
        world.run_for(SECOND);
        let starts = |(at, line): &(u64, String)| *at > since && line.contains("agent start vm");
        if world.story.iter().any(starts) {
            world.record_violation("vm was down while it was moved");
        }
    });
}

#[test]
fn a_degraded_service_that_counts_as_failed_is_caught() {
    let vip =
        [ResourceSpec { monitor_s: Some(1), ..ResourceSpec::new("vip", ResourceKind::Single) }];
    assert_bug_detected(
        InjectedBug::CountsDegraded,
        &vip,
        &[],
        "and nothing failed there",
        |world| {
            world.run_for(20 * SECOND);
            world.break_agent_everywhere("vip", "monitor", AgentFault::Degraded);
            world.run_for(30 * SECOND);
        },
    );
}

#[test]
fn a_node_that_cannot_rejoin_with_a_new_store_is_caught() {
    let vip = [ResourceSpec::new("vip", ResourceKind::Single)];
    assert_bug_detected(
        InjectedBug::KeepsItsNumber,
        &vip,
        &[],
        "nothing is wrong with it",
        |world| {
            world.run_for(20 * SECOND);
            let host = (world.leaders()[0].0 + 1) % 3;
            world.crash(host, 200 * MS);
            world.hosts[host].disk.log.wipe(5);
            world.run_for(60 * SECOND);
            world.check_converged(0);
        },
    );
}

#[test]
fn a_scheduler_that_blocks_the_main_loop_is_caught() {
    let vip = [ResourceSpec::new("vip", ResourceKind::Single)];
    assert_bug_detected(InjectedBug::PlansInTheLoop, &vip, &[], "no peace", |world| {
        // Each DC is declared lost during its scheduler run, and the next one starts over.
        world.run_for(100 * SECOND);
        if let Some(description) = world.convergence_problem(0) {
            world.record_violation(format!("no peace after founding: {description}"));
        }
    });
}

/// The BMC is dead, so only a new boot could confirm that the host was off.
#[test]
fn an_emptied_run_directory_that_passes_for_a_boot_is_caught() {
    let vip = [ResourceSpec::new("vip", ResourceKind::Single)];
    assert_bug_detected(InjectedBug::TakesForBoot, &vip, &[], "held for off", |world| {
        world.run_for(20 * SECOND);
        let host = host_running(world, "vip");
        world.hosts[host].bmc = BmcBehaviour::Dead;
        world.crash(host, 3 * SECOND);
        world.hosts[host].run.memory = None;
        world.run_for(20 * SECOND);
    });
}

/// As if `--wait` did not wait.
#[test]
fn a_premature_idle_answer_is_caught() {
    let vip = [ResourceSpec { timeout_s: 20, ..ResourceSpec::new("vip", ResourceKind::Single) }];
    assert_bug_detected(
        InjectedBug::SaysDoneAtOnce,
        &vip,
        &[],
        "is told that all is done",
        |world| {
            world.run_for(50 * SECOND);
            let host = host_running(world, "vip");
            for any in 0..3 {
                world.inject_one_shot_fault(any, "vip", "start", AgentFault::Slow);
            }
            world.kill_service(host, "vip");
            world.run_for(12 * SECOND);
            world.schedule(0, SimEvent::Client(ClientAction::Wait));
            world.run_for(20 * SECOND);
        },
    );
}

/// Performs an operator's action, which must be harmless without the bug and cause this violation with it.
#[track_caller]
fn assert_harm(validation: Validation, action: Action, inject: fn(&mut Scenario), expected: &str) {
    let perform = |inject: fn(&mut Scenario)| {
        let shapes = [Shape::RequiresQuorum, Shape::Primitive];
        let mut scenario =
            Scenario::new(&RunOptions::new(1, 0), Agent::new(validation, 6), &shapes);
        inject(&mut scenario);
        scenario.perform(action, 0, Circumstance::SlowAgent);
        scenario.world
    };
    crate::common::assert_no_violation(&perform(|_| {}));
    let violation = perform(inject).violation.expect("the bug was not detected");
    assert!(violation.what.contains(expected), "{}", violation.what);
}

#[test]
fn fencing_for_a_typo_is_caught() {
    let inject = |it: &mut Scenario| it.inject(OperatorBug::HidesRejection);
    assert_harm(
        Validation::Unimplemented,
        Action::CorrectedTypo,
        inject,
        "fenced without a failure",
    );
}

#[test]
fn a_stop_for_a_detectable_typo_is_caught() {
    let inject = |it: &mut Scenario| it.inject(OperatorBug::SkipsValidation);
    assert_harm(Validation::Accurate, Action::RevertedTypo, inject, "disrupted without a cause");
}

#[test]
fn a_restart_for_a_false_monitor_failure_is_caught() {
    let inject = |it: &mut Scenario| {
        it.world.bug = Some(InjectedBug::CountsWhatDidNotFail);
        it.world.run_for(300 * SECOND);
    };
    assert_harm(Validation::Accurate, Action::Refresh, inject, "disrupted without a cause");
}

#[test]
fn a_runnable_service_that_waits_for_fencing_is_caught() {
    let inject = |it: &mut Scenario| it.inject(OperatorBug::IgnoresRequires);
    assert_harm(
        Validation::Accurate,
        Action::PowerLossWithBmc,
        inject,
        "runnable but was left down",
    );
}

#[test]
fn one_service_under_two_resources_is_caught() {
    let inject = |it: &mut Scenario| it.world.bug = Some(InjectedBug::EndsEarly);
    assert_harm(Validation::Accurate, Action::HandOver, inject, "runs twice");
}

fn calm_world() -> rota_sim::world::World {
    let mut world = crate::common::settled_world(crate::common::vip_setup(5));
    world.run_for(90 * SECOND);
    world
}

#[test]
fn a_false_stall_does_not_excuse_itself() {
    for has_bug in [false, true] {
        let mut world = calm_world();
        if has_bug {
            world.inject_checker_bug(rota_sim::CheckerBug::ReportsFalseStall);
        }
        (0..5).for_each(|host| world.stall_disk(host));
        world
            .schedule(0, rota_sim::world::SimEvent::Client(rota_sim::client::ClientAction::Change));
        world.run_for(40 * SECOND);
        let violation = world.violation.map(|it| it.what);
        assert_eq!(
            violation.as_ref().map(|it| it.contains("all disks work")),
            has_bug.then_some(true),
            "{violation:?}"
        );
    }
}

#[test]
fn a_lost_uncontended_request_is_caught_although_its_requester_fails_later() {
    let mut world = calm_world();
    world.inject_checker_bug(rota_sim::CheckerBug::LosesPowerOffRequest);
    world.schedule(
        0,
        rota_sim::world::SimEvent::Client(rota_sim::client::ClientAction::SwitchOff(4)),
    );
    world.run_for(30 * SECOND);
    world.power_off(0);
    world.run_for(90 * SECOND);
    // The target's own failure gets it rebooted.
    world.power_off(4);
    world.run_for(90 * SECOND);
    let violation = world.violation.expect("the bug was not detected");
    assert!(violation.what.contains("wants it off"), "{}", violation.what);
}
