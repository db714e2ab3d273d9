//! The raft log on disk.
//!
//! The daemon opens a [`LoadedLog`] and starts it as a [`BackgroundLog`], which survives failed and
//! stalled writes. `docs/contributing/decisions/0002-storage.md` explains the design and the choice of database.

mod allocator;
mod archive;
mod background;
mod encryption;
mod error;
mod file;
mod kv;
pub mod limits;
mod log;
mod open;
mod record_format;
mod redb_kv;
mod salvage;
mod writer;

pub use allocator::SparseAllocator;
pub use archive::Archive;
pub use background::{BackgroundLog, DiskEvent, LoadedLog, Scrubber};
pub use encryption::Key;
pub use error::Error;
pub use log::KvLog;
pub use open::{OpenOutcome, next_backup_path, open, open_existing, set_aside, set_aside_as};
pub use redb_kv::RedbKv;
pub use salvage::salvage_file;

/// A store that reads and writes its file directly. After a failed write, that file must not be
/// opened this way again before a reboot; [`LoadedLog`] has no such limit.
pub type Store = KvLog<RedbKv>;
