//! A bounded check of liveness over whole nodes: after every short sequence of stops, power cuts, lost logs and
//! replacements, connected nodes converge, unaided or after the `rota quorum unblock` that their status names.

use rota_sim::chaos::FaultEvent;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::world::{SimEvent, World};

use crate::common::{log_tail, settled_world, unblock, vip_setup};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Stop,
    PowerCut,
    LoseLog,
    Replace,
}

fn take_step(world: &mut World, (step, host): (Step, usize)) {
    match step {
        Step::PowerCut | Step::LoseLog => world.power_off(host),
        Step::Stop | Step::Replace => {
            world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
            world.run_until_true(10 * SECOND, |w| w.hosts[host].daemon.is_none());
        }
    }
    match step {
        Step::LoseLog => world.hosts[host].disk.log.wipe(9_000_000),
        Step::Replace => world.schedule(0, SimEvent::Client(ClientAction::Remove(host))),
        Step::Stop | Step::PowerCut => {}
    }
}

fn check(hosts: usize, has_tie_breaker: bool, steps: &[(Step, usize)], pause_ms: u64) {
    let mut world = settled_world(vip_setup(hosts));
    if has_tie_breaker {
        world.add_tie_breaker();
    }
    for step in steps {
        take_step(&mut world, *step);
        world.run_for(pause_ms * MS);
    }
    let is_converged = (0..12).any(|round| {
        for host in 0..hosts {
            for event in
                [FaultEvent::Return(host), FaultEvent::PowerOn(host), FaultEvent::Member(host)]
            {
                world.schedule(0, SimEvent::Undo(event));
            }
        }
        world.run_for(15 * SECOND);
        // Only a lost log leaves connected nodes unable to tell what was committed.
        if round >= 2 && steps.iter().any(|it| it.0 == Step::LoseLog) {
            (0..hosts).any(|host| world.hosts[host].daemon.is_some() && unblock(&mut world, host));
        }
        round > 0 && world.convergence_problem(0).is_none()
    });
    let problem =
        world.violation.as_ref().map(|it| it.what.clone()).or(world.convergence_problem(0));
    assert!(
        is_converged && problem.is_none(),
        "{steps:?}, {pause_ms} ms: {problem:?}\n{}",
        log_tail(&world)
    );
}

/// `ROTA_MODEL_FAULTS` is the length of the sequences.
fn check_all(hosts: usize, has_tie_breaker: bool) {
    let length: u32 = std::env::var("ROTA_MODEL_FAULTS").map_or(2, |it| it.parse().unwrap());
    let kinds = [Step::Stop, Step::PowerCut, Step::LoseLog, Step::Replace];
    let kinds = &kinds[..if has_tie_breaker { 3 } else { 4 }];
    let all: Vec<(Step, usize)> =
        kinds.iter().flat_map(|kind| (0..hosts).map(move |host| (*kind, host))).collect();
    let mut checked = 0;
    for number in 0..all.len().pow(length) {
        let steps: Vec<_> =
            (0..length).map(|at| all[number / all.len().pow(at) % all.len()]).collect();
        let count = |kind| steps.iter().filter(|it| it.0 == kind).count();
        // A log that is lost last may be the only one with some commits, which no protocol survives.
        let may_lose_commits =
            steps.iter().skip(1).any(|it| it.0 == Step::LoseLog) && (hosts == 2 || length > 2);
        if count(Step::LoseLog) <= 1 && count(Step::Replace) <= 1 && !may_lose_commits {
            check(hosts, has_tie_breaker, &steps, [1, 450, 8_000][checked % 3]);
            checked += 1;
        }
    }
    assert!(checked > all.len());
    println!("{hosts} hosts: {checked} sequences");
}

#[test]
fn slow_a_pair_always_converges() {
    check_all(2, false);
}

#[test]
fn slow_a_pair_with_a_tie_breaker_always_converges() {
    check_all(2, true);
}

#[test]
fn slow_three_nodes_always_converge() {
    check_all(3, false);
}
