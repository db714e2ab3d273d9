//! The lock that allows only one supervisor per daemon.
//!
//! The lock is taken on the settings directory, which is not emptied while the daemon runs. Child processes do not
//! inherit it.

use std::fs::{File, TryLockError};
use std::path::Path;
use std::time::{Duration, Instant};

/// How long a supervisor may take to exit after its daemon.
pub const EXIT_TIMEOUT: Duration = Duration::from_secs(5);

/// How often the lock is tried.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// Takes the lock, which is held until the file is closed. Returns `None` if another process still holds it after
/// `timeout`.
///
/// # Errors
/// If the directory cannot be opened, or its file system does not support locks.
pub fn lock(config_dir: &Path, timeout: Duration) -> std::io::Result<Option<File>> {
    let dir = File::open(config_dir)?;
    let deadline = Instant::now() + timeout;
    loop {
        match dir.try_lock() {
            Ok(()) => return Ok(Some(dir)),
            Err(TryLockError::WouldBlock) if Instant::now() >= deadline => return Ok(None),
            Err(TryLockError::WouldBlock) => std::thread::sleep(RETRY_INTERVAL),
            Err(TryLockError::Error(error)) => return Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Covers two concurrent runs of 'rota cluster start' without systemd.
    #[test]
    fn one_daemon_has_one_supervisor() {
        let dir = tempfile::tempdir().unwrap();
        let first = lock(dir.path(), Duration::ZERO).unwrap();
        assert!(first.is_some());
        assert!(lock(dir.path(), Duration::ZERO).unwrap().is_none());
        drop(first);
        // A process spawned by another test may hold the descriptor briefly.
        assert!(lock(dir.path(), EXIT_TIMEOUT).unwrap().is_some(), "it has ended");
    }
}
