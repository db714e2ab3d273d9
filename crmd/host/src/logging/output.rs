//! Writes the daemon log to standard output, optionally through a queue. The output ends up on a disk, directly or
//! through the journal, and a daemon that blocked on a stalled disk would be fenced.

use std::io::{self, Write};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Sender, SyncSender, channel, sync_channel};
use std::time::Duration;

/// The capacity of the log message queue. Messages that do not fit are dropped and counted.
const QUEUE_MAX: usize = 8_192;

const FLUSH_TIMEOUT: Duration = Duration::from_millis(200);

enum QueueItem {
    Message(Vec<u8>),
    Flush(Sender<()>),
}

static QUEUE: OnceLock<SyncSender<QueueItem>> = OnceLock::new();
static DROPPED_MESSAGES: AtomicU64 = AtomicU64::new(0);

/// Writes one message per call.
pub(super) struct LogWriter;

impl Write for LogWriter {
    fn write(&mut self, message: &[u8]) -> io::Result<usize> {
        match QUEUE.get() {
            Some(queue) => {
                let is_dropped = queue.try_send(QueueItem::Message(message.to_vec())).is_err();
                DROPPED_MESSAGES.fetch_add(is_dropped.into(), Ordering::Relaxed);
            }
            None => io::stdout().write_all(message)?,
        }
        Ok(message.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Moves log output to a background thread. Call [`flush`] before the process exits or re-executes.
pub fn write_in_background() -> io::Result<()> {
    let (sender, queue) = sync_channel(QUEUE_MAX);
    std::thread::Builder::new().name("daemon-log".to_owned()).spawn(move || {
        while let Ok(first) = queue.recv() {
            for item in std::iter::once(first).chain(queue.try_iter()) {
                match item {
                    // Ignore write errors: a failure of the daemon log cannot be logged.
                    QueueItem::Message(message) => drop(io::stdout().write_all(&message)),
                    QueueItem::Flush(done) => drop(done),
                }
            }
            if let dropped @ 1.. = DROPPED_MESSAGES.swap(0, Ordering::Relaxed) {
                tracing::warn!("dropped {dropped} log messages while the daemon log was blocked");
            }
        }
    })?;
    QUEUE.get_or_init(|| sender);
    Ok(())
}

/// Waits briefly until the queued messages are written.
pub fn flush() {
    let (done, flushed) = channel();
    if QUEUE.get().is_some_and(|queue| queue.try_send(QueueItem::Flush(done)).is_ok()) {
        let _written_or_stalled = flushed.recv_timeout(FLUSH_TIMEOUT);
    }
}
