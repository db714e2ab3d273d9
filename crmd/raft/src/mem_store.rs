//! An in-memory Raft store that can simulate power loss.

use crate::log_image::{LogImage, WriteOp};
use crate::record::{Entry, HardState, Snapshot, SnapshotMeta};
use crate::{Bounds, LogStore, StoreError, StoreId};

/// An in-memory store for tests and the simulator. It tracks which writes were synced, and can discard the rest.
#[derive(Clone, Debug)]
pub struct MemStore {
    current: LogImage,
    synced: LogImage,
    unsynced: Vec<WriteOp>,
    calls_until_failure: Option<u64>,
}

impl MemStore {
    /// An empty store.
    #[must_use]
    pub fn new(id: StoreId) -> Self {
        MemStore {
            current: LogImage::empty(id),
            synced: LogImage::empty(id),
            unsynced: Vec::new(),
            calls_until_failure: None,
        }
    }

    /// The number of unsynced writes, which a power cut could lose.
    #[must_use]
    pub fn unsynced_count(&self) -> usize {
        self.unsynced.len()
    }

    /// Simulates a power cut, which only the first `keep` unsynced steps survive.
    pub fn power_cut(&mut self, keep: usize) {
        let ops = std::mem::take(&mut self.unsynced);
        for op in ops.into_iter().take(keep) {
            self.synced.apply(op);
        }
        self.current = self.synced.clone();
        self.calls_until_failure = None;
    }

    /// Lets `calls` further writes and syncs succeed and the following ones fail, so that a crash
    /// can be put between any two of them. A power-cut removes the limit.
    pub fn fail_after(&mut self, calls: u64) {
        self.calls_until_failure = Some(calls);
    }

    fn consume_call_budget(&mut self) -> Result<(), StoreError> {
        match &mut self.calls_until_failure {
            None => Ok(()),
            Some(0) => Err(StoreError::Disk("simulated crash".to_owned())),
            Some(left) => {
                *left -= 1;
                Ok(())
            }
        }
    }

    fn write(&mut self, op: WriteOp) -> Result<(), StoreError> {
        self.current.check(&op)?;
        self.consume_call_budget()?;
        self.current.apply(op.clone());
        self.unsynced.push(op);
        Ok(())
    }
}

impl LogStore for MemStore {
    fn id(&self) -> StoreId {
        self.current.id
    }

    fn renumber(&mut self, id: StoreId) -> Result<(), StoreError> {
        self.current.check(&WriteOp::SetStoreId(id))?;
        self.consume_call_budget()?;
        (self.current.id, self.synced.id) = (id, id);
        Ok(())
    }

    fn hard_state(&self) -> HardState {
        self.current.hard_state
    }

    fn snapshot_meta(&self) -> SnapshotMeta {
        self.current.snapshot_meta()
    }

    fn snapshot(&self) -> Result<Snapshot, StoreError> {
        self.current.snapshot()
    }

    fn bounds(&self) -> Bounds {
        self.current.bounds()
    }

    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, StoreError> {
        self.current.entries(low, high, bytes_max)
    }

    fn term(&self, index: u64) -> Result<u64, StoreError> {
        self.current.term(index)
    }

    fn append(&mut self, entries: &[Entry], hard: Option<HardState>) -> Result<(), StoreError> {
        self.write(WriteOp::append(entries, hard))
    }

    fn install(&mut self, snapshot: &Snapshot, hard: HardState) -> Result<(), StoreError> {
        self.write(WriteOp::Install(snapshot.clone(), hard))
    }

    fn compact(&mut self, snapshot: &Snapshot, first: u64) -> Result<(), StoreError> {
        self.write(WriteOp::Compact(snapshot.clone(), first))
    }

    fn sync(&mut self) -> Result<(), StoreError> {
        self.consume_call_budget()?;
        for op in std::mem::take(&mut self.unsynced) {
            self.synced.apply(op);
        }
        Ok(())
    }
}
