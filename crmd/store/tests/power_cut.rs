//! The power-cut test: what is left of a store when the power goes at any moment.
//!
//! A child does a fixed workload under strace and says after each sync which step is safe
//! (`ack n`). From the trace we know every write, rename and sync of the store, and which of them
//! the kernel had promised to have on disk at each moment. Then, for each moment, the files are
//! rebuilt with the promised writes and some of the others: none, all, each alone lost, each alone
//! kept, every subset when there are few, random subsets otherwise, and writes torn at the edges of
//! sectors and pages. The store is opened on each result and must hold a state that is not older
//! than the last one that was acknowledged.

mod cases;
mod disk;
mod trace;
mod workload;

use std::path::Path;
use std::process::Command;

use rota_raft::{LogStore, StoreId};
use rota_store::{Error, OpenOutcome, open};
use rota_test_programs::skip;

use crate::disk_faults::open_in_background;
use cases::CrashReport;
use disk::{Op, OpKind};
use workload::Workload;

const CHILD_ENV: &str = "ROTA_POWER_CUT_CHILD";
const WORKLOAD_ENV: &str = "ROTA_POWER_CUT_WORK";

/// Not a test by itself: the child that the others run under strace.
#[test]
fn child() {
    let Some(root) = std::env::var_os(CHILD_ENV) else { return };
    let dir = Path::new(&root).join("raft");
    let acks = Path::new(&root).with_extension("acks");
    let work = std::env::var(WORKLOAD_ENV).unwrap();
    let [steps, scale] = work.split(' ').collect::<Vec<_>>()[..] else { panic!("{work}") };
    let work = Workload { steps: steps.parse().unwrap(), scale: scale.parse().unwrap() };
    workload::run(work, || open_in_background(&dir, StoreId(1)).unwrap(), &acks);
}

/// What the store did; `None` when strace cannot be used here.
fn trace_workload(work: Workload) -> Option<Vec<Op>> {
    if !Command::new("strace").arg("true").output().is_ok_and(|run| run.status.success()) {
        skip::missing("strace is not installed or may not trace");
        return None;
    }
    let temp_dir = tempfile::tempdir().unwrap();
    let root = temp_dir.path().join("disk");
    std::fs::create_dir(&root).unwrap();
    let log = temp_dir.path().join("trace");
    let status = Command::new("strace")
        .args(["-f", "-y", "-xx", "-s", "4000000", "-e", trace::SYSCALLS, "-o"])
        .arg(&log)
        .arg(std::env::current_exe().unwrap())
        .args(["--exact", "power_cut::child", "--test-threads=1"])
        .env(CHILD_ENV, &root)
        .env(WORKLOAD_ENV, format!("{} {}", work.steps, work.scale))
        .stdout(std::process::Stdio::null())
        .status();
    assert!(status.unwrap().success(), "the traced workload failed");
    Some(trace::read(&log, &root))
}

fn simulate_power_cuts<S: LogStore>(
    work: Workload,
    ops: &[Op],
    open: impl Fn(&Path) -> Result<OpenOutcome<S>, Error>,
) -> CrashReport {
    let report = cases::run_all(work, ops, open);
    eprintln!("{report}");
    report
}

/// `ROTA_POWER_CUT_SCALE=20` makes it a run of minutes, with megabytes of snapshots.
#[test]
fn redb_survives_every_power_cut() {
    let scale = std::env::var("ROTA_POWER_CUT_SCALE").map_or(1, |text| text.parse().unwrap());
    let work = Workload { steps: 40, scale };
    let Some(ops) = trace_workload(work) else { return };
    let report =
        simulate_power_cuts(work, &ops, |dir| open(dir, StoreId(9), Some(&[7; 32].into())));
    assert!(report.cases > 1_000, "too few cases: {report}");
    assert!(report.silent_losses.is_empty(), "acknowledged state was lost: {report}");
    assert!(report.detected_damage.is_empty(), "a power-cut costs the node its vote: {report}");
}

/// Checks the test itself: it must fail when the syncs are removed from the trace.
#[test]
fn the_power_cut_test_detects_a_store_that_does_not_sync() {
    let work = Workload { steps: 6, scale: 1 };
    let Some(mut ops) = trace_workload(work) else { return };
    ops.retain(|op| !matches!(op.kind, OpKind::Sync(_)));
    let report =
        simulate_power_cuts(work, &ops, |dir| open(dir, StoreId(9), Some(&[7; 32].into())));
    assert!(!report.silent_losses.is_empty(), "not caught: {report}");
}
