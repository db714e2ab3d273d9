//! Opens or creates a store, and moves a damaged store aside.

use std::fs::{self, DirBuilder, File};
use std::os::unix::fs::DirBuilderExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

use rota_raft::StoreId;

use crate::kv::Kv;
use crate::log::KvLog;
use crate::{Error, Key, RedbKv, limits};

/// The result of an open. Except for `Ready`, the store is new and empty, and the node must rejoin as a learner.
pub enum OpenOutcome<S> {
    /// The existing store passed verification.
    Ready(S),
    /// No store existed, so an empty one was created.
    Fresh(S),
    /// The store failed verification, and is kept for inspection.
    Damaged {
        /// The empty store that replaces the damaged one.
        store: S,
        /// Why the old store failed verification.
        why: String,
        /// The path that the damaged store was moved to.
        moved_to: PathBuf,
    },
}

impl<S> OpenOutcome<S> {
    /// Returns the store, whether it already existed or is new.
    pub fn into_store(self) -> S {
        match self {
            OpenOutcome::Ready(store)
            | OpenOutcome::Fresh(store)
            | OpenOutcome::Damaged { store, .. } => store,
        }
    }
}

/// Opens the store in `dir`, or creates an empty one with the ID `new_id`, which must be higher than that of any earlier
/// store of this node.
///
/// A new store is encrypted with `key`. One that fails to open or verify is renamed to `<dir>.damaged-<n>`, never
/// deleted.
///
/// # Errors
/// [`Error::Disk`] and [`Error::InUse`] say nothing about the data. [`Error::OtherFormat`] needs another version of
/// Rota, and [`Error::OtherKey`] another key. In all these cases nothing was moved.
pub fn open(
    dir: &Path,
    new_id: StoreId,
    key: Option<&Key>,
) -> Result<OpenOutcome<KvLog<RedbKv>>, Error> {
    open_kv(dir, new_id, key)
}

/// Opens an existing store. Unlike [`open`], it never creates one or sets one aside.
///
/// # Errors
/// As [`open`], and when the store is missing or damaged.
pub fn open_existing(dir: &Path, key: Option<&Key>) -> Result<KvLog<RedbKv>, Error> {
    fs::read_dir(dir)?;
    open_verified(dir, key)
}

fn open_kv<K: Kv>(
    dir: &Path,
    new_id: StoreId,
    key: Option<&Key>,
) -> Result<OpenOutcome<KvLog<K>>, Error> {
    open_with::<K, _>(dir, new_id, key, open_verified)
}

/// Opens a store with `load`, after creating it on the database `K` if it is missing or damaged.
pub(crate) fn open_with<K: Kv, S>(
    dir: &Path,
    new_id: StoreId,
    key: Option<&Key>,
    load: fn(&Path, Option<&Key>) -> Result<S, Error>,
) -> Result<OpenOutcome<S>, Error> {
    let empty = || create::<K>(dir, new_id, key).and_then(|()| load(dir, key));
    if !dir.try_exists()? {
        return empty().map(OpenOutcome::Fresh);
    }
    match load(dir, key) {
        Ok(store) => Ok(OpenOutcome::Ready(store)),
        Err(Error::Damaged(why)) => {
            let moved_to = set_aside(dir)?;
            tracing::error!(why, moved_to = %moved_to.display(), "the Raft log is damaged; renamed its directory");
            Ok(OpenOutcome::Damaged { store: empty()?, why, moved_to })
        }
        Err(error) => Err(error),
    }
}

fn open_verified<K: Kv>(dir: &Path, key: Option<&Key>) -> Result<KvLog<K>, Error> {
    catch_db_panic(|| KvLog::verify(K::open(dir)?, key))
}

/// Runs a database operation and converts a panic into an error, because some corruption causes panics.
pub(crate) fn catch_db_panic<T, E: From<Error>>(
    run: impl FnOnce() -> Result<T, E>,
) -> Result<T, E> {
    match catch_unwind(AssertUnwindSafe(run)) {
        Ok(result) => result,
        Err(panic) => {
            let text = panic.downcast_ref::<String>().map(String::as_str);
            let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
            Err(Error::damaged(format!("database panicked: {}", text.unwrap_or("no reason")))
                .into())
        }
    }
}

/// Creates the store under a temporary name and renames it once it is durable, so that a crash leaves no partial store.
fn create<K: Kv>(dir: &Path, id: StoreId, key: Option<&Key>) -> Result<(), Error> {
    let staging = with_suffix(dir, ".creating");
    let parent = parent_of(dir);
    fs::create_dir_all(parent)?;
    if staging.try_exists()? {
        fs::remove_dir_all(&staging)?;
    }
    // The log contains the passwords of fence devices.
    DirBuilder::new().mode(0o700).create(&staging)?;
    drop(KvLog::<K>::create(&staging, id, key)?);
    File::open(&staging)?.sync_all()?;
    fs::rename(&staging, dir)?;
    File::open(parent)?.sync_all()?;
    Ok(())
}

/// Renames an unusable store to `<dir>.damaged-<n>`, and returns that name.
///
/// # Errors
/// If too many damaged stores are already kept, or the rename fails.
pub fn set_aside(dir: &Path) -> Result<PathBuf, Error> {
    set_aside_as(dir, "damaged")
}

/// Renames a store to `<dir>.<label>-<n>`, and returns that name.
///
/// # Errors
/// As [`set_aside`].
pub fn set_aside_as(dir: &Path, label: &str) -> Result<PathBuf, Error> {
    let path = next_backup_path(dir, label)?;
    fs::rename(dir, &path)?;
    // Delete the spare file, if there is one: the next store needs its reserved space.
    let _ = fs::remove_file(path.join(crate::writer::SPARE_FILE));
    File::open(parent_of(dir))?.sync_all()?;
    Ok(path)
}

/// The next free name of the form `<dir>.<label>-<n>`.
///
/// # Errors
/// If too many stores with this label are already kept, or the disk cannot be read.
pub fn next_backup_path(dir: &Path, label: &str) -> Result<PathBuf, Error> {
    for n in 1..=limits::DAMAGED_STORES_MAX {
        let path = with_suffix(dir, &format!(".{label}-{n}"));
        if !path.try_exists()? {
            return Ok(path);
        }
    }
    Err(Error::TooManyDamaged)
}

fn with_suffix(dir: &Path, suffix: &str) -> PathBuf {
    let mut name = dir.as_os_str().to_owned();
    name.push(suffix);
    PathBuf::from(name)
}

pub(crate) fn parent_of(dir: &Path) -> &Path {
    match dir.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        Some(_) | None => Path::new("."),
    }
}

#[cfg(test)]
mod tests {
    use rota_raft::LogStore as _;
    use rota_raft::record::Entry;

    use super::*;

    const PASSWORD: &[u8] = b"S3cr3tXYZ42";

    fn write_leaks_password(dir: &Path, key: Option<&Key>) -> bool {
        let mut store = open_kv::<RedbKv>(dir, StoreId(1), key).unwrap().into_store();
        let entry = Entry { index: 1, term: 1, data: PASSWORD.to_vec(), ..Entry::default() };
        store.append(&[entry], None).unwrap();
        store.sync().unwrap();
        let mut files =
            fs::read_dir(dir).unwrap().map(|file| fs::read(file.unwrap().path()).unwrap());
        files.any(|bytes| bytes.windows(PASSWORD.len()).any(|some| some == PASSWORD))
    }

    fn contains_password(opened: OpenOutcome<KvLog<RedbKv>>) -> bool {
        matches!(opened, OpenOutcome::Ready(store) if store.entries(1, 2, u64::MAX).unwrap()[0].data == PASSWORD)
    }

    #[test]
    fn a_store_is_unreadable_without_its_key() {
        let (top, key) = (tempfile::tempdir().unwrap(), Key::from([1; 32]));
        let dir = top.path().join("log");
        assert!(!write_leaks_password(&dir, Some(&key)), "the password can be read in the file");
        for other in [None, Some(&Key::from([2; 32]))] {
            assert!(matches!(open(&dir, StoreId(2), other), Err(Error::OtherKey)));
        }
        assert!(contains_password(open(&dir, StoreId(3), Some(&key)).unwrap()));
        // As a release without encryption reads it.
        let head =
            RedbKv::open(&dir).unwrap().get(crate::record_format::META_KEY).unwrap().unwrap();
        assert!(matches!(crate::record_format::decode_meta(&head), Err(Error::OtherFormat(_))));
    }

    #[test]
    fn an_unencrypted_store_stays_readable() {
        let top = tempfile::tempdir().unwrap();
        let dir = top.path().join("log");
        assert!(write_leaks_password(&dir, None));
        assert!(contains_password(open(&dir, StoreId(2), Some(&Key::from([1; 32]))).unwrap()));
    }
}
