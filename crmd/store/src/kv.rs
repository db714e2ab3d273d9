//! What the log needs from a database: an ordered map with atomic batches.

use std::ops::ControlFlow;
use std::path::Path;

use crate::Error;

/// Puts (`Some`) and deletions (`None`), done together or not at all.
pub type Batch = Vec<(Vec<u8>, Option<Vec<u8>>)>;

/// A scan callback that receives each record's key and value, and returns whether to continue.
pub type ScanVisitor<'a> = dyn FnMut(&[u8], &[u8]) -> ControlFlow<()> + 'a;

/// An ordered key-value store on disk. A crash preserves a prefix of the written batches, which includes all batches
/// before the last `sync`.
pub trait Kv: Sized {
    /// Creates an empty database in an existing, empty directory.
    fn create(dir: &Path) -> Result<Self, Error>;

    /// Opens an existing database, and never creates one.
    fn open(dir: &Path) -> Result<Self, Error>;

    /// Reads the value stored under `key`.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, Error>;

    /// Visits `low..high` in order, until told to stop.
    fn scan(&self, low: &[u8], high: &[u8], visit: &mut ScanVisitor<'_>) -> Result<(), Error>;

    /// Writes a batch.
    fn write(&mut self, batch: Batch) -> Result<(), Error>;

    /// Returns when all batches so far survive a power-cut.
    fn sync(&mut self) -> Result<(), Error>;
}
