//! A bounded, best-effort event history on sled.
//!
//! No decision depends on it. A power cut may lose the newest events, and a damaged archive is set aside and replaced
//! by an empty one.

use std::fs;
use std::io::ErrorKind::{InvalidData, NotFound, UnexpectedEof};
use std::ops::RangeBounds;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

use sled::{Config, Db, IVec, Mode};

use crate::{Error, Key, limits};

/// sled ignores its cache size until a shard of the cache has recorded this many page accesses.
const SLED_ACCESS_BATCH: usize = 64;

/// About how many events a page holds when they are added in order.
const EVENTS_PER_PAGE: u64 = 8;

/// Events in key order.
///
/// Clones read the same archive, but only one of them may write.
#[derive(Clone)]
pub struct Archive {
    db: Db,
    /// The total size of all keys and events.
    total_bytes: u64,
    key: Option<Key>,
    /// How many events this handle has added.
    added: u64,
}

/// A key and its event.
pub type Event = (Vec<u8>, Vec<u8>);

impl Archive {
    /// Opens or creates the archive in `dir`.
    ///
    /// # Errors
    /// When the disk fails, or an empty archive cannot be created.
    pub fn open(dir: &Path) -> Result<Self, Error> {
        match catch_panic(|| Self::open_db(dir)) {
            Err(error @ Error::Damaged(_)) => {
                let moved_to = damaged_path(dir);
                tracing::warn!(%error, moved_to = %moved_to.display(), "starting a new history");
                // Keep only the latest damaged archive.
                let _ = fs::remove_dir_all(&moved_to);
                fs::rename(dir, &moved_to)?;
                catch_panic(|| Self::open_db(dir))
            }
            opened => opened,
        }
    }

    fn open_db(dir: &Path) -> Result<Self, Error> {
        fs::create_dir_all(dir)?;
        remove_incomplete_snapshots(dir)?;
        let db = Config::new()
            .path(dir)
            .mode(Mode::LowSpace)
            .cache_capacity(limits::ARCHIVE_CACHE_BYTES)
            .flush_every_ms(None)
            .open()
            .map_err(map_sled_error)?;
        let mut total_bytes = 0;
        for (item, count) in db.iter().zip(1..) {
            let (key, event) = item.map_err(map_sled_error)?;
            trim_cache(&db, &key, count);
            total_bytes += event_size(&key, &event);
        }
        Ok(Archive { db, total_bytes, key: None, added: 0 })
    }

    /// Enables encryption, because changes of fence devices contain passwords. An event that this key cannot decrypt
    /// reads as empty.
    #[must_use]
    pub fn with_encryption(self, key: Option<Key>) -> Self {
        Self { key, ..self }
    }

    fn decrypt_event(&self, (key, event): (IVec, IVec)) -> Event {
        let open = |cipher: &Key| cipher.decrypt(&key, &event).unwrap_or_default();
        // Events from before encryption begin with a map marker instead.
        let cipher = self
            .key
            .as_ref()
            .filter(|_| event.first() == Some(&crate::record_format::ENCRYPTED_VERSION));
        (key.to_vec(), cipher.map_or_else(|| event.to_vec(), open))
    }

    /// Adds an event, and drops the oldest events while the total size exceeds `bytes_max`. The event is not durable
    /// until the next [`Archive::flush`].
    ///
    /// # Errors
    /// Fails on a database error, in which case the event may not have been stored.
    pub fn add(&mut self, key: &[u8], event: &[u8], bytes_max: u64) -> Result<(), Error> {
        let encrypted = self.key.as_ref().map(|cipher| cipher.encrypt(key, event)).transpose()?;
        let event = encrypted.as_deref().unwrap_or(event);
        catch_panic(|| {
            let old = self.db.insert(key, event).map_err(map_sled_error)?;
            self.added += 1;
            trim_cache(&self.db, key, self.added);
            self.total_bytes += event_size(key, event);
            self.total_bytes -= old.map_or(0, |old| event_size(key, &old));
            while self.total_bytes > bytes_max {
                let Some((key, event)) = self.db.pop_min().map_err(map_sled_error)? else { break };
                self.total_bytes = self.total_bytes.saturating_sub(event_size(&key, &event));
            }
            Ok(())
        })
    }

    /// Removes all events whose key is lower than `key`.
    ///
    /// # Errors
    /// Fails on a database error.
    pub fn remove_before(&mut self, key: &[u8]) -> Result<(), Error> {
        catch_panic(|| {
            for item in self.db.range(..key) {
                let (key, event) = item.map_err(map_sled_error)?;
                self.db.remove(&key).map_err(map_sled_error)?;
                self.total_bytes = self.total_bytes.saturating_sub(event_size(&key, &event));
            }
            Ok(())
        })
    }

    /// Flushes the added events to disk.
    ///
    /// # Errors
    /// Fails on a database error.
    pub fn flush(&self) -> Result<(), Error> {
        catch_panic(|| self.db.flush().map_err(map_sled_error).map(drop))
    }

    /// The newest event.
    ///
    /// # Errors
    /// Fails on a database error.
    pub fn last(&self) -> Result<Option<Event>, Error> {
        catch_panic(|| {
            Ok(self.db.last().map_err(map_sled_error)?.map(|found| self.decrypt_event(found)))
        })
    }

    /// Events within a range of keys, the oldest first or the newest first.
    pub fn range(
        &self,
        keys: impl RangeBounds<Vec<u8>>,
    ) -> impl DoubleEndedIterator<Item = Result<Event, Error>> {
        let mut count = 0;
        self.db.range(keys).map(move |item| {
            let found = item.map_err(map_sled_error)?;
            count += 1;
            trim_cache(&self.db, &found.0, count);
            Ok(self.decrypt_event(found))
        })
    }
}

/// Deletes the `snap.<n>.generating` files that sled leaves if it is killed while opening a database. sled would take
/// such a file for the newest snapshot and report corruption.
pub(crate) fn remove_incomplete_snapshots(dir: &Path) -> Result<(), Error> {
    for item in fs::read_dir(dir)? {
        let path = item?.path();
        if path.extension().is_some_and(|extension| extension == "generating") {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}

/// Makes sled evict old pages, about once for each page that a sequence of `count` events has passed. Otherwise a scan,
/// which accesses each page once, would keep the whole archive in memory.
fn trim_cache(db: &Db, key: &[u8], count: u64) {
    if count.is_multiple_of(EVENTS_PER_PAGE) {
        // The caller has just accessed this page, and reported any error.
        (0..SLED_ACCESS_BATCH).for_each(|_| drop(db.contains_key(key)));
    }
}

fn event_size(key: &[u8], event: &[u8]) -> u64 {
    (key.len() + event.len()) as u64
}

/// Runs a database operation and converts a panic into an error, because sled panics on some corruption.
fn catch_panic<T>(operation: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
    let done = catch_unwind(AssertUnwindSafe(operation));
    done.unwrap_or_else(|_| Err(Error::damaged("the history database panicked")))
}

fn map_sled_error(error: sled::Error) -> Error {
    match error {
        sled::Error::Io(io) if io.to_string().contains("could not acquire lock") => Error::InUse,
        // sled does not sync its blob files, so a power cut can leave them missing or truncated.
        sled::Error::Io(io) if matches!(io.kind(), NotFound | UnexpectedEof | InvalidData) => {
            Error::damaged(io)
        }
        sled::Error::Io(io) => Error::Disk(io),
        other => Error::damaged(other),
    }
}

fn damaged_path(dir: &Path) -> PathBuf {
    let mut name = dir.as_os_str().to_owned();
    name.push(".damaged");
    PathBuf::from(name)
}
