//! Every bound of this crate, with its reason.

pub use crate::compat::limits_aliases::*;
pub use crate::compat::{ARCHIVE_EVENT_BYTES_MAX, ARCHIVE_EVENTS_MAX};

/// Memory for the database's cache. The log is written far more than read, and the whole daemon
/// has 40 MB.
pub const CACHE_BYTES: usize = 4 << 20;

/// A larger file is compacted when the store is opened.
pub const SHRINK_OVER_BYTES: u64 = 32 << 20;

/// Snapshots are stored in chunks of this size, so that no value needs many contiguous pages and damage can be located.
pub const CHUNK_BYTES: usize = 64 << 10;

/// How many damaged stores are kept before no more are set aside. The disk is then faulty, and must not be filled.
pub const DAMAGED_STORES_MAX: u32 = 100;

/// The archive's cache size. It is read only on request.
pub const ARCHIVE_CACHE_BYTES: u64 = 512 << 10;
