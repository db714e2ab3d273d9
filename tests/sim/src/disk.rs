//! A host's disk with its page cache, behind the daemon's own [`WriteBuffer`].

use std::cell::RefCell;
use std::rc::Rc;

use prost::Message as _;
use rota_engine::state::ClusterState;
use rota_raft::record::{Entry, HardState, Snapshot, SnapshotBody, SnapshotMeta};
use rota_raft::{
    Bounds, LogStore, MemStore, StoreError, StoreId, SyncProgress, WriteBuffer, WriteJob,
};

use crate::clock::{MS, Time};

/// What the operating system says of a full disk.
pub const NO_SPACE_MESSAGE: &str = "no space left on device";

/// A disk whose syncs take longer counts as faulty.
const SLOW_SYNC_THRESHOLD: Time = 300 * MS;

/// The daemon's pause after a failed write.
const RETRY_AFTER: Time = 500 * MS;

/// The log's store on a host's disk. Clones are the same disk.
#[derive(Clone, Debug)]
pub struct SimDisk(Rc<RefCell<DiskState>>);

#[derive(Clone, Debug)]
struct DiskState {
    node_id: u64,
    /// The daemon's memory.
    buffer: WriteBuffer,
    /// Its unsynced steps are in the page cache.
    file: MemStore,
    integrity: Integrity,
    /// The job that is being synced, and since when.
    job: Option<(WriteJob, Time)>,
    now: Time,
    retry_at: Time,
    full: bool,
    syncs_fail: bool,
    sync_latency: Time,
    /// Writes and syncs until the host loses power.
    calls_until_power_cut: u64,
    votes_given: u64,
}

/// How the device's copy of the file relates to the page cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Integrity {
    Intact,
    /// A sync has failed. Its pages stay readable, and no later sync writes them.
    PagesDropped,
    /// A later commit refers to those pages, so the file is unreadable after a boot.
    Corrupt,
}

impl DiskState {
    fn reload(&mut self) {
        self.buffer = WriteBuffer::load(&self.file).expect("reading memory cannot fail");
        (self.job, self.retry_at) = (None, 0);
    }

    fn count_call(&mut self) -> Result<(), StoreError> {
        let left = self.calls_until_power_cut.checked_sub(1);
        self.calls_until_power_cut =
            left.ok_or_else(|| StoreError::Disk("simulated crash".to_owned()))?;
        Ok(())
    }

    /// Does the work of the writing thread that is due.
    fn run_due_writes(&mut self) -> Result<(), StoreError> {
        while self.now >= self.retry_at {
            if let Some((job, _)) =
                self.job.take_if(|(_, since)| self.now - *since >= self.sync_latency)
            {
                self.finish_write(&job)?;
            } else if self.job.is_none()
                && let Some(job) = self.buffer.next_job()
            {
                self.begin_write(job)?;
            } else {
                break;
            }
        }
        Ok(())
    }

    fn begin_write(&mut self, job: WriteJob) -> Result<(), StoreError> {
        self.count_call()?;
        if self.full {
            self.fail_write();
            return Ok(());
        }
        if job.new_store().is_none() {
            job.write_to(&mut self.file)?;
        }
        self.job = Some((job, self.now));
        Ok(())
    }

    fn finish_write(&mut self, job: &WriteJob) -> Result<(), StoreError> {
        self.count_call()?;
        if self.syncs_fail {
            if job.new_store().is_none() && self.integrity == Integrity::Intact {
                self.integrity = Integrity::PagesDropped;
            }
            self.fail_write();
            return Ok(());
        }
        if let Some(id) = job.new_store() {
            (self.file, self.integrity) = (MemStore::new(id), Integrity::Intact);
            job.write_to(&mut self.file)?;
        } else if self.integrity == Integrity::PagesDropped {
            self.integrity = Integrity::Corrupt;
        }
        self.buffer.complete(job);
        self.file.sync()
    }

    fn fail_write(&mut self) {
        self.buffer.require_rewrite();
        self.retry_at = self.now + RETRY_AFTER;
    }
}

impl SimDisk {
    /// An empty disk of the node of this number.
    pub fn new(node_id: u64, id: u64) -> Self {
        let file = MemStore::new(StoreId(id));
        Self(Rc::new(RefCell::new(DiskState {
            node_id,
            buffer: WriteBuffer::load(&file).expect("reading memory cannot fail"),
            file,
            integrity: Integrity::Intact,
            job: None,
            now: 0,
            retry_at: 0,
            full: false,
            syncs_fail: false,
            sync_latency: 0,
            calls_until_power_cut: u64::MAX,
            votes_given: 0,
        })))
    }

    /// Reads the file through the page cache, as a starting daemon does.
    pub(crate) fn reopen(&self) {
        self.0.borrow_mut().reload();
    }

    /// Completes the writes that are due. An error stands for a power cut during a write.
    pub(crate) fn advance(&self, now: Time) -> Result<(), StoreError> {
        let mut inner = self.0.borrow_mut();
        inner.now = now;
        inner.run_due_writes()
    }

    /// When the running sync will complete.
    pub(crate) fn busy_until(&self) -> Option<Time> {
        let inner = self.0.borrow();
        inner.job.as_ref().and_then(|(_, since)| since.checked_add(inner.sync_latency))
    }

    /// Whether the next boot would find the file damaged.
    pub(crate) fn is_corrupt(&self) -> bool {
        self.0.borrow().integrity == Integrity::Corrupt
    }

    /// The steps that a power cut could undo now.
    pub fn unsynced_steps(&self) -> usize {
        self.0.borrow().file.unsynced_count()
    }

    /// Cuts the power, which tears the running write: only its first `keep` steps survive.
    pub fn power_cut(&self, keep: usize) {
        let mut inner = self.0.borrow_mut();
        inner.file.power_cut(keep);
        (inner.integrity, inner.calls_until_power_cut) = (Integrity::Intact, u64::MAX);
        inner.reload();
    }

    /// The host loses power after this many more writes and syncs.
    pub fn fail_after(&self, calls: u64) {
        self.0.borrow_mut().calls_until_power_cut = calls;
    }

    /// Replaces the store with an empty one.
    pub fn wipe(&self, id: u64) {
        self.0.borrow_mut().file = MemStore::new(StoreId(id));
        self.power_cut(0);
    }

    /// An independent copy, as a backup would hold it.
    pub fn backup(&self) -> Self {
        Self(Rc::new(RefCell::new(self.0.borrow().clone())))
    }

    /// Sets whether writes fail for lack of space, the log's reserve included.
    pub fn set_full(&self, full: bool) {
        self.0.borrow_mut().full = full;
    }

    /// Sets whether syncs fail and leave their pages readable in the cache.
    pub(crate) fn fail_syncs(&self, fail: bool) {
        self.0.borrow_mut().syncs_fail = fail;
    }

    /// Sets how long each sync takes, the running one included.
    pub fn set_sync_latency(&self, latency: Time) {
        self.0.borrow_mut().sync_latency = latency;
    }

    /// How long a sync takes.
    pub fn sync_latency(&self) -> Time {
        self.0.borrow().sync_latency
    }

    /// Whether the disk is full, failing or slow.
    pub fn is_faulty(&self) -> bool {
        let inner = self.0.borrow();
        inner.full || inner.syncs_fail || inner.sync_latency > SLOW_SYNC_THRESHOLD
    }

    /// How often a vote for another node was written.
    pub fn votes_given(&self) -> u64 {
        self.0.borrow().votes_given
    }

    /// Makes the snapshot one of the last feature level that needs an import. That level has the same fields.
    ///
    /// # Panics
    /// If the snapshot is not at the lowest supported level.
    pub fn lower_snapshot_level(&self) {
        let mut inner = self.0.borrow_mut();
        let mut snapshot = inner.file.snapshot().expect("reading memory cannot fail");
        let mut body = SnapshotBody::decode(&snapshot.data[..]).expect("the snapshot is intact");
        let mut state = ClusterState::decode(&body.payload).expect("the snapshot has a state");
        assert_eq!(state.feature_level, rota_engine::level::FLOOR);
        state.feature_level -= 1;
        body.payload = state.encode().expect("a state has bytes");
        body.crc = crc32fast::hash(&body.payload);
        snapshot.data = body.encode_to_vec();
        let first = inner.file.bounds().first;
        let written = inner.file.compact(&snapshot, first).and_then(|()| inner.file.sync());
        written.expect("writing memory cannot fail");
        inner.reload();
    }

    /// A deliberate bug: the disk forgets its vote.
    pub fn forget_vote(&self) {
        let mut inner = self.0.borrow_mut();
        let hard = HardState { vote: 0, ..inner.file.hard_state() };
        // The memory store fails only on injected faults.
        let _ = inner.file.append(&[], Some(hard)).and_then(|()| inner.file.sync());
        inner.reload();
    }
}

impl LogStore for SimDisk {
    fn id(&self) -> StoreId {
        self.0.borrow().buffer.id()
    }

    fn renumber(&mut self, id: StoreId) -> Result<(), StoreError> {
        self.0.borrow_mut().buffer.renumber(id)
    }

    fn hard_state(&self) -> HardState {
        self.0.borrow().buffer.hard_state()
    }

    fn snapshot_meta(&self) -> SnapshotMeta {
        self.0.borrow().buffer.snapshot_meta()
    }

    fn snapshot(&self) -> Result<Snapshot, StoreError> {
        self.0.borrow().buffer.snapshot()
    }

    fn bounds(&self) -> Bounds {
        self.0.borrow().buffer.bounds()
    }

    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, StoreError> {
        self.0.borrow().buffer.entries(low, high, bytes_max)
    }

    fn term(&self, index: u64) -> Result<u64, StoreError> {
        self.0.borrow().buffer.term(index)
    }

    fn append(&mut self, entries: &[Entry], hard: Option<HardState>) -> Result<(), StoreError> {
        let mut inner = self.0.borrow_mut();
        let before = inner.buffer.hard_state();
        if let Some(hard) = hard
            && hard.vote != 0
            && hard.vote != inner.node_id
            && (hard.vote, hard.term) != (before.vote, before.term)
        {
            inner.votes_given += 1;
        }
        inner.buffer.append(entries, hard)
    }

    fn install(&mut self, snapshot: &Snapshot, hard: HardState) -> Result<(), StoreError> {
        let mut inner = self.0.borrow_mut();
        inner.buffer.install(snapshot, hard)
    }

    fn compact(&mut self, snapshot: &Snapshot, first: u64) -> Result<(), StoreError> {
        let mut inner = self.0.borrow_mut();
        inner.buffer.compact(snapshot, first)
    }

    fn sync(&mut self) -> Result<(), StoreError> {
        let latency = std::mem::take(&mut self.0.borrow_mut().sync_latency);
        self.0.borrow_mut().retry_at = 0;
        let started = self.begin_sync();
        self.set_sync_latency(latency);
        started?;
        match self.sync_progress().is_pending() {
            true => Err(StoreError::Disk(NO_SPACE_MESSAGE.to_owned())),
            false => Ok(()),
        }
    }

    fn begin_sync(&mut self) -> Result<(), StoreError> {
        let mut inner = self.0.borrow_mut();
        inner.buffer.begin_sync()?;
        inner.run_due_writes()
    }

    fn sync_progress(&self) -> SyncProgress {
        self.0.borrow().buffer.sync_progress()
    }
}
