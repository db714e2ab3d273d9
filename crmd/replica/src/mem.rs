//! A store in memory whose power can be cut.

use crate::image::{Image, Step};
use crate::record::{Entry, HardState, Snapshot, SnapshotMeta};
use crate::{Bounds, LogStore, StoreError, StoreId};

/// A store in memory, for tests and the simulator. Knows which steps were synced, and can forget
/// the others.
#[derive(Clone, Debug)]
pub struct MemStore {
    live: Image,
    synced: Image,
    unsynced: Vec<Step>,
    budget: Option<u64>,
}

impl MemStore {
    /// An empty store.
    #[must_use]
    pub fn new(id: StoreId) -> Self {
        MemStore {
            live: Image::empty(id),
            synced: Image::empty(id),
            unsynced: Vec::new(),
            budget: None,
        }
    }

    /// How many steps a power-cut could undo now.
    #[must_use]
    pub fn unsynced(&self) -> usize {
        self.unsynced.len()
    }

    /// Simulates a power cut, which only the first `keep` unsynced steps survive.
    pub fn power_cut(&mut self, keep: usize) {
        let steps = std::mem::take(&mut self.unsynced);
        for step in steps.into_iter().take(keep) {
            self.synced.apply(step);
        }
        self.live = self.synced.clone();
        self.budget = None;
    }

    /// Lets `calls` further writes and syncs succeed and the following ones fail, so that a crash
    /// can be put between any two of them. A power-cut removes the limit.
    pub fn fail_after(&mut self, calls: u64) {
        self.budget = Some(calls);
    }

    fn spend(&mut self) -> Result<(), StoreError> {
        match &mut self.budget {
            None => Ok(()),
            Some(0) => Err(StoreError::Disk("simulated crash".to_owned())),
            Some(left) => {
                *left -= 1;
                Ok(())
            }
        }
    }

    fn write(&mut self, step: Step) -> Result<(), StoreError> {
        self.live.check(&step)?;
        self.spend()?;
        self.live.apply(step.clone());
        self.unsynced.push(step);
        Ok(())
    }
}

impl LogStore for MemStore {
    fn id(&self) -> StoreId {
        self.live.id
    }

    fn renumber(&mut self, id: StoreId) -> Result<(), StoreError> {
        self.live.check(&Step::Renumber(id))?;
        self.spend()?;
        (self.live.id, self.synced.id) = (id, id);
        Ok(())
    }

    fn hard_state(&self) -> HardState {
        self.live.hard
    }

    fn snapshot_meta(&self) -> SnapshotMeta {
        self.live.snapshot_meta()
    }

    fn snapshot(&self) -> Result<Snapshot, StoreError> {
        self.live.snapshot()
    }

    fn bounds(&self) -> Bounds {
        self.live.bounds()
    }

    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, StoreError> {
        self.live.entries(low, high, bytes_max)
    }

    fn term(&self, index: u64) -> Result<u64, StoreError> {
        self.live.term(index)
    }

    fn append(&mut self, entries: &[Entry], hard: Option<HardState>) -> Result<(), StoreError> {
        self.write(Step::Append(entries.to_vec(), hard))
    }

    fn install(&mut self, snapshot: &Snapshot, hard: HardState) -> Result<(), StoreError> {
        self.write(Step::Install(snapshot.clone(), hard))
    }

    fn compact(&mut self, snapshot: &Snapshot, first: u64) -> Result<(), StoreError> {
        self.write(Step::Compact(snapshot.clone(), first))
    }

    fn sync(&mut self) -> Result<(), StoreError> {
        self.spend()?;
        for step in std::mem::take(&mut self.unsynced) {
            self.synced.apply(step);
        }
        Ok(())
    }
}
