//! File locks that make client writes and a daemon reload mutually exclusive.
//!
//! A client that loses its connection cannot tell whether its write was applied. So each write holds a shared lock
//! until the reply is read, and the daemon is replaced only under the exclusive lock. The kernel releases the locks
//! on `exec` and on exit, so a crash leaves nothing to clean up.
//!
//! The locks are open file description locks on single bytes of one file. An exclusive lock needs write access, so a
//! user who may only read the configuration cannot block writes.

use std::fs::{File, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, fcntl};
use nix::libc;

/// Name of the lock file, beside the daemon's socket.
pub const LOCK_FILE: &str = "reload.lock";

/// Name of the file, beside the daemon's socket, that says why the last reload was refused.
pub const REFUSAL_FILE: &str = "reload-refused";

/// How long a re-executed daemon may take to serve again; it opens the Raft log first.
pub const START_TIMEOUT: Duration = Duration::from_secs(40);

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The locks. The numbers are offsets in the file, which different releases must agree on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lock {
    /// Shared by writes in flight; exclusive while the daemon is replaced.
    Writes = 0,
    /// Holds back new writes, which would otherwise starve a reload that waits for [`Lock::Writes`].
    Turnstile = 1,
    /// Held by `rotad reload`.
    Command = 2,
    /// Held by a re-executed daemon until it accepts requests.
    Starting = 3,
    /// Held by a running daemon to show that it pauses writes itself during a reload. Early releases do not.
    Daemon = 4,
}

/// Releases a lock when dropped.
#[derive(Debug)]
pub struct Guard {
    _file: File,
}

/// The lock file of one daemon.
#[derive(Clone, Debug)]
pub struct Locks {
    path: PathBuf,
    socket: PathBuf,
}

impl Locks {
    /// The locks of the daemon that listens on `socket`.
    pub fn for_socket(socket: &Path) -> Self {
        let socket = socket.canonicalize().unwrap_or_else(|_| socket.to_owned());
        Self { path: socket.with_file_name(LOCK_FILE), socket }
    }

    /// Takes these locks exclusively, in order. Creates the file, readable by the socket's group.
    ///
    /// # Errors
    /// [`io::ErrorKind::TimedOut`] if another process still holds one after `timeout`, or a file system error.
    pub fn acquire(&self, locks: &[Lock], timeout: Duration) -> io::Result<Guard> {
        let file = File::options().append(true).create(true).mode(0o640).open(&self.path)?;
        file.set_permissions(Permissions::from_mode(0o640))?;
        if let Ok(socket) = self.socket.metadata() {
            fchown(&file, Some(socket.uid()), Some(socket.gid()))?;
        }
        let deadline = Instant::now() + timeout;
        locks.iter().try_for_each(|lock| set_lock(&file, *lock, libc::F_WRLCK, deadline))?;
        Ok(Guard { _file: file })
    }

    /// Holds back new writes and waits for those in flight.
    ///
    /// # Errors
    /// As [`Locks::acquire`].
    pub fn pause_writes(&self, timeout: Duration) -> io::Result<Guard> {
        self.acquire(&[Lock::Turnstile, Lock::Writes], timeout)
    }

    /// Waits while writes are paused, then keeps the daemon from being replaced.
    ///
    /// # Errors
    /// If the daemon has no lock file, or writes are still paused after [`START_TIMEOUT`].
    pub fn begin_write(&self) -> io::Result<Guard> {
        let (file, deadline) = (File::open(&self.path)?, Instant::now() + START_TIMEOUT);
        set_lock(&file, Lock::Turnstile, libc::F_RDLCK, deadline)?;
        set_lock(&file, Lock::Writes, libc::F_RDLCK, deadline)?;
        set_lock(&file, Lock::Turnstile, libc::F_UNLCK, deadline)?;
        Ok(Guard { _file: file })
    }

    /// Whether this lock is held exclusively.
    pub fn is_held(&self, lock: Lock) -> bool {
        let mut found = byte_range_lock(lock, libc::F_RDLCK);
        let Ok(file) = File::open(&self.path) else { return false };
        fcntl(&file, FcntlArg::F_OFD_GETLK(&mut found)).is_ok()
            && libc::c_int::from(found.l_type) != libc::F_UNLCK
    }

    /// Whether a reload is in progress, in which case an unresponsive daemon will answer again soon.
    pub fn is_reloading(&self) -> bool {
        [Lock::Command, Lock::Writes, Lock::Starting].into_iter().any(|lock| self.is_held(lock))
    }
}

fn set_lock(file: &File, lock: Lock, kind: libc::c_int, deadline: Instant) -> io::Result<()> {
    loop {
        match fcntl(file, FcntlArg::F_OFD_SETLK(&byte_range_lock(lock, kind))) {
            Err(Errno::EAGAIN) if Instant::now() < deadline => std::thread::sleep(POLL_INTERVAL),
            Err(Errno::EAGAIN) => return Err(io::ErrorKind::TimedOut.into()),
            result => return Ok(result.map(drop)?),
        }
    }
}

fn byte_range_lock(lock: Lock, kind: libc::c_int) -> libc::flock {
    libc::flock {
        l_type: kind as libc::c_short,
        l_whence: libc::SEEK_SET as libc::c_short,
        l_start: lock as libc::off_t,
        l_len: 1,
        l_pid: 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pausing_waits_for_writes_in_flight_and_a_failed_pause_blocks_no_writes() {
        let dir = tempfile::tempdir().unwrap();
        let locks = Locks::for_socket(&dir.path().join("rota.sock"));
        let _daemon = locks.acquire(&[Lock::Daemon], Duration::ZERO).unwrap();
        let first = locks.begin_write().unwrap();
        assert_eq!(locks.pause_writes(Duration::ZERO).unwrap_err().kind(), io::ErrorKind::TimedOut);
        let second = locks.begin_write().unwrap();
        assert!(!locks.is_reloading());
        drop((first, second));
        let _paused = locks.pause_writes(START_TIMEOUT).unwrap();
        assert!(locks.is_reloading());
    }
}
