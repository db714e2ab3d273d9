//! A Raft log that is served from memory while its owner writes it to disk in the background.
//!
//! After a failed `fsync`, Linux marks the unwritten pages as clean and keeps them readable. Reads
//! and later syncs of that file succeed, although the disk lacks the data. A file is therefore
//! extended only if this process created it and no write to it has failed. In every other case,
//! including the start of the process, the whole log is written to a new file first.

use crate::log_image::{LogImage, WriteOp};
use crate::record::{Entry, HardState, Snapshot, SnapshotMeta};
use crate::{Bounds, LogStore, StoreError, StoreId, SyncProgress};

/// The size limit of unwritten data. Above it the file is rewritten, which bounds memory use in a disk stall.
const BACKLOG_BYTES_MAX: usize = 32 << 20;

/// The in-memory Raft log, with the writes that have not reached the disk yet.
#[derive(Clone, Debug)]
pub struct WriteBuffer {
    image: LogImage,
    backlog: Backlog,
    progress: SyncProgress,
}

#[derive(Clone, Debug)]
enum Backlog {
    /// Write operations that have not been applied to the log file yet.
    Incremental { steps: Vec<WriteOp>, bytes: usize },
    /// The file must be replaced.
    FullRewrite,
}

/// Data to write and sync. One job runs at a time.
#[derive(Clone, Debug)]
pub struct WriteJob {
    new_store: Option<StoreId>,
    steps: Vec<WriteOp>,
    sync_number: u64,
}

impl WriteJob {
    /// If set, write the job to a new, empty store with this ID. Once that is synced, it must
    /// replace the current store atomically.
    pub const fn new_store(&self) -> Option<StoreId> {
        self.new_store
    }

    /// Writes the data, without syncing it.
    ///
    /// # Errors
    /// Returns the store's error if a write fails.
    pub fn write_to(&self, store: &mut impl LogStore) -> Result<(), StoreError> {
        self.steps.iter().try_for_each(|step| step.write_to(store))
    }
}

impl WriteBuffer {
    /// Copies a store into memory. Its content may come from the page cache, so it does not count
    /// as durable until the first job has succeeded.
    ///
    /// # Errors
    /// Returns the store's error if a read fails.
    pub fn load(store: &impl LogStore) -> Result<Self, StoreError> {
        let progress = SyncProgress { requested: 1, completed: 0 };
        Ok(Self { image: LogImage::read(store)?, backlog: Backlog::FullRewrite, progress })
    }

    /// Takes all writes that await a sync as one job. Report the result with [`Self::complete`] or
    /// [`Self::require_rewrite`] before taking the next job.
    pub fn next_job(&mut self) -> Option<WriteJob> {
        if !self.progress.is_pending() {
            return None;
        }
        let empty = Backlog::Incremental { steps: Vec::new(), bytes: 0 };
        let (new_store, steps) = match std::mem::replace(&mut self.backlog, empty) {
            Backlog::Incremental { steps, .. } => (None, steps),
            Backlog::FullRewrite => (Some(self.image.id), self.image.to_write_ops()),
        };
        Some(WriteJob { new_store, steps, sync_number: self.progress.requested })
    }

    /// Records that a job is durable.
    pub const fn complete(&mut self, job: &WriteJob) {
        self.progress.completed = job.sync_number;
    }

    /// Records that a job failed or the file is damaged. The next job replaces the file.
    pub fn require_rewrite(&mut self) {
        self.backlog = Backlog::FullRewrite;
        self.progress.requested += 1;
    }

    fn write(&mut self, step: WriteOp) -> Result<(), StoreError> {
        self.image.check(&step)?;
        match &mut self.backlog {
            Backlog::Incremental { steps, bytes } if *bytes < BACKLOG_BYTES_MAX => {
                *bytes += step.size_bytes();
                steps.push(step.clone());
            }
            backlog => *backlog = Backlog::FullRewrite,
        }
        self.image.apply(step);
        Ok(())
    }
}

impl LogStore for WriteBuffer {
    fn id(&self) -> StoreId {
        self.image.id
    }

    fn renumber(&mut self, id: StoreId) -> Result<(), StoreError> {
        self.write(WriteOp::SetStoreId(id))
    }

    fn hard_state(&self) -> HardState {
        self.image.hard_state
    }

    fn snapshot_meta(&self) -> SnapshotMeta {
        self.image.snapshot_meta()
    }

    fn snapshot(&self) -> Result<Snapshot, StoreError> {
        self.image.snapshot()
    }

    fn bounds(&self) -> Bounds {
        self.image.bounds()
    }

    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, StoreError> {
        self.image.entries(low, high, bytes_max)
    }

    fn term(&self, index: u64) -> Result<u64, StoreError> {
        self.image.term(index)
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

    /// Always fails: only the owner that runs the jobs can wait for them.
    fn sync(&mut self) -> Result<(), StoreError> {
        Err(StoreError::Disk("a write buffer cannot wait for the disk".to_owned()))
    }

    fn begin_sync(&mut self) -> Result<(), StoreError> {
        self.progress.requested += 1;
        Ok(())
    }

    fn sync_progress(&self) -> SyncProgress {
        self.progress
    }
}
