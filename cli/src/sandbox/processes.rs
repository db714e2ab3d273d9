//! Finds a sandbox's processes by a mark in their environment.
//!
//! Even detached processes inherit the mark, so all processes of a host can be found without root.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::error::Error;

/// The variable that holds the mark: the directory of the host that the process is part of.
pub const MARK: &str = "ROTA_SANDBOX_HOST";

/// How long killed processes may take to be gone; the kernel may be busy.
const PATIENCE: Duration = Duration::from_secs(10);

/// Selects processes by mark.
#[derive(Clone, Copy)]
pub enum Whose<'a> {
    /// Exactly this mark.
    Of(&'a Path),
    /// Every mark below this directory.
    Below(&'a Path),
}

impl Whose<'_> {
    fn matches(self, mark: &[u8]) -> bool {
        match self {
            Self::Of(dir) => mark == dir.as_os_str().as_bytes(),
            Self::Below(dir) => mark
                .strip_prefix(dir.as_os_str().as_bytes())
                .is_some_and(|rest| rest.starts_with(b"/")),
        }
    }
}

/// This user's live processes with a matching mark. Zombies have no environment and are not found.
pub fn find(whose: Whose) -> Vec<Pid> {
    let me = nix::unistd::geteuid().as_raw();
    let own = nix::unistd::getpid();
    let Ok(entries) = fs::read_dir("/proc") else { return Vec::new() };
    entries
        .flatten()
        .filter_map(|entry| {
            let pid: i32 = entry.file_name().to_str()?.parse().ok()?;
            let ours = entry.metadata().ok()?.uid() == me;
            let marked = ours && has_mark(&entry.path(), whose);
            (marked && Pid::from_raw(pid) != own).then_some(Pid::from_raw(pid))
        })
        .collect()
}

fn has_mark(process: &Path, whose: Whose) -> bool {
    let Ok(environment) = fs::read(process.join("environ")) else { return false };
    environment.split(|byte| *byte == 0).any(|variable| {
        variable
            .strip_prefix(MARK.as_bytes())
            .and_then(|rest| rest.strip_prefix(b"="))
            .is_some_and(|mark| whose.matches(mark))
    })
}

/// Kills the matching processes, including new ones, and waits until they have released files and ports.
///
/// # Errors
/// When some do not exit in time.
pub fn kill_all(whose: Whose) -> Result<(), Error> {
    // A process in the middle of exec(2) shows no environment for a moment.
    const EMPTY_LOOKS: u32 = 4;
    let deadline = Instant::now() + PATIENCE;
    let mut empty_looks = 0;
    // A dying process loses its mark before its locks, much earlier if a thread is waiting for the disk.
    let mut dying = BTreeSet::new();
    loop {
        let found = find(whose);
        dying.extend(&found);
        dying.retain(|pid| !has_ended(*pid));
        empty_looks = if found.is_empty() && dying.is_empty() { empty_looks + 1 } else { 0 };
        if empty_looks == EMPTY_LOOKS {
            return Ok(());
        }
        if !dying.is_empty() && Instant::now() > deadline {
            return Err(Error::TimedOut(format!("processes {dying:?} cannot be killed")));
        }
        signal(&found, Signal::SIGKILL);
        std::thread::sleep(Duration::from_millis(1));
    }
}

/// Whether a process is gone or a zombie. The state covers only its first thread, so threads are counted too.
fn has_ended(pid: Pid) -> bool {
    let threads = || fs::read_dir(format!("/proc/{pid}/task")).map_or(0, Iterator::count);
    matches!(state(pid), None | Some('Z' | 'X')) && threads() <= 1
}

/// Sends a signal to each; those that have ended meanwhile do not matter.
pub fn signal(pids: &[Pid], signal: Signal) {
    for pid in pids {
        let _ = kill(*pid, signal);
    }
}

/// The state letter that the kernel shows for a process (`T`: stopped).
pub fn state(pid: Pid) -> Option<char> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit(')').next()?.trim_start().chars().next()
}

/// The name of its program.
pub fn program(pid: Pid) -> Option<String> {
    fs::read_to_string(format!("/proc/{pid}/comm")).ok().map(|name| name.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Read;
    use std::process::{Command, Stdio};

    #[test]
    fn marked_processes_are_found_and_killed_with_their_children() {
        let dir = tempfile::tempdir().unwrap();
        let host = dir.path().join("n1");
        let mut child = Command::new("sh")
            .args(["-c", "setsid sleep 600 & sleep 600"])
            .env(MARK, &host)
            .spawn()
            .unwrap();
        // Until all have passed exec(2), which hides the environment for a moment.
        let finds_three = |whose: Whose| {
            let deadline = Instant::now() + PATIENCE;
            while find(whose).len() != 3 && Instant::now() < deadline {
                std::thread::yield_now();
            }
            Instant::now() < deadline
        };
        assert!(finds_three(Whose::Of(&host)));
        assert!(finds_three(Whose::Below(dir.path())));
        assert_eq!(find(Whose::Of(&dir.path().join("n"))).len(), 0);
        kill_all(Whose::Of(&host)).unwrap();
        assert_eq!(find(Whose::Below(dir.path())).len(), 0);
        child.wait().unwrap();
    }

    /// Freeing a large allocation delays the exit, as a slow disk would.
    #[test]
    fn kill_waits_until_file_locks_are_released() {
        let dir = tempfile::tempdir().unwrap();
        let (host, log) = (dir.path().join("n1"), dir.path().join("log"));
        // Only the child opens the file: other tests' children would briefly inherit a descriptor opened here.
        let mut child = Command::new("flock")
            .arg("--no-fork")
            .arg(&log)
            .args(["dd", "if=/dev/zero", "bs=1G", "count=1", "iflag=fullblock"])
            .env(MARK, &host)
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        kill_all(Whose::Of(&host)).unwrap();
        fs::File::open(&log).unwrap().try_lock().unwrap();
        child.wait().unwrap();
    }
}
