//! Chooses the losses to simulate at each moment, and evaluates the results.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use rota_raft::store_contract::{StoreModel, read_model};
use rota_raft::{LogStore, StoreId};
use rota_store::{Error, OpenOutcome};

use super::disk::{Change, Disk, Op, OpKind};
use super::workload::{self, Workload};

/// Up to this many changes at risk, all subsets are tried.
const EXHAUSTIVE_MAX: usize = 5;
/// Random subsets and torn writes per moment beyond that.
const SAMPLES: u64 = 8;
/// Moments with so many changes at risk get their single losses sampled, too.
const SINGLES_MAX: usize = 24;

/// The results of all cases.
#[derive(Default)]
pub struct CrashReport {
    pub cases: usize,
    pub crash_points: usize,
    /// Cases in which acknowledged state was gone and the store did not notice.
    pub silent_losses: Vec<String>,
    /// Cases in which the store noticed that it is damaged, with the reason.
    pub detected_damage: Vec<String>,
    pub syncs: usize,
}

impl fmt::Display for CrashReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CrashReport { cases, crash_points, silent_losses, detected_damage, syncs } = self;
        write!(f, "{cases} cases at {crash_points} moments, {syncs} syncs; ")?;
        write!(f, "{} lost silently, {} damaged", silent_losses.len(), detected_damage.len())?;
        for text in silent_losses.iter().take(5) {
            write!(f, "\n  LOST {text}")?;
        }
        let mut kinds: BTreeMap<&str, usize> = BTreeMap::new();
        for text in detected_damage {
            let why = text.split(" || ").next().unwrap_or(text);
            *kinds.entry(why).or_default() += 1;
        }
        for (why, count) in kinds {
            write!(f, "\n  DAMAGED {count} x {why}")?;
        }
        for text in detected_damage.iter().take(3) {
            write!(f, "\n  e.g. {text}")?;
        }
        Ok(())
    }
}

/// What the power-cut does to one change that was at risk.
#[derive(Clone, Copy, Debug, PartialEq)]
enum WriteOutcome {
    Kept,
    Lost,
    /// Only these units of a write reach the disk: bit n of the mask is unit n modulo 64.
    Torn {
        unit: usize,
        mask: u64,
    },
}

pub fn run_all<S: LogStore>(
    load: Workload,
    ops: &[Op],
    open: impl Fn(&Path) -> Result<OpenOutcome<S>, Error>,
) -> CrashReport {
    let mut run = CrashSimulation {
        models: workload::expected_states(load),
        open,
        tested_states: BTreeSet::new(),
        rng_state: 0,
        report: CrashReport::default(),
        // Prefer tmpfs, because thousands of files are created and deleted.
        temp_dir: match Path::new("/dev/shm").is_dir() {
            true => tempfile::tempdir_in("/dev/shm").unwrap(),
            false => tempfile::tempdir().unwrap(),
        },
    };
    let mut durable = Disk::default();
    let mut unsynced: Vec<&Op> = Vec::new();
    let mut acked = None;
    for op in ops {
        match &op.kind {
            OpKind::Change(_) => unsynced.push(op),
            OpKind::Sync(node) => {
                run.report.syncs += 1;
                // Order among the safe ones matters only within one file, and is kept.
                let is_safe = |change: &Op| match &change.kind {
                    OpKind::Change(one) => {
                        one.sync_target() == *node && change.end_line < op.start_line
                    }
                    OpKind::Sync(_) | OpKind::Ack(_) => false,
                };
                unsynced
                    .iter()
                    .filter(|change| is_safe(change))
                    .for_each(|change| apply(&mut durable, change));
                unsynced.retain(|change| !is_safe(change));
            }
            OpKind::Ack(step) => acked = Some(*step),
        }
        run.check_crash_point(op, &durable, &unsynced, acked);
    }
    run.report
}

fn apply(disk: &mut Disk, op: &Op) {
    if let OpKind::Change(change) = &op.kind {
        disk.apply(change);
    }
}

struct CrashSimulation<F> {
    models: Vec<StoreModel>,
    open: F,
    tested_states: BTreeSet<((u32, u32), Option<u64>)>,
    rng_state: u64,
    report: CrashReport,
    temp_dir: tempfile::TempDir,
}

impl<F> CrashSimulation<F> {
    fn next_random(&mut self) -> u64 {
        self.rng_state = self.rng_state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.rng_state;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    fn outcome_combinations(&mut self, count: usize) -> Vec<Vec<WriteOutcome>> {
        use WriteOutcome::{Kept, Lost, Torn};
        if count == 0 {
            return vec![Vec::new()];
        }
        let mut all = vec![vec![Kept; count], vec![Lost; count]];
        if count <= EXHAUSTIVE_MAX {
            let bit = |set: usize, at: usize| if set >> at & 1 == 1 { Kept } else { Lost };
            all.extend((0..1 << count).map(|set| (0..count).map(|at| bit(set, at)).collect()));
        }
        let singles: Vec<usize> = match count <= SINGLES_MAX {
            true => (0..count).collect(),
            false => (0..SINGLES_MAX).map(|_| self.next_random() as usize % count).collect(),
        };
        for at in singles {
            for (one, others) in [(Lost, Kept), (Kept, Lost)] {
                let mut outcomes = vec![others; count];
                outcomes[at] = one;
                all.push(outcomes);
            }
        }
        // The simplest crash: the latest change is torn, and all earlier ones survive.
        for (unit, mask) in [(512, 1), (512, !1), (4096, 1), (4096, !1)] {
            let mut outcomes = vec![Kept; count];
            outcomes[count - 1] = Torn { unit, mask };
            all.push(outcomes);
        }
        for _ in 0..SAMPLES {
            let outcomes = (0..count).map(|_| match self.next_random() % 8 {
                0..=2 => Kept,
                3..=5 => Lost,
                6 => Torn { unit: 512, mask: self.next_random() },
                _ => Torn { unit: 4096, mask: self.next_random() },
            });
            all.push(outcomes.collect());
        }
        all
    }
}

impl<S: LogStore, F: Fn(&Path) -> Result<OpenOutcome<S>, Error>> CrashSimulation<F> {
    fn check_crash_point(&mut self, op: &Op, durable: &Disk, unsynced: &[&Op], acked: Option<u64>) {
        self.report.crash_points += 1;
        for outcomes in self.outcome_combinations(unsynced.len()) {
            let mut disk = durable.clone();
            for (change, write_outcome) in unsynced.iter().zip(&outcomes) {
                apply_with_outcome(&mut disk, change, *write_outcome);
            }
            if self.tested_states.insert((disk.fingerprint(), acked)) {
                self.run_case(&disk, acked, || describe_case(op, unsynced, &outcomes));
            }
        }
    }

    fn run_case(&mut self, disk: &Disk, acked: Option<u64>, description: impl Fn() -> String) {
        self.report.cases += 1;
        let root = self.temp_dir.path().join(self.report.cases.to_string());
        disk.materialize(&root);
        let outcome =
            catch_unwind(AssertUnwindSafe(|| self.check_recovery(&root.join("raft"), acked)));
        match outcome {
            Ok(RecoveryOutcome::Good) => {}
            Ok(RecoveryOutcome::Damaged(why)) => {
                self.report.detected_damage.push(format!("{why} || {}", description()))
            }
            Ok(RecoveryOutcome::Lost(why)) => {
                self.report.silent_losses.push(format!("{why}: {}", description()))
            }
            Err(_) => {
                self.report.silent_losses.push(format!("it panicked when read: {}", description()))
            }
        }
        std::fs::remove_dir_all(&root).unwrap();
    }

    fn check_recovery(&self, dir: &Path, acked: Option<u64>) -> RecoveryOutcome {
        let mut store = match (self.open)(dir) {
            Ok(OpenOutcome::Ready(store)) => store,
            Ok(OpenOutcome::Fresh(_)) if acked.is_none() => return RecoveryOutcome::Good,
            Ok(OpenOutcome::Fresh(_)) => {
                return RecoveryOutcome::Lost("the store is gone".to_owned());
            }
            Ok(OpenOutcome::Damaged { why, .. }) => return RecoveryOutcome::Damaged(why),
            Err(error) => return RecoveryOutcome::Damaged(format!("did not open: {error}")),
        };
        if store.id() != StoreId(1) {
            return RecoveryOutcome::Lost("another store".to_owned());
        }
        let seen = match read_model(&store) {
            Ok(seen) => seen,
            Err(error) => return RecoveryOutcome::Damaged(format!("opened, but: {error}")),
        };
        let oldest = acked.unwrap_or(0);
        let at = self.models.iter().rposition(|model| *model == seen);
        match at {
            None => RecoveryOutcome::Lost("a state that never was".to_owned()),
            Some(at) if (at as u64) < oldest => {
                RecoveryOutcome::Lost(format!("acknowledged {oldest}, found {at}"))
            }
            Some(_) => check_writable(&mut store),
        }
    }
}

/// A store that opened must also work.
fn check_writable(store: &mut impl LogStore) -> RecoveryOutcome {
    let hard = rota_raft::record::HardState { term: 99, vote: 3, commit: 0 };
    match store.append(&[], Some(hard)).and_then(|()| store.sync()) {
        Ok(()) => RecoveryOutcome::Good,
        Err(error) => RecoveryOutcome::Damaged(format!("opened, but cannot write: {error}")),
    }
}

enum RecoveryOutcome {
    Good,
    Damaged(String),
    Lost(String),
}

fn apply_with_outcome(disk: &mut Disk, op: &Op, write_outcome: WriteOutcome) {
    let OpKind::Change(change) = &op.kind else { return };
    match (write_outcome, change) {
        (WriteOutcome::Kept, change) => disk.apply(change),
        (WriteOutcome::Torn { unit, mask }, Change::Write { node, offset, data }) => {
            let mut start = 0;
            while start < data.len() {
                let at = *offset as usize + start;
                let end = (start + unit - at % unit).min(data.len());
                if mask >> (at / unit % 64) & 1 == 1 {
                    let part = data[start..end].to_vec();
                    disk.apply(&Change::Write { node: *node, offset: at as u64, data: part });
                }
                start = end;
            }
        }
        (WriteOutcome::Lost | WriteOutcome::Torn { .. }, _) => {}
    }
}

fn describe_case(op: &Op, unsynced: &[&Op], outcomes: &[WriteOutcome]) -> String {
    let short = |op: &Op| match &op.kind {
        OpKind::Change(Change::Write { node, offset, data }) => {
            format!("write(file {node}, {} bytes at {offset})", data.len())
        }
        OpKind::Change(change) => format!("{change:?}"),
        OpKind::Sync(node) => format!("sync({node})"),
        OpKind::Ack(step) => format!("ack {step}"),
    };
    let parts: Vec<String> = unsynced
        .iter()
        .zip(outcomes)
        .map(|(op, write_outcome)| format!("{} {write_outcome:?}", short(op)))
        .collect();
    format!("line {}, after {}; {}", op.end_line + 1, short(op), parts.join("; "))
}
