//! This node's history. A separate thread writes it, since the disk may stall.

mod compact;
mod retention;

use std::fs::{File, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, PoisonError, RwLock};
use std::time::{Duration, Instant};
use std::{fs, io, thread};

use rota_events::history::{Record, RecordPosition};
use rota_store::{Archive, Error, Key};
use tokio::sync::{broadcast, oneshot};

use crate::limits::{
    FLUSH_INTERVAL, HISTORY_BYTES_MAX, LAST_ALIVE_INTERVAL, RECORDS_WAITING_MAX, REOPEN_AFTER,
};

/// A handle for reading and appending to the history.
#[derive(Clone)]
pub struct HistoryStore {
    queue: SyncSender<QueueMessage<(RecordPosition, Record)>>,
    archive: SharedArchive,
    failure: LastError,
    subscribers: broadcast::Sender<(RecordPosition, Arc<[u8]>)>,
    /// The position of the newest record at startup. Replayed Raft log entries up to it are already recorded.
    last_at_startup: Option<RecordPosition>,
    last_alive_ms: Option<i64>,
}

/// A message for the observer thread or the history writer thread.
pub(crate) enum QueueMessage<T> {
    /// An item to process. It is boxed, because a bounded channel allocates all its slots up front.
    Item(Box<T>),
    /// Flush everything before this to disk, then drop the sender.
    Flush(oneshot::Sender<()>),
}

/// The archive; `None` while it is unavailable.
type SharedArchive = Arc<RwLock<Option<Archive>>>;

/// Why the history database is closed. This has its own lock, because the database's is held during disk I/O.
#[derive(Clone, Default)]
struct LastError(Arc<Mutex<Option<String>>>);

impl LastError {
    fn get(&self) -> Option<String> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Stores or clears the error of the history database. Returns the database, or `None` if `result` is an error.
    fn record(&self, result: Result<Archive, Error>) -> Option<Archive> {
        let cause = result.as_ref().err().map(|error| match error {
            Error::InUse => "its database is locked".to_owned(),
            other => other.to_string(),
        });
        if let Some(error) = &cause {
            tracing::warn!(%error, "the history is unavailable; the cluster is not affected");
        }
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = cause;
        result.ok()
    }
}

/// Selects the history records to read.
#[derive(Clone, Copy, Debug, Default)]
pub struct HistoryQuery {
    /// The position of the first record to read.
    pub from: RecordPosition,
    /// Limits the result to this many of the newest records.
    pub newest: Option<usize>,
}

impl HistoryStore {
    /// Opens the history in `dir` and starts its writer, which retries if the disk is unavailable.
    ///
    /// # Errors
    /// When the thread cannot be spawned.
    pub fn open(dir: &Path, key: Option<Key>) -> io::Result<Self> {
        let last_alive_path = dir.with_extension("awake");
        let last_alive_ms =
            fs::read_to_string(&last_alive_path).ok().and_then(|text| text.trim().parse().ok());
        let failure = LastError::default();
        let archive = failure.record(open_archive(dir, key.clone()));
        let last = archive.as_ref().and_then(|archive| archive.last().ok().flatten());
        let (queue, records) = sync_channel(RECORDS_WAITING_MAX);
        let store = Self {
            queue,
            archive: Arc::new(RwLock::new(archive)),
            failure: failure.clone(),
            subscribers: broadcast::channel(RECORDS_WAITING_MAX).0,
            last_at_startup: last.and_then(|(key, _)| decode_position(&key)),
            last_alive_ms,
        };
        let writer = HistoryWriter {
            dir: dir.to_owned(),
            key,
            last_alive_path,
            archive: Arc::clone(&store.archive),
            subscribers: store.subscribers.clone(),
            failure,
            is_dirty: false,
            flushed_at: Instant::now(),
            failed_at: None,
        };
        thread::Builder::new().name("history".to_owned()).spawn(move || writer.run(&records))?;
        Ok(store)
    }

    /// The position of the newest record that existed when the daemon started.
    pub fn last_at_startup(&self) -> Option<RecordPosition> {
        self.last_at_startup
    }

    /// When this host's previous incarnation was last running, in milliseconds since 1970.
    pub fn last_alive_ms(&self) -> Option<i64> {
        self.last_alive_ms
    }

    /// Why the history is unavailable, if it is. Never waits for the disk.
    pub fn failure(&self) -> Option<String> {
        self.failure.get()
    }

    /// Queues a record for writing without blocking. The record is dropped if the queue is full.
    pub fn append(&self, position: RecordPosition, record: Record) {
        let _ = self.queue.try_send(QueueMessage::Item(Box::new((position, record))));
    }

    pub(crate) fn flush(&self, done: oneshot::Sender<()>) {
        let _ = self.queue.try_send(QueueMessage::Flush(done));
    }

    /// Reads records. This may block on the disk.
    ///
    /// # Errors
    /// When the history is unavailable.
    pub fn read(&self, query: HistoryQuery) -> Result<Vec<(RecordPosition, Vec<u8>)>, String> {
        self.read_at_most(query, usize::MAX)
    }

    /// Reads up to `limit` of the records that follow `position`.
    pub(crate) fn read_after(
        &self,
        position: RecordPosition,
        limit: usize,
    ) -> Result<Vec<(RecordPosition, Vec<u8>)>, String> {
        let from = RecordPosition { part: position.part.saturating_add(1), ..position };
        self.read_at_most(HistoryQuery { from, newest: None }, limit)
    }

    fn read_at_most(
        &self,
        query: HistoryQuery,
        limit: usize,
    ) -> Result<Vec<(RecordPosition, Vec<u8>)>, String> {
        let archive = self.archive.read().unwrap_or_else(PoisonError::into_inner).clone();
        let Some(archive) = archive else {
            let cause = self.failure().unwrap_or_default();
            return Err(format!("the history is unavailable on this node: {cause}"));
        };
        let events = archive.range(encode_position(query.from)..);
        let read = |event: Result<(Vec<u8>, Vec<u8>), Error>| {
            let (key, event) = event.map_err(|error| self.close_after_error(error))?;
            Ok(decode_position(&key).map(|position| (position, event)))
        };
        let found: Result<Vec<_>, String> = match query.newest {
            None => events.take(limit).filter_map(|event| read(event).transpose()).collect(),
            Some(count) => {
                let newest = events.rev().take(count.min(limit));
                let found: Result<Vec<_>, String> =
                    newest.filter_map(|event| read(event).transpose()).collect();
                found.map(|mut found| {
                    found.reverse();
                    found
                })
            }
        };
        found
    }

    /// Closes the archive after a failed read, so that the writer verifies it again. Returns the cause.
    fn close_after_error(&self, error: Error) -> String {
        let cause = error.to_string();
        let mut shared = self.archive.write().unwrap_or_else(PoisonError::into_inner);
        *shared = self.failure.record(Err(error));
        cause
    }

    /// Subscribes to the history records that are written from now on.
    pub fn subscribe(&self) -> broadcast::Receiver<(RecordPosition, Arc<[u8]>)> {
        self.subscribers.subscribe()
    }
}

fn encode_position(position: RecordPosition) -> Vec<u8> {
    [position.entry.to_be_bytes().as_slice(), &position.part.to_be_bytes()].concat()
}

fn decode_position(key: &[u8]) -> Option<RecordPosition> {
    let (entry, part) = key.split_first_chunk()?;
    let part = u32::from_be_bytes(part.try_into().ok()?);
    Some(RecordPosition { entry: u64::from_be_bytes(*entry), part })
}

fn open_archive(dir: &Path, key: Option<Key>) -> Result<Archive, Error> {
    Ok(Archive::open(dir)?.with_encryption(key))
}

struct HistoryWriter {
    dir: PathBuf,
    key: Option<Key>,
    /// The file with the time when this host was last running.
    last_alive_path: PathBuf,
    archive: SharedArchive,
    subscribers: broadcast::Sender<(RecordPosition, Arc<[u8]>)>,
    failure: LastError,
    is_dirty: bool,
    flushed_at: Instant,
    /// When the archive failed.
    failed_at: Option<Instant>,
}

impl HistoryWriter {
    fn run(mut self, records: &Receiver<QueueMessage<(RecordPosition, Record)>>) {
        let mut marked_at: Option<Instant> = None;
        let mut pruned_at: Option<Instant> = None;
        loop {
            let timeout = match marked_at {
                Some(at) if !self.is_dirty => LAST_ALIVE_INTERVAL.saturating_sub(at.elapsed()),
                _ => FLUSH_INTERVAL,
            };
            match records.recv_timeout(timeout) {
                Ok(QueueMessage::Item(item)) => self.write(item.0, &item.1),
                Ok(QueueMessage::Flush(_done)) => self.flush(),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return self.flush(),
            }
            if self.is_dirty && self.flushed_at.elapsed() >= FLUSH_INTERVAL {
                self.flush();
            }
            if marked_at.is_none_or(|at| at.elapsed() >= LAST_ALIVE_INTERVAL) {
                marked_at = Some(Instant::now());
                // Record that the host is running, or an outage of all hosts would look shorter than it was.
                let _ = write_last_alive(&self.last_alive_path);
            }
            if pruned_at.is_none_or(|at| at.elapsed() >= Duration::from_secs(3_600)) {
                pruned_at = Some(Instant::now());
                self.prune_expired();
            }
            self.reopen_if_due();
        }
    }

    fn write(&mut self, position: RecordPosition, record: &Record) {
        let Some(bytes) = record.encode() else { return };
        // Fails only when there are no subscribers.
        let _ = self.subscribers.send((position, bytes.as_slice().into()));
        self.with_archive(|archive| {
            archive.add(&encode_position(position), &bytes, HISTORY_BYTES_MAX)
        });
        self.is_dirty = true;
    }

    fn flush(&mut self) {
        (self.is_dirty, self.flushed_at) = (false, Instant::now());
        self.with_archive(|archive| archive.flush());
        let mut shared = self.archive.write().unwrap_or_else(PoisonError::into_inner);
        if let Some(archive) =
            shared.take_if(|_| compact::needs_compaction(&self.dir, HISTORY_BYTES_MAX))
        {
            let compacted =
                compact::rewrite(archive, &self.dir, self.key.clone(), HISTORY_BYTES_MAX);
            *shared = self.failure.record(compacted);
        }
    }

    fn prune_expired(&mut self) {
        let now = now_ms();
        self.with_archive(|archive| {
            let (mut keys, mut dates) = (Vec::new(), Vec::new());
            for event in archive.range(..) {
                let (key, event) = event?;
                let date = Record::decode(&event).map_or(now, |record| record.at_ms);
                if dates.is_empty() && !retention::is_expired(now.saturating_sub(date)) {
                    break;
                }
                keys.push(key);
                dates.push(date);
            }
            keys.get(retention::expired_count(&dates, now))
                .map_or(Ok(()), |kept| archive.remove_before(kept))
        });
    }

    /// Runs `operation` on the archive, and closes it on failure: sled does not recover from a full disk.
    fn with_archive(&mut self, operation: impl FnOnce(&mut Archive) -> Result<(), Error>) {
        let mut shared = self.archive.write().unwrap_or_else(PoisonError::into_inner);
        let Some(archive) = shared.as_mut() else { return };
        if let Err(error) = operation(archive) {
            *shared = self.failure.record(Err(error));
            self.failed_at = Some(Instant::now());
        }
    }

    fn reopen_if_due(&mut self) {
        let is_closed = self.archive.read().unwrap_or_else(PoisonError::into_inner).is_none();
        let since = *self.failed_at.get_or_insert_with(Instant::now);
        if !is_closed {
            self.failed_at = None;
        } else if since.elapsed() >= REOPEN_AFTER {
            self.failed_at = Some(Instant::now());
            let opened = self.failure.record(open_archive(&self.dir, self.key.clone()));
            *self.archive.write().unwrap_or_else(PoisonError::into_inner) = opened;
        }
    }
}

/// Milliseconds since 1970.
pub(crate) fn now_ms() -> i64 {
    jiff::Timestamp::now().as_millisecond()
}

/// Writes the current time to `path` in place, because a recreated file may be empty after a power cut.
fn write_last_alive(path: &Path) -> io::Result<()> {
    let file: File = OpenOptions::new().write(true).create(true).truncate(false).open(path)?;
    file.write_all_at(format!("{:020}\n", now_ms()).as_bytes(), 0)
}
