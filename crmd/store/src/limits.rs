//! The store's size limits, each with its rationale.

/// The database's cache size. It is small because the log is rarely read and the daemon's budget is 40 MB.
pub const CACHE_BYTES: usize = 4 << 20;

/// The file size above which the database is compacted when the store is opened.
pub const SHRINK_OVER_BYTES: u64 = 32 << 20;

/// Snapshots are stored in chunks of this size, so that no value needs many contiguous pages and damage can be located.
pub const CHUNK_BYTES: usize = 64 << 10;

/// The maximum number of damaged stores kept for inspection, so that a faulty disk does not fill up.
pub const DAMAGED_STORES_MAX: u32 = 100;

/// The cache size of the event archive, which is read only on request.
pub const ARCHIVE_CACHE_BYTES: u64 = 512 << 10;
