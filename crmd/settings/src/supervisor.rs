//! The lock by which one supervisor at most looks after a host's daemon.
//!
//! It lies on the directory of the settings, which nobody empties while the daemon runs, and no program that is
//! started by its holder has it.

use std::fs::{File, TryLockError};
use std::path::Path;
use std::time::{Duration, Instant};

/// How long a supervisor may take to end when its daemon has.
pub const ENDS_WITHIN: Duration = Duration::from_secs(5);

/// How often the lock is tried.
const TRY_AGAIN: Duration = Duration::from_millis(20);

/// Keeps supervisors from the daemon of these settings as long as the file is open. None if one still has the lock
/// when `patience` is over.
///
/// # Errors
/// When the directory cannot be opened, or its file system knows no locks.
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

    /// 'rota cluster start' twice at once, where there is no systemd.
    #[test]
    fn one_daemon_has_one_supervisor() {
        let place = tempfile::tempdir().unwrap();
        let first = lock(place.path(), Duration::ZERO).unwrap();
        assert!(first.is_some());
        assert!(lock(place.path(), Duration::ZERO).unwrap().is_none());
        drop(first);
        // A process that another test begins may have the file for a moment.
        assert!(lock(place.path(), ENDS_WITHIN).unwrap().is_some(), "it has ended");
    }
}
