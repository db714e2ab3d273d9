//! The lock that allows only one supervisor per daemon.
//!
//! It is taken on the settings directory, which is not emptied while the daemon runs. Child processes do not inherit
//! it.

use std::fs::{File, TryLockError};
use std::path::Path;
use std::time::{Duration, Instant};

/// How long a supervisor may take to exit after its daemon.
pub const ENDS_WITHIN: Duration = Duration::from_secs(5);

/// How often the lock is tried.
const TRY_AGAIN: Duration = Duration::from_millis(20);

/// Takes the lock, which is held until the file is closed. Returns `None` if another process still holds it after
/// `patience`.
///
/// # Errors
/// If the directory cannot be opened, or its file system does not support locks.
pub fn lock(settings: &Path, patience: Duration) -> std::io::Result<Option<File>> {
    let place = File::open(settings)?;
    let deadline = Instant::now() + patience;
    loop {
        match place.try_lock() {
            Ok(()) => return Ok(Some(place)),
            Err(TryLockError::WouldBlock) if Instant::now() >= deadline => return Ok(None),
            Err(TryLockError::WouldBlock) => std::thread::sleep(TRY_AGAIN),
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
        let place = tempfile::tempdir().unwrap();
        let first = lock(place.path(), Duration::ZERO).unwrap();
        assert!(first.is_some());
        assert!(lock(place.path(), Duration::ZERO).unwrap().is_none());
        drop(first);
        // A process spawned by another test may hold the descriptor briefly.
        assert!(lock(place.path(), ENDS_WITHIN).unwrap().is_some(), "it has ended");
    }
}
