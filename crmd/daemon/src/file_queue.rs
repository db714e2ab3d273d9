//! Writes the daemon's small files on one thread, in order, so that the event loop never waits for a disk.

use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::time::Duration;

use anyhow::{Context, Result};

const FLUSH_TIMEOUT: Duration = Duration::from_secs(3);

/// A handle for queueing jobs on the file-writing thread.
#[derive(Clone)]
pub struct FileQueue(Sender<Box<dyn FnOnce() + Send>>);

impl FileQueue {
    /// Starts the file-writing thread. Must be called within the Tokio runtime, which the jobs may use.
    pub fn start() -> Result<Self> {
        let (sender, jobs) = channel::<Box<dyn FnOnce() + Send>>();
        let runtime = tokio::runtime::Handle::current();
        let work = move || {
            let _guard = runtime.enter();
            jobs.into_iter().for_each(|job| job());
        };
        let thread = std::thread::Builder::new().name("files".to_owned()).spawn(work);
        thread.map(|_| Self(sender)).context("could not start the thread that writes files")
    }

    /// Queues a job, which reports its own errors.
    pub fn submit(&self, job: impl FnOnce() + Send + 'static) {
        // Ignore the send result: the file-writing thread runs until the process exits.
        let _ = self.0.send(Box::new(job));
    }

    /// Waits briefly for the queued jobs, and returns whether they are done.
    pub fn flush(&self) -> bool {
        let (done, flushed) = channel::<()>();
        self.submit(move || drop(done));
        flushed.recv_timeout(FLUSH_TIMEOUT) != Err(RecvTimeoutError::Timeout)
    }
}
