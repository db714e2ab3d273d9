//! The files of an open log: loads them, carries out write jobs, and reads them back.

use std::fs::{self, DirBuilder, File};
use std::io::{ErrorKind, Read as _};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use rota_raft::{LogStore as _, StoreError, StoreId, WriteBuffer, WriteJob};

use crate::file::{self, ReservedFile};
use crate::open::{catch_db_panic, parent_of};
use crate::record_format::Meta;
use crate::redb_kv::FILE;
use crate::{Error, Key, RedbKv, Store};

/// The file that replaces [`FILE`] at the next rewrite. Until then it is empty and only reserves space.
pub const SPARE_FILE: &str = "log.spare";

/// Writes the Raft log's files, and holds the lock on their directory.
pub struct Writer {
    dir: PathBuf,
    /// The encryption key; `None` for a store created unencrypted, which its original release must still open.
    key: Option<Key>,
    /// The open database; `None` until the first write job has replaced the file.
    store: Option<Store>,
    /// Holds the lock on the current file.
    file: File,
    /// Locks the directory: a file lock alone would not exclude a process that opens the file during a rewrite.
    _dir_lock: File,
}

/// The log file's content as read from the device, bypassing the page cache.
pub struct OnDiskCopy {
    bytes: Vec<u8>,
    key: Option<Key>,
    expected: Meta,
}

impl Writer {
    /// Locks, reads and verifies a store, without writing to it.
    pub fn load(dir: &Path, key: Option<&Key>) -> Result<(Self, WriteBuffer), Error> {
        let _dir_lock = file::lock_exclusive(File::open(dir)?)?;
        let mut file = match File::open(dir.join(FILE)) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Err(Error::damaged("its file is missing"));
            }
            file => file::lock_exclusive(file?)?,
        };
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        catch_db_panic(|| {
            let copy = open_in_memory(bytes, key)?;
            let buffer = WriteBuffer::load(&copy).map_err(Error::damaged)?;
            let (dir, key) = (dir.to_owned(), copy.key().cloned());
            Ok((Self { dir, key, store: None, file, _dir_lock }, buffer))
        })
    }

    /// Executes a write job, and returns once its data is durable.
    pub fn run(&mut self, job: &WriteJob) -> Result<(), StoreError> {
        catch_db_panic(|| match (job.new_store(), &mut self.store) {
            (Some(id), _) => self.replace_file(id, job),
            (None, Some(store)) => job.write_to(store).and_then(|()| store.sync()),
            (None, None) => Err(StoreError::Missing(0)),
        })
    }

    fn replace_file(&mut self, id: StoreId, job: &WriteJob) -> Result<(), StoreError> {
        let (mut store, file) = self.create_spare(id)?;
        job.write_to(&mut store)?;
        store.sync()?;
        fs::rename(self.dir.join(SPARE_FILE), self.dir.join(FILE)).map_err(Error::from)?;
        self.file = file;
        let old = self.store.replace(store);
        for dir in [&self.dir, parent_of(&self.dir)] {
            File::open(dir).and_then(|dir| dir.sync_all()).map_err(Error::from)?;
        }
        // Close the old file to free space for the next spare. Syncing the new spare forces the file system's journal
        // commit, which releases that space.
        drop(old);
        let _best_effort =
            file::open_reserved(&self.dir.join(SPARE_FILE)).and_then(|it| it.sync_all());
        self.reserve_space();
        Ok(())
    }

    fn create_spare(&self, id: StoreId) -> Result<(Store, File), Error> {
        if !self.dir.try_exists()? {
            DirBuilder::new().mode(0o700).create(&self.dir)?;
        }
        let file = file::lock_exclusive(file::open_reserved(&self.dir.join(SPARE_FILE))?)?;
        let kv = RedbKv::with_backend(ReservedFile::new(file.try_clone()?))?;
        Ok((Store::empty(kv, id, self.key.as_ref()), file))
    }

    /// Tops up the disk space reserved for the log file and for the spare file.
    pub fn reserve_space(&self) {
        file::reserve(&self.file);
        if let Err(error) = file::open_reserved(&self.dir.join(SPARE_FILE)) {
            tracing::debug!(%error, "could not create the Raft log's spare file");
        }
    }

    /// Reads the file from the device, if this process has written one.
    pub fn read_back(&self) -> Result<Option<OnDiskCopy>, Error> {
        let Some(store) = &self.store else { return Ok(None) };
        if self.file.metadata()?.nlink() == 0 {
            return Err(Error::damaged("its file was deleted or replaced"));
        }
        let bytes = file::read_uncached(&self.dir.join(FILE))?;
        Ok(Some(OnDiskCopy { bytes, key: self.key.clone(), expected: store.meta().clone() }))
    }
}

impl OnDiskCopy {
    /// Checks that a boot would find everything that was written.
    pub fn verify(self) -> Result<(), Error> {
        catch_db_panic(|| {
            let copy = open_in_memory(self.bytes, self.key.as_ref())?;
            // redb silently falls back to the previous commit if the latest one is damaged.
            let is_current = *copy.meta() == self.expected;
            is_current.then_some(()).ok_or_else(|| Error::damaged("its latest write is missing"))
        })
    }
}

fn open_in_memory(bytes: Vec<u8>, key: Option<&Key>) -> Result<Store, Error> {
    RedbKv::from_bytes(bytes).and_then(|kv| Store::verify(kv, key)).map_err(|error| match error {
        // No disk is involved: redb has followed a damaged pointer beyond the end.
        Error::Disk(error) => Error::damaged(error),
        error => error,
    })
}
