//! A key-value store on sled 0.34, used only by the tests that show why sled cannot hold the Raft log.
//!
//! The store uses sled's safest known setup: `fdatasync` after each flush, no incomplete snapshot files, and the
//! default segment size. docs/contributing/decisions/0002-storage.md lists the remaining problems.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use sled::{Config, Db, Mode};

use crate::kv::{Batch, Kv, ScanVisitor};
use crate::{Error, limits};

/// A sled database in `<dir>`. sled's `flush` uses `sync_file_range`, which does not survive a power cut, so `sync`
/// also calls `fdatasync`.
pub struct SledKv {
    db: Db,
    file: File,
    dir: PathBuf,
}

/// sled's default. With smaller segments it moves more pages to blob files, which are never synced.
const SEGMENT_BYTES: usize = 512 << 10;

/// The number of attempts, 10 ms apart, to lock a store that was just closed.
const LOCK_ATTEMPTS: u32 = 100;

impl SledKv {
    /// Opens the database, retrying while it is locked: sled releases its lock some time after it is dropped.
    fn open_with_retry(dir: &Path, create_new: bool) -> Result<Self, Error> {
        for _ in 0..LOCK_ATTEMPTS {
            match Self::try_open(dir, create_new) {
                Err(Error::InUse) => std::thread::sleep(Duration::from_millis(10)),
                result => return result,
            }
        }
        Self::try_open(dir, create_new)
    }

    fn try_open(dir: &Path, create_new: bool) -> Result<Self, Error> {
        let db = Config::new()
            .path(dir)
            .create_new(create_new)
            .mode(Mode::LowSpace)
            .segment_size(SEGMENT_BYTES)
            .cache_capacity(limits::CACHE_BYTES as u64)
            // We sync when raft says so, never by a timer.
            .flush_every_ms(None)
            .open()
            .map_err(map_sled_error)?;
        // Any descriptor of the file will do for a sync.
        let file = File::open(dir.join("db"))?;
        Ok(SledKv { db, file, dir: dir.to_owned() })
    }
}

impl Kv for SledKv {
    fn create(dir: &Path) -> Result<Self, Error> {
        // Remove the empty directory, because sled must create it for a new database.
        std::fs::remove_dir(dir)?;
        let mut kv = Self::open_with_retry(dir, true)?;
        kv.sync()?;
        for name in ["db", "conf"] {
            File::open(dir.join(name))?.sync_all()?;
        }
        let blobs = kv.dir.join("blobs");
        if blobs.is_dir() {
            File::open(blobs)?.sync_all()?;
        }
        Ok(kv)
    }

    fn open(dir: &Path) -> Result<Self, Error> {
        for name in ["db", "conf"] {
            if !dir.join(name).try_exists()? {
                return Err(Error::damaged(format!("its file {name} is missing")));
            }
        }
        crate::archive::remove_incomplete_snapshots(dir)?;
        Self::open_with_retry(dir, false)
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        Ok(self.db.get(key).map_err(map_sled_error)?.map(|value| value.to_vec()))
    }

    fn scan(&self, low: &[u8], high: &[u8], visit: &mut ScanVisitor<'_>) -> Result<(), Error> {
        for item in self.db.range(low..high) {
            let (key, value) = item.map_err(map_sled_error)?;
            if visit(&key, &value).is_break() {
                break;
            }
        }
        Ok(())
    }

    fn write(&mut self, batch: Batch) -> Result<(), Error> {
        let mut changes = sled::Batch::default();
        for (key, value) in batch {
            match value {
                Some(value) => changes.insert(key, value),
                None => changes.remove(key),
            }
        }
        self.db.apply_batch(changes).map_err(map_sled_error)
    }

    fn sync(&mut self) -> Result<(), Error> {
        self.db.flush().map_err(map_sled_error)?;
        self.file.sync_data()?;
        Ok(())
    }
}

fn map_sled_error(error: sled::Error) -> Error {
    match error {
        sled::Error::Io(io) if io.to_string().contains("could not acquire lock") => Error::InUse,
        sled::Error::Io(io) => Error::Disk(io),
        other => Error::damaged(other),
    }
}
