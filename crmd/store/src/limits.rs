//! Every bound of this crate, with its reason.

pub use crate::compat::{ARCHIVE_EVENT_BYTES_MAX, ARCHIVE_EVENTS_MAX};

/// Memory for the database's cache. The log is written far more than read, and the whole daemon
/// has 40 MB.
pub const CACHE_BYTES: usize = 4 << 20;

/// A file that is larger is made as small as its content when the store is opened.
pub const SHRINK_OVER_BYTES: u64 = 32 << 20;

/// Snapshots are stored in pieces of this size: no value needs a large contiguous run of pages, and
/// a damaged one names its place.
pub const PIECE_BYTES: usize = 64 << 10;

/// How many damaged stores are kept beside the living one before we refuse to set another aside:
/// something is wrong with that disk, and it must not be filled either.
pub const DAMAGED_MAX: u32 = 100;

/// Memory for the archive's cache; it is read only when somebody asks.
pub const ARCHIVE_CACHE_BYTES: u64 = 512 << 10;
