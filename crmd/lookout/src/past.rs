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

use rota_eyes::history::{Place, Record};
use rota_store::{Archive, Error, Key};
use tokio::sync::{broadcast, oneshot};

use crate::limits::{
    AWAKE_EVERY, FLUSH_EVERY, HISTORY_BYTES_MAX, RECORDS_WAITING_MAX, REOPEN_AFTER,
};

/// A handle for reading and appending to the history.
#[derive(Clone)]
pub struct Past {
    queue: SyncSender<Queued<(Place, Record)>>,
    archive: Shared,
    failure: Failure,
    news: broadcast::Sender<(Place, Arc<[u8]>)>,
    /// The newest record at startup. Replayed entries up to it are already recorded.
    known: Option<Place>,
    awake_ms: Option<i64>,
}

/// An element of a queue that leads to the history.
pub(crate) enum Queued<T> {
    /// Boxed, because a bounded channel allocates all its slots up front.
    Item(Box<T>),
    /// Flush everything before this to disk, then drop the sender.
    Flush(oneshot::Sender<()>),
}

/// The archive; `None` while it is unavailable.
type Shared = Arc<RwLock<Option<Archive>>>;

/// Why the archive is closed. It has its own lock, because the archive's is held during disk I/O.
#[derive(Clone, Default)]
struct Failure(Arc<Mutex<Option<String>>>);

impl Failure {
    fn get(&self) -> Option<String> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Records the result of opening or using the archive, and returns what takes the archive's place.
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

/// Which records are wanted.
#[derive(Clone, Copy, Debug, Default)]
pub struct Wanted {
    /// The first record.
    pub from: Place,
    /// Limits the result to this many of the newest records.
    pub newest: Option<usize>,
}

impl Past {
    /// Opens the history in `dir` and starts its writer, which retries if the disk is unavailable.
    ///
    /// # Errors
    /// When the thread cannot be spawned.
    pub fn open(dir: &Path, key: Option<Key>) -> io::Result<Self> {
        let awake = dir.with_extension("awake");
        let awake_ms = fs::read_to_string(&awake).ok().and_then(|text| text.trim().parse().ok());
        let failure = Failure::default();
        let archive = failure.record(open(dir, key.clone()));
        let last = archive.as_ref().and_then(|archive| archive.last().ok().flatten());
        let (queue, records) = sync_channel(RECORDS_WAITING_MAX);
        let past = Self {
            queue,
            archive: Arc::new(RwLock::new(archive)),
            failure: failure.clone(),
            news: broadcast::channel(RECORDS_WAITING_MAX).0,
            known: last.and_then(|(key, _)| place(&key)),
            awake_ms,
        };
        let writer = Writer {
            dir: dir.to_owned(),
            key,
            awake,
            archive: Arc::clone(&past.archive),
            news: past.news.clone(),
            failure,
            is_dirty: false,
            flushed: Instant::now(),
            failed: None,
        };
        thread::Builder::new().name("history".to_owned()).spawn(move || writer.run(&records))?;
        Ok(past)
    }

    /// The newest record that was there at the start.
    pub fn known(&self) -> Option<Place> {
        self.known
    }

    /// When this host's previous incarnation was last running, in milliseconds since 1970.
    pub fn awake_ms(&self) -> Option<i64> {
        self.awake_ms
    }

    /// Why the history is unavailable, if it is. Never waits for the disk.
    pub fn failure(&self) -> Option<String> {
        self.failure.get()
    }

    /// Keeps a record, if there is room. Never waits.
    pub fn keep(&self, place: Place, record: Record) {
        let _ = self.queue.try_send(Queued::Item(Box::new((place, record))));
    }

    pub(crate) fn flush(&self, done: oneshot::Sender<()>) {
        let _ = self.queue.try_send(Queued::Flush(done));
    }

    /// Reads records. This may block on the disk.
    ///
    /// # Errors
    /// When the history is unavailable.
    pub fn read(&self, wanted: Wanted) -> Result<Vec<(Place, Vec<u8>)>, String> {
        let archive = self.archive.read().unwrap_or_else(PoisonError::into_inner).clone();
        let Some(archive) = archive else {
            let cause = self.failure().unwrap_or_default();
            return Err(format!("the history is unavailable on this node: {cause}"));
        };
        let events = archive.range(key(wanted.from)..);
        let read = |event: Result<(Vec<u8>, Vec<u8>), Error>| {
            let (key, event) = event.map_err(|error| self.close(error))?;
            Ok(place(&key).map(|place| (place, event)))
        };
        let found: Result<Vec<_>, String> = match wanted.newest {
            None => events.filter_map(|event| read(event).transpose()).collect(),
            Some(count) => {
                let newest = events.rev().take(count);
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
    fn close(&self, error: Error) -> String {
        let cause = error.to_string();
        let mut shared = self.archive.write().unwrap_or_else(PoisonError::into_inner);
        *shared = self.failure.record(Err(error));
        cause
    }

    /// What is kept from now on.
    pub fn follow(&self) -> broadcast::Receiver<(Place, Arc<[u8]>)> {
        self.news.subscribe()
    }
}

fn key(place: Place) -> Vec<u8> {
    [place.entry.to_be_bytes().as_slice(), &place.part.to_be_bytes()].concat()
}

fn place(key: &[u8]) -> Option<Place> {
    let (entry, part) = key.split_first_chunk()?;
    let part = u32::from_be_bytes(part.try_into().ok()?);
    Some(Place { entry: u64::from_be_bytes(*entry), part })
}

fn open(dir: &Path, key: Option<Key>) -> Result<Archive, Error> {
    Ok(Archive::open(dir)?.sealed_with(key))
}

struct Writer {
    dir: PathBuf,
    key: Option<Key>,
    /// The file with the time when this host was last running.
    awake: PathBuf,
    archive: Shared,
    news: broadcast::Sender<(Place, Arc<[u8]>)>,
    failure: Failure,
    is_dirty: bool,
    flushed: Instant,
    /// When the archive failed.
    failed: Option<Instant>,
}

impl Writer {
    fn run(mut self, records: &Receiver<Queued<(Place, Record)>>) {
        let mut marked: Option<Instant> = None;
        let mut forgotten: Option<Instant> = None;
        loop {
            let timeout = match marked {
                Some(at) if !self.is_dirty => AWAKE_EVERY.saturating_sub(at.elapsed()),
                _ => FLUSH_EVERY,
            };
            match records.recv_timeout(timeout) {
                Ok(Queued::Item(item)) => self.write(item.0, &item.1),
                Ok(Queued::Flush(_done)) => self.flush(),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return self.flush(),
            }
            if self.is_dirty && self.flushed.elapsed() >= FLUSH_EVERY {
                self.flush();
            }
            if marked.is_none_or(|at| at.elapsed() >= AWAKE_EVERY) {
                marked = Some(Instant::now());
                // Without it an outage of all hosts looks shorter than it was.
                let _ = mark(&self.awake);
            }
            if forgotten.is_none_or(|at| at.elapsed() >= Duration::from_secs(3_600)) {
                forgotten = Some(Instant::now());
                self.forget_what_is_old();
            }
            self.open_again();
        }
    }

    fn write(&mut self, place: Place, record: &Record) {
        let Some(bytes) = record.encode() else { return };
        // Fails only when there are no subscribers.
        let _ = self.news.send((place, bytes.as_slice().into()));
        self.with(|archive| archive.add(&key(place), &bytes, HISTORY_BYTES_MAX));
        self.is_dirty = true;
    }

    fn flush(&mut self) {
        (self.is_dirty, self.flushed) = (false, Instant::now());
        self.with(|archive| archive.flush());
        let mut shared = self.archive.write().unwrap_or_else(PoisonError::into_inner);
        if let Some(archive) = shared.take_if(|_| compact::is_due(&self.dir, HISTORY_BYTES_MAX)) {
            let compacted =
                compact::rewrite(archive, &self.dir, self.key.clone(), HISTORY_BYTES_MAX);
            *shared = self.failure.record(compacted);
        }
    }

    fn forget_what_is_old(&mut self) {
        let now = now_ms();
        self.with(|archive| {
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
            keys.get(retention::expired(&dates, now))
                .map_or(Ok(()), |kept| archive.forget_before(kept))
        });
    }

    /// Runs `act` on the archive, and closes it on failure: sled does not recover from a full disk.
    fn with(&mut self, act: impl FnOnce(&mut Archive) -> Result<(), Error>) {
        let mut shared = self.archive.write().unwrap_or_else(PoisonError::into_inner);
        let Some(archive) = shared.as_mut() else { return };
        if let Err(error) = act(archive) {
            *shared = self.failure.record(Err(error));
            self.failed = Some(Instant::now());
        }
    }

    fn open_again(&mut self) {
        let is_closed = self.archive.read().unwrap_or_else(PoisonError::into_inner).is_none();
        let since = *self.failed.get_or_insert_with(Instant::now);
        if !is_closed {
            self.failed = None;
        } else if since.elapsed() >= REOPEN_AFTER {
            self.failed = Some(Instant::now());
            let opened = self.failure.record(open(&self.dir, self.key.clone()));
            *self.archive.write().unwrap_or_else(PoisonError::into_inner) = opened;
        }
    }
}

/// Milliseconds since 1970.
pub(crate) fn now_ms() -> i64 {
    jiff::Timestamp::now().as_millisecond()
}

/// Overwrites the time in place, because a recreated file may be empty after a power cut.
fn mark(path: &Path) -> io::Result<()> {
    let file: File = OpenOptions::new().write(true).create(true).truncate(false).open(path)?;
    file.write_all_at(format!("{:020}\n", now_ms()).as_bytes(), 0)
}
