//! The storage interface of a Raft replica.

use std::fmt;

use crate::record::{Entry, HardState, Snapshot, SnapshotMeta};

/// Identifies a store. It is never 0, and is higher than that of any earlier store of the same node (the creation time
/// in milliseconds will do).
///
/// A node that lost its disk gets a new ID, so that the old store's votes and messages do not count for the new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StoreId(pub u64);

impl fmt::Display for StoreId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// The entries that a store holds. Empty when `last == first - 1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bounds {
    /// The first index held; 1 for an empty store.
    pub first: u64,
    /// The last index held.
    pub last: u64,
}

/// Why a store operation failed.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The operating system or the database under it failed. What was written since the last
    /// `sync` may or may not be there.
    #[error("disk I/O failed: {0}")]
    Disk(String),
    /// A record does not verify. The store must not be used any more.
    #[error("a Raft log record is damaged: {0}")]
    Damaged(String),
    /// The requested entry or snapshot does not exist. This is a bug in the caller; nothing was changed.
    #[error("the Raft log has no such entry: {0}")]
    Missing(u64),
}

/// Hard state, log and snapshot of one replica.
///
/// Each write is atomic and visible to readers at once. Until `sync` returns, a power cut may undo a write and all
/// later ones: **what survives is a prefix of the writes that includes all synced ones**. `store_contract::check` tests
/// an implementation against this contract.
pub trait LogStore {
    /// The store's ID.
    fn id(&self) -> StoreId;

    /// Changes the ID of an empty store. It is durable after the next sync at the latest.
    ///
    /// # Errors
    /// [`StoreError::Missing`] when the store is not empty.
    fn renumber(&mut self, id: StoreId) -> Result<(), StoreError>;

    /// The last hard state written.
    fn hard_state(&self) -> HardState;

    /// The snapshot's metadata; index 0 without a snapshot.
    fn snapshot_meta(&self) -> SnapshotMeta;

    /// The snapshot with its data.
    ///
    /// # Errors
    /// [`StoreError::Missing`] when there is none.
    fn snapshot(&self) -> Result<Snapshot, StoreError>;

    /// The first and last index of the stored entries.
    fn bounds(&self) -> Bounds;

    /// Entries `low..high`, at least one, then as many as fit into `bytes_max` of data.
    ///
    /// # Errors
    /// [`StoreError::Missing`] outside of [`LogStore::bounds`].
    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, StoreError>;

    /// The term of an entry, from `first - 1` to `last`; 0 for index 0.
    ///
    /// # Errors
    /// [`StoreError::Missing`] if `index` is outside `first - 1..=last`.
    fn term(&self, index: u64) -> Result<u64, StoreError>;

    /// Writes entries, dropping all old ones from the first new index on, and the hard state.
    /// `entries` may be empty; they are contiguous and start at `last + 1` or below.
    ///
    /// # Errors
    /// [`StoreError::Missing`] for entries that would leave a gap.
    fn append(&mut self, entries: &[Entry], hard: Option<HardState>) -> Result<(), StoreError>;

    /// Replaces the store's content with a snapshot. The log is then empty and starts after the snapshot.
    ///
    /// # Errors
    /// Fails only on a disk error.
    fn install(&mut self, snapshot: &Snapshot, hard: HardState) -> Result<(), StoreError>;

    /// Stores a snapshot taken at an entry of this log, and drops the entries below `first`, which is at most one above
    /// the snapshot's index.
    ///
    /// # Errors
    /// [`StoreError::Missing`] when the snapshot's entry or `first` is not held.
    fn compact(&mut self, snapshot: &Snapshot, first: u64) -> Result<(), StoreError>;

    /// Returns when everything written so far survives a power-cut.
    ///
    /// # Errors
    /// Fails only on a disk error. Writes since the last successful sync may then be lost.
    fn sync(&mut self) -> Result<(), StoreError>;

    /// Requests a sync. A store that writes in the background returns at once, retries until it
    /// succeeds, and reports that through [`LogStore::sync_progress`].
    ///
    /// # Errors
    /// As [`LogStore::sync`], for stores that wait.
    fn begin_sync(&mut self) -> Result<(), StoreError> {
        self.sync()
    }

    /// The progress of the background syncs.
    fn sync_progress(&self) -> SyncProgress {
        SyncProgress::default()
    }
}

impl LogStore for Box<dyn LogStore> {
    fn id(&self) -> StoreId {
        (**self).id()
    }

    fn renumber(&mut self, id: StoreId) -> Result<(), StoreError> {
        (**self).renumber(id)
    }

    fn hard_state(&self) -> HardState {
        (**self).hard_state()
    }

    fn snapshot_meta(&self) -> SnapshotMeta {
        (**self).snapshot_meta()
    }

    fn snapshot(&self) -> Result<Snapshot, StoreError> {
        (**self).snapshot()
    }

    fn bounds(&self) -> Bounds {
        (**self).bounds()
    }

    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, StoreError> {
        (**self).entries(low, high, bytes_max)
    }

    fn term(&self, index: u64) -> Result<u64, StoreError> {
        (**self).term(index)
    }

    fn append(&mut self, entries: &[Entry], hard: Option<HardState>) -> Result<(), StoreError> {
        (**self).append(entries, hard)
    }

    fn install(&mut self, snapshot: &Snapshot, hard: HardState) -> Result<(), StoreError> {
        (**self).install(snapshot, hard)
    }

    fn compact(&mut self, snapshot: &Snapshot, first: u64) -> Result<(), StoreError> {
        (**self).compact(snapshot, first)
    }

    fn sync(&mut self) -> Result<(), StoreError> {
        (**self).sync()
    }

    fn begin_sync(&mut self) -> Result<(), StoreError> {
        (**self).begin_sync()
    }

    fn sync_progress(&self) -> SyncProgress {
        (**self).sync_progress()
    }
}

/// Counts a store's background syncs, which complete in order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SyncProgress {
    /// The sequence number of the latest sync request.
    pub requested: u64,
    /// The sequence number of the latest completed sync. All writes before its request are durable.
    pub completed: u64,
}

impl SyncProgress {
    /// Whether a requested sync has not completed.
    #[must_use]
    pub const fn is_pending(self) -> bool {
        self.completed < self.requested
    }
}

/// The size limit of one [`LogStore::entries`] call. The first entry always fits.
#[derive(Debug)]
pub struct ByteBudget {
    remaining_bytes: u64,
    is_first_entry: bool,
}

impl ByteBudget {
    /// Creates a budget for `bytes_max` bytes of entry data.
    #[must_use]
    pub fn new(bytes_max: u64) -> Self {
        ByteBudget { remaining_bytes: bytes_max, is_first_entry: true }
    }

    /// Deducts the entry's size from the budget, and returns whether the entry fits.
    pub fn try_consume(&mut self, entry: &Entry) -> bool {
        let size = entry.data.len() as u64;
        let fits = self.is_first_entry || size <= self.remaining_bytes;
        self.remaining_bytes = self.remaining_bytes.saturating_sub(size);
        self.is_first_entry = false;
        fits
    }
}
