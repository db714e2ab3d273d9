//! A log whose disk I/O runs on its own thread, so that its owner never waits for the disk.

use std::path::Path;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rota_raft::record::{Entry, HardState, Snapshot, SnapshotMeta};
use rota_raft::{Bounds, LogStore, StoreError, StoreId, SyncProgress, WriteBuffer};

use crate::open::open_with;
use crate::writer::{OnDiskCopy, Writer};
use crate::{Error, Key, OpenOutcome, RedbKv};

/// The pause after a failed write.
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// How long closing the log waits for the disk. Data that remains unwritten was never acknowledged.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// The result of a background write or verification of the Raft log.
#[derive(Debug)]
pub enum DiskEvent<'a> {
    /// Writes have become durable, which took this long.
    Synced(Duration),
    /// A write or a verification has failed. The log will be written to a new file.
    Failed(&'a StoreError),
}

type Listener = Box<dyn Fn(DiskEvent<'_>) + Send + Sync>;

/// A store that is locked, verified and in memory. Nothing has been written to it.
pub struct LoadedLog {
    writer: Writer,
    buffer: WriteBuffer,
}

impl LoadedLog {
    /// Loads the store in `dir`. A missing or damaged one is treated as by [`crate::open`].
    ///
    /// # Errors
    /// As [`crate::open`].
    pub fn open(
        dir: &Path,
        new_id: StoreId,
        key: Option<&Key>,
    ) -> Result<OpenOutcome<Self>, Error> {
        open_with::<RedbKv, _>(dir, new_id, key, Self::open_existing)
    }

    /// Loads a store that must exist.
    ///
    /// # Errors
    /// As [`crate::open_existing`].
    pub fn open_existing(dir: &Path, key: Option<&Key>) -> Result<Self, Error> {
        Writer::load(dir, key).map(|(writer, buffer)| Self { writer, buffer })
    }

    /// The loaded Raft log, in memory.
    pub const fn content(&self) -> &WriteBuffer {
        &self.buffer
    }

    /// Starts the writing thread. It calls `prepare` first, and `listener` after each write.
    ///
    /// # Errors
    /// When the thread cannot be created.
    pub fn start(
        self,
        prepare: impl FnOnce() + Send + 'static,
        listener: impl Fn(DiskEvent<'_>) + Send + Sync + 'static,
    ) -> Result<BackgroundLog, Error> {
        let state = State { buffer: self.buffer, failure: None, is_closing: false };
        let shared = Arc::new(SharedLog {
            state: Mutex::new(state),
            changed: Condvar::new(),
            writer: Mutex::new(Some(self.writer)),
            listener: Box::new(listener),
        });
        let (worker, (running, closed)) = (Arc::clone(&shared), channel());
        std::thread::Builder::new().name("raft-log".to_owned()).spawn(move || {
            prepare();
            worker.run_writer(running);
        })?;
        Ok(BackgroundLog { shared, closed })
    }
}

/// A [`LogStore`] in memory that a thread copies to disk. See [`WriteBuffer`] for the rules.
pub struct BackgroundLog {
    shared: Arc<SharedLog>,
    closed: Receiver<()>,
}

/// Verifies a [`BackgroundLog`] from another thread.
pub struct Scrubber(Arc<SharedLog>);

struct SharedLog {
    /// The in-memory log and its write status. This lock is never held during I/O.
    state: Mutex<State>,
    changed: Condvar,
    /// The writer of the log file; `None` once the log is closed.
    writer: Mutex<Option<Writer>>,
    listener: Listener,
}

struct State {
    buffer: WriteBuffer,
    /// Why the latest write failed.
    failure: Option<String>,
    is_closing: bool,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl SharedLog {
    fn wait_until(&self, is_ready: impl Fn(&State) -> bool) -> MutexGuard<'_, State> {
        let state = self.changed.wait_while(lock(&self.state), |state| !is_ready(state));
        state.unwrap_or_else(PoisonError::into_inner)
    }

    fn run_writer(&self, _running: Sender<()>) {
        let has_work = |it: &State| it.is_closing || it.buffer.sync_progress().is_pending();
        while !self.wait_until(has_work).is_closing {
            if !self.write_pending() {
                std::thread::sleep(RETRY_AFTER);
            }
        }
        self.write_pending();
        // This is the last chance to repair the file from memory.
        self.scrub();
        self.write_pending();
        *lock(&self.writer) = None;
    }

    /// Runs the pending job, if any. Returns false if that fails.
    fn write_pending(&self) -> bool {
        let mut writer = lock(&self.writer);
        let job = lock(&self.state).buffer.next_job();
        let Some((job, writer)) = job.zip(writer.as_mut()) else { return true };
        let started = Instant::now();
        let result = writer.run(&job);
        let mut state = lock(&self.state);
        state.failure = result.as_ref().err().map(|error| match error {
            StoreError::Disk(why) => why.clone(),
            other => other.to_string(),
        });
        let event = match &result {
            Ok(()) => {
                state.buffer.complete(&job);
                DiskEvent::Synced(started.elapsed())
            }
            Err(error) => {
                state.buffer.require_rewrite();
                DiskEvent::Failed(error)
            }
        };
        drop(state);
        (self.listener)(event);
        self.changed.notify_all();
        result.is_ok()
    }

    fn scrub(&self) {
        let read = match lock(&self.writer).as_ref() {
            Some(writer) if lock(&self.state).failure.is_none() => {
                writer.reserve_space();
                writer.read_back()
            }
            _ => return,
        };
        if let Err(error) = read.and_then(|read| read.map_or(Ok(()), OnDiskCopy::verify)) {
            (self.listener)(DiskEvent::Failed(&error.into()));
            lock(&self.state).buffer.require_rewrite();
            self.changed.notify_all();
        }
    }
}

impl Scrubber {
    /// Verifies the file, bypassing the page cache, and has it rewritten if it is damaged. Writes
    /// wait only while the file is read.
    pub fn scrub(&self) {
        self.0.scrub();
    }
}

impl BackgroundLog {
    /// A handle for verifying the file.
    pub fn scrubber(&self) -> Scrubber {
        Scrubber(Arc::clone(&self.shared))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.shared.state)
    }
}

impl Drop for BackgroundLog {
    fn drop(&mut self) {
        self.state().is_closing = true;
        self.shared.changed.notify_all();
        let _closed_or_stalled = self.closed.recv_timeout(CLOSE_TIMEOUT);
    }
}

impl LogStore for BackgroundLog {
    fn id(&self) -> StoreId {
        self.state().buffer.id()
    }

    fn renumber(&mut self, id: StoreId) -> Result<(), StoreError> {
        self.state().buffer.renumber(id)?;
        self.begin_sync()
    }

    fn hard_state(&self) -> HardState {
        self.state().buffer.hard_state()
    }

    fn snapshot_meta(&self) -> SnapshotMeta {
        self.state().buffer.snapshot_meta()
    }

    fn snapshot(&self) -> Result<Snapshot, StoreError> {
        self.state().buffer.snapshot()
    }

    fn bounds(&self) -> Bounds {
        self.state().buffer.bounds()
    }

    fn entries(&self, low: u64, high: u64, bytes_max: u64) -> Result<Vec<Entry>, StoreError> {
        self.state().buffer.entries(low, high, bytes_max)
    }

    fn term(&self, index: u64) -> Result<u64, StoreError> {
        self.state().buffer.term(index)
    }

    fn append(&mut self, entries: &[Entry], hard: Option<HardState>) -> Result<(), StoreError> {
        self.state().buffer.append(entries, hard)
    }

    fn install(&mut self, snapshot: &Snapshot, hard: HardState) -> Result<(), StoreError> {
        self.state().buffer.install(snapshot, hard)
    }

    fn compact(&mut self, snapshot: &Snapshot, first: u64) -> Result<(), StoreError> {
        self.state().buffer.compact(snapshot, first)
    }

    /// Waits for a sync. Fails at once while writes are failing, although they are retried in the background.
    fn sync(&mut self) -> Result<(), StoreError> {
        self.begin_sync()?;
        let has_ended =
            |it: &State| it.failure.is_some() || !it.buffer.sync_progress().is_pending();
        let failure = self.shared.wait_until(has_ended).failure.clone();
        failure.map_or(Ok(()), |why| Err(StoreError::Disk(why)))
    }

    fn begin_sync(&mut self) -> Result<(), StoreError> {
        self.state().buffer.begin_sync()?;
        self.shared.changed.notify_all();
        Ok(())
    }

    fn sync_progress(&self) -> SyncProgress {
        self.state().buffer.sync_progress()
    }
}
