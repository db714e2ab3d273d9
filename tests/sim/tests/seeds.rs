//! Random runs on the cluster configurations of seeds that once found a fault.
//!
//! A seed fixes the configuration, but the faults of its run change with the engine. The
//! regression tests for what these seeds found are in `regressions`. Tests whose names contain
//! `_long_runs_` run in `./check --full seeds`.

use std::process::Command;

use rota_sim::run::{RunOptions, run};
use rota_sim::setup::ClusterSetup;

#[track_caller]
fn assert_no_violation(plan: &RunOptions) {
    let outcome = run(plan);
    assert!(outcome.violation.is_none(), "seed {}:\n{}", plan.seed, outcome.log_tail(120));
}

/// Runs `rota-sim --rough` with each list of arguments.
#[track_caller]
fn assert_program_succeeds(calls: &[&str]) {
    for arguments in calls {
        let mut sim = Command::new(env!("CARGO_BIN_EXE_rota-sim"));
        let done = sim.arg("--rough").args(arguments.split(' ')).output().unwrap();
        assert!(done.status.success(), "{arguments}:\n{}", String::from_utf8_lossy(&done.stdout));
    }
}

#[test]
fn slow_the_advice_of_a_pair_is_safe_to_follow() {
    assert_program_succeeds(&[
        "--hosts 2 --advice --seed 1060",
        "--hosts 2 --advice --unfenced --seed 1007 --until 140",
        "--hosts 2 --advice --unfenced --seed 1038 --until 360",
        "--hosts 2 --advice --unfenced --seed 1051 --until 150",
        "--hosts 2 --advice --unfenced --seed 3037",
        "--hosts 2 --advice --tie-breaker --seed 1001 --until 60",
        "--hosts 2 --advice --tie-breaker --seed 1019 --until 100",
        "--hosts 2 --advice --tie-breaker --watchdog 10 --seed 1064",
    ]);
}

#[test]
fn regression_seeds_pass_short_runs_with_options() {
    assert_program_succeeds(&[
        "--tangled --seed 70000777 --until 40",
        "--hosts 5 --short-logs --regrets --seed 85001900 --until 160",
        "--hosts 3 --tangled --seed 94000060 --until 200",
        "--hosts 3 --tangled --short-logs --seed 95000472 --until 45",
        "--hosts 3 --witness --seed 96002263 --until 230",
        "--hosts 3 --tangled --short-logs --seed 97000327 --until 160",
        "--hosts 3 --walls --seed 99003475 --until 120",
        "--hosts 7 --seed 100001984 --until 60",
        "--hosts 2 --seed 100003000 --until 130",
        "--hosts 3 --tangled --seed 100004686 --until 60",
        "--hosts 3 --witness --seed 102002336 --until 150",
        "--hosts 5 --seed 140005421 --until 205",
        "--hosts 3 --segregated --seed 160004666 --until 70",
        "--hosts 3 --short-logs --segregated --seed 171000148 --until 170",
        "--hosts 3 --witness --seed 107002255 --until 200",
        "--hosts 3 --moving --migrates-apart --seed 107000720 --until 90",
        "--hosts 3 --seed 109002081 --until 110",
        "--hosts 5 --seed 109003989 --until 215",
        "--hosts 3 --moving --hasty --seed 240000008 --until 90",
        "--hosts 3 --witness --tangled --seed 230001873 --until 240",
        "--hosts 3 --watchdog 10 --seed 140005239 --until 160",
        "--hosts 3 --tangled --seed 150001061 --until 140",
        "--hosts 3 --meddling --seed 170000056 --until 130",
        "--hosts 5 --seed 180000323 --until 80",
        "--hosts 4 --last-man-standing --minutes 5 --seed 7829000 --until 160",
        "--hosts 2 --tie-breaker --watchdog 10 --minutes 5 --seed 8704222 --until 120",
        "--hosts 3 --walls --regrets --seed 270208932 --until 380",
        "--hosts 3 --moving --minutes 5 --seed 930015 --until 125",
    ]);
}

#[test]
fn fixed_seeds_pass_runs_with_disk_faults() {
    assert_program_succeeds(&[
        "--disks --hosts 3 --seeds 3 --minutes 5",
        "--disks --hosts 3 --short-logs --watchdog 10 --seed 4 --minutes 5",
        "--disks --hosts 2 --seed 5 --minutes 5",
    ]);
}

#[test]
fn fixed_seeds_pass_runs_with_moving_votes_and_tie_breakers() {
    assert_program_succeeds(&[
        "--hosts 2 --tie-breaker --seeds 3 --minutes 5",
        "--hosts 2 --tie-breaker --watchdog 10 --from 4 --seeds 3 --minutes 5",
        "--hosts 4 --seeds 2 --minutes 5",
        "--hosts 5 --last-man-standing --seeds 2 --minutes 5",
    ]);
}

#[test]
fn regression_seeds_pass_long_runs_with_options() {
    assert_program_succeeds(&[
        "--hosts 3 --tangled --short-logs --seed 98000221 --until 260",
        "--hosts 3 --witness --seed 102003770 --until 450",
        "--hosts 2 --minutes 5 --seed 7821021 --until 75",
        "--hosts 3 --witness --seed 105000663 --until 380",
        "--hosts 3 --witness --tangled --seed 140001733 --until 490",
        "--hosts 3 --tangled --seed 105000611 --until 460",
        "--hosts 3 --moving --migrates-apart --seed 107000220 --until 380",
        "--hosts 3 --witness --seed 109001045",
        "--hosts 3 --witness --seed 109001420 --until 320",
        "--hosts 3 --moving --migrates-apart --seed 109002824 --until 400",
        "--hosts 5 --seed 109004573 --until 285",
        "--hosts 3 --witness --seed 110003666 --until 410",
        "--hosts 3 --tangled --seed 110004863 --until 270",
        "--hosts 3 --moving --hasty --seed 240000000 --until 280",
        "--hosts 3 --moving --hasty --seed 140006071 --until 290",
        "--hosts 3 --moving --seed 230004381 --until 330",
        "--hosts 3 --witness --seed 230001657 --until 340",
        "--hosts 3 --moving --seed 140004124 --until 420",
        "--hosts 3 --tangled --seed 140003553 --until 320",
        "--hosts 3 --moving --seed 180001497 --until 420",
        "--hosts 3 --moving --migrates-apart --seed 190000107 --until 370",
        "--hosts 3 --moving --migrates-apart --seed 1270114200",
        "--hosts 3 --short-logs --seed 1270112720 --until 330",
        "--hosts 3 --witness --tangled --seed 1270109707 --until 360",
    ]);
}

#[test]
fn regression_seeds_pass_long_runs_with_plain_resources() {
    let five_minutes = [3, 5, 90, 110, 141, 202, 215].map(|seed| (seed, 5));
    let ten_minutes = [5017, 20352, 20495, 20605, 20677, 30234].map(|seed| (seed, 10));
    for (seed, minutes) in five_minutes.into_iter().chain(ten_minutes) {
        assert_no_violation(&RunOptions {
            setup: Some(ClusterSetup::basic_from_seed(seed)),
            ..RunOptions::new(seed, minutes)
        });
    }
}

#[test]
fn regression_seeds_pass_long_runs_with_promotion_and_migration() {
    for seed in [40112, 40334, 40410, 40572, 40584, 60490, 70556, 80996, 400_094] {
        assert_no_violation(&RunOptions::new(seed, 10));
    }
}

#[test]
fn regression_seeds_pass_long_runs_with_misbehaving_agents() {
    for seed in
        [700_017, 700_083, 1_080_045, 1_120_360, 12_000_092, 12_000_206, 13_002_652, 15_002_762]
    {
        assert_no_violation(&RunOptions::extended(seed, 10));
    }
    assert_no_violation(&RunOptions::extended(1_010_287, 5));
    assert_no_violation(&RunOptions::extended(1_060_108, 8));

    let mut three_hosts = RunOptions::extended(1_240_007, 10);
    three_hosts.setup.as_mut().unwrap().hosts = 3;
    assert_no_violation(&three_hosts);

    let mut clock_jumps = RunOptions::extended(1_160_123, 4);
    clock_jumps.setup.as_mut().unwrap().forgets_failures = true;
    clock_jumps.profile.as_mut().unwrap().walls = 3;
    assert_no_violation(&clock_jumps);
}
