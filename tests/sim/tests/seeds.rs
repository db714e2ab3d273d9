//! Random runs. CI derives its seeds from the commit, so that every commit searches somewhere else.
//! `ROTA_SIM_SEED` repeats the runs of another commit.
//!
//! Tests whose names contain `_long_runs_` run in `./check --full seeds`, on the cluster
//! configurations of seeds that once found a fault. Their faults change with the engine, so the
//! regression tests for what they found are in `regressions`.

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
        let output = [done.stdout, done.stderr].concat();
        let output = String::from_utf8_lossy(&output);
        assert!(done.status.success(), "rota-sim --rough {arguments}:\n{output}");
    }
}

/// The seed of a source tree that is not a Git checkout.
const FALLBACK_SEED: u64 = 1;

fn git(args: &[&str]) -> Option<String> {
    let mut git = Command::new("git");
    let output = git.args(args).current_dir(env!("CARGO_MANIFEST_DIR")).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

fn seed_of_commit() -> Option<u64> {
    // An unpacked archive may lie inside an unrelated repository.
    git(&["ls-files", "--error-unmatch", "Cargo.toml"])?;
    u64::from_str_radix(git(&["rev-parse", "HEAD"])?.get(..7)?, 16).ok()
}

/// Runs five minutes of each kind of cluster, with consecutive seeds.
#[track_caller]
fn assert_derived_seeds_pass(clusters: &[&str]) {
    let first = match std::env::var("ROTA_SIM_SEED") {
        Ok(text) => text.parse().expect("ROTA_SIM_SEED is a number"),
        Err(_) => seed_of_commit().unwrap_or(FALLBACK_SEED),
    };
    println!("ROTA_SIM_SEED={first}");
    for (seed, options) in (first..).zip(clusters) {
        assert_program_succeeds(&[&format!("{options} --minutes 5 --seed {seed}")]);
    }
}

#[test]
fn slow_seeds_of_the_commit_pass_on_pairs() {
    assert_derived_seeds_pass(&[
        "--hosts 2",
        "--hosts 2 --disks",
        "--hosts 2 --tie-breaker",
        "--hosts 2 --tie-breaker --watchdog 10",
        "--hosts 2 --advice",
        "--hosts 2 --advice --unfenced",
        "--hosts 2 --advice --tie-breaker",
        "--hosts 2 --advice --tie-breaker --watchdog 10",
    ]);
}

#[test]
fn slow_seeds_of_the_commit_pass_on_three_hosts() {
    assert_derived_seeds_pass(&[
        "--hosts 3 --disks",
        "--hosts 3 --disks --short-logs --watchdog 10",
        "--hosts 3 --meddling",
        "--hosts 3 --moving --hasty",
        "--hosts 3 --moving --migrates-apart",
        "--hosts 3 --segregated",
        "--hosts 3 --tangled --short-logs",
        "--hosts 3 --walls --regrets",
        "--hosts 3 --watchdog 10",
        "--hosts 3 --witness",
        "--hosts 3 --witness --tangled",
    ]);
}

#[test]
fn slow_seeds_of_the_commit_pass_on_larger_clusters() {
    assert_derived_seeds_pass(&[
        "--hosts 4",
        "--hosts 5 --last-man-standing",
        "--hosts 5 --short-logs --regrets",
        "--hosts 7",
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
