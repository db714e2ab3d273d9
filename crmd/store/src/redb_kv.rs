//! The Raft log's key-value store, implemented on redb.

use std::fs::OpenOptions;
use std::io::ErrorKind;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use redb::backends::InMemoryBackend;
use redb::{Builder, Database, DatabaseError, ReadableDatabase, StorageError, TableDefinition};
use redb::{ReadableTable, StorageBackend, WriteTransaction};

use crate::kv::{Batch, Kv, ScanVisitor};
use crate::{Error, limits};

pub(crate) const FILE: &str = "log.redb";
/// The text in redb's error message that identifies a file written by a newer redb.
const NEWER_FORMAT_MESSAGE: &str = "file format version";
const TABLE: TableDefinition<'_, &[u8], &[u8]> = TableDefinition::new("log");

/// A key-value store in `<dir>/log.redb`. All batches between two syncs share one transaction, so each sync is one
/// commit.
pub struct RedbKv {
    db: Database,
    write_txn: Option<WriteTransaction>,
}

fn builder() -> Builder {
    let mut builder = Database::builder();
    builder.set_cache_size(limits::CACHE_BYTES);
    builder
}

impl RedbKv {
    /// Opens or creates a database whose entries are not read again, so it needs little cache.
    pub(crate) fn with_backend(backend: impl StorageBackend) -> Result<Self, Error> {
        let db = builder().set_cache_size(limits::CACHE_BYTES / 4).create_with_backend(backend);
        Ok(RedbKv { db: db.map_err(map_open_error)?, write_txn: None })
    }

    /// Opens the content of a file in memory, because redb writes to every file that it opens.
    pub(crate) fn from_bytes(bytes: Vec<u8>) -> Result<Self, Error> {
        if bytes.is_empty() {
            return Err(Error::damaged("its file is empty"));
        }
        let memory = InMemoryBackend::new();
        memory.set_len(bytes.len() as u64)?;
        memory.write(0, &bytes)?;
        drop(bytes);
        Self::with_backend(memory)
    }

    fn transaction(&mut self) -> Result<&WriteTransaction, Error> {
        let txn = match self.write_txn.take() {
            Some(txn) => txn,
            None => self.db.begin_write().map_err(map_redb_error)?,
        };
        Ok(self.write_txn.insert(txn))
    }
}

impl Kv for RedbKv {
    fn create(dir: &Path) -> Result<Self, Error> {
        let path = dir.join(FILE);
        // Create the file here, because redb would make it world-readable.
        OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path)?;
        let db = builder().create(path).map_err(map_open_error)?;
        let mut kv = RedbKv { db, write_txn: None };
        kv.transaction()?.open_table(TABLE).map_err(map_redb_error)?;
        kv.sync()?;
        Ok(kv)
    }

    fn open(dir: &Path) -> Result<Self, Error> {
        let path = dir.join(FILE);
        if !path.try_exists()? {
            return Err(Error::damaged("its file is missing"));
        }
        let mut db = builder().open(&path).map_err(map_open_error)?;
        // Compact a large file: it never shrinks by itself, so one large configuration would hold the space forever.
        if std::fs::metadata(&path)?.len() > limits::SHRINK_OVER_BYTES
            && let Err(error) = db.compact()
        {
            tracing::warn!(%error, "could not compact the Raft log file");
            drop(db);
            db = builder().open(&path).map_err(map_open_error)?;
        }
        Ok(RedbKv { db, write_txn: None })
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        let read = |table: &dyn TableReader| table.value(key);
        match &self.write_txn {
            Some(txn) => read(&txn.open_table(TABLE).map_err(map_redb_error)?),
            None => {
                let transaction = self.db.begin_read().map_err(map_redb_error)?;
                read(&transaction.open_table(TABLE).map_err(map_redb_error)?)
            }
        }
    }

    fn scan(&self, low: &[u8], high: &[u8], visit: &mut ScanVisitor<'_>) -> Result<(), Error> {
        match &self.write_txn {
            Some(txn) => txn.open_table(TABLE).map_err(map_redb_error)?.visit(low, high, visit),
            None => {
                let transaction = self.db.begin_read().map_err(map_redb_error)?;
                transaction.open_table(TABLE).map_err(map_redb_error)?.visit(low, high, visit)
            }
        }
    }

    fn write(&mut self, batch: Batch) -> Result<(), Error> {
        let mut table = self.transaction()?.open_table(TABLE).map_err(map_redb_error)?;
        for (key, value) in batch {
            match value {
                Some(value) => {
                    table.insert(key.as_slice(), value.as_slice()).map_err(map_storage_error)?
                }
                None => table.remove(key.as_slice()).map_err(map_storage_error)?,
            };
        }
        Ok(())
    }

    fn sync(&mut self) -> Result<(), Error> {
        match self.write_txn.take() {
            // redb's default durability: on disk when `commit` returns.
            Some(txn) => txn.commit().map_err(map_redb_error),
            None => Ok(()),
        }
    }
}

/// Common read access to the tables of redb's read and write transactions, which have different types.
trait TableReader {
    fn value(&self, key: &[u8]) -> Result<Option<Vec<u8>>, Error>;

    fn visit(&self, low: &[u8], high: &[u8], visit: &mut ScanVisitor<'_>) -> Result<(), Error>;
}

impl<T: ReadableTable<&'static [u8], &'static [u8]>> TableReader for T {
    fn value(&self, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        Ok(self.get(key).map_err(map_storage_error)?.map(|guard| guard.value().to_vec()))
    }

    fn visit(&self, low: &[u8], high: &[u8], visit: &mut ScanVisitor<'_>) -> Result<(), Error> {
        for item in self.range(low..high).map_err(map_storage_error)? {
            let (key, value) = item.map_err(map_storage_error)?;
            if visit(key.value(), value.value()).is_break() {
                break;
            }
        }
        Ok(())
    }
}

fn map_open_error(error: DatabaseError) -> Error {
    match error {
        DatabaseError::DatabaseAlreadyOpen => Error::InUse,
        DatabaseError::UpgradeRequired(version) => {
            Error::OtherFormat(format!("redb files of version {version}"))
        }
        // redb has no error of its own for files of a newer redb.
        DatabaseError::Storage(StorageError::Corrupted(why))
            if why.contains(NEWER_FORMAT_MESSAGE) =>
        {
            Error::OtherFormat(why)
        }
        DatabaseError::Storage(inner) => map_storage_error(inner),
        other => Error::damaged(other),
    }
}

fn map_storage_error(error: StorageError) -> Error {
    match error {
        // redb reports "invalid data" for a foreign file, and "unexpected end" for a truncated one.
        StorageError::Io(io) if indicates_corruption(io.kind()) => Error::damaged(io),
        StorageError::Io(io) => Error::Disk(io),
        other => Error::damaged(other),
    }
}

fn indicates_corruption(kind: ErrorKind) -> bool {
    matches!(kind, ErrorKind::InvalidData | ErrorKind::UnexpectedEof)
}

fn map_redb_error(error: impl Into<redb::Error>) -> Error {
    match error.into() {
        redb::Error::Io(io) if indicates_corruption(io.kind()) => Error::damaged(io),
        redb::Error::Io(io) => Error::Disk(io),
        redb::Error::PreviousIo => Error::Disk(std::io::Error::other("failed before")),
        other => Error::damaged(other),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_was_large_once_shrinks_when_it_is_opened() {
        let dir = tempfile::tempdir().unwrap();
        let length = || std::fs::metadata(dir.path().join(FILE)).unwrap().len();
        let key = |n: u8| vec![n];
        let mut kv = RedbKv::create(dir.path()).unwrap();
        for n in 0..40 {
            kv.write(vec![(key(n), Some(vec![n; 1 << 20]))]).unwrap();
        }
        kv.sync().unwrap();
        // The remaining value is at the end of the file.
        kv.write((0..39).map(|n| (key(n), None)).collect()).unwrap();
        kv.sync().unwrap();
        drop(kv);
        assert!(length() > limits::SHRINK_OVER_BYTES);
        let kv = RedbKv::open(dir.path()).unwrap();
        assert!(length() < limits::SHRINK_OVER_BYTES / 4, "{} bytes", length());
        assert_eq!(kv.get(&key(39)).unwrap(), Some(vec![39; 1 << 20]));
    }
}
