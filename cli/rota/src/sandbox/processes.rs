//! Finds a sandbox's processes by a marker variable in their environment.
//!
//! Even detached processes inherit the marker variable, so all of a host's processes can be found without root.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rota_edit::error::Error;

/// The environment variable that marks a sandbox process. Its value is the directory of the process's host.
pub const HOST_MARKER_VAR: &str = rota_client::host::SANDBOX_HOST_VAR;

/// How long to wait for killed processes to exit, which can be slow on a busy machine.
const KILL_TIMEOUT: Duration = Duration::from_secs(10);

/// Selects processes by the directory in their `ROTA_SANDBOX_HOST` variable.
#[derive(Clone, Copy)]
pub enum ProcessFilter<'a> {
    /// Processes whose host directory is exactly this path.
    ExactDir(&'a Path),
    /// Processes whose host directory is anywhere under this path.
    UnderDir(&'a Path),
}

impl ProcessFilter<'_> {
    fn matches(self, marker: &[u8]) -> bool {
        match self {
            Self::ExactDir(dir) => marker == dir.as_os_str().as_bytes(),
            Self::UnderDir(dir) => marker
                .strip_prefix(dir.as_os_str().as_bytes())
                .is_some_and(|rest| rest.starts_with(b"/")),
        }
    }
}

/// This user's live processes that match `filter`. Zombies have no environment and are not found.
pub fn find_processes(filter: ProcessFilter) -> Vec<Pid> {
    let uid = nix::unistd::geteuid().as_raw();
    let own_pid = nix::unistd::getpid();
    let Ok(entries) = fs::read_dir("/proc") else { return Vec::new() };
    entries
        .flatten()
        .filter_map(|entry| {
            let pid: i32 = entry.file_name().to_str()?.parse().ok()?;
            let is_same_user = entry.metadata().ok()?.uid() == uid;
            let marked = is_same_user && has_marker(&entry.path(), filter);
            (marked && Pid::from_raw(pid) != own_pid).then_some(Pid::from_raw(pid))
        })
        .collect()
}

fn has_marker(process: &Path, filter: ProcessFilter) -> bool {
    let Ok(environment) = fs::read(process.join("environ")) else { return false };
    environment.split(|byte| *byte == 0).any(|variable| {
        variable
            .strip_prefix(HOST_MARKER_VAR.as_bytes())
            .and_then(|rest| rest.strip_prefix(b"="))
            .is_some_and(|marker| filter.matches(marker))
    })
}

/// Kills the matching processes, including new ones, and waits until they have released files and ports.
///
/// # Errors
/// When a killed process does not exit in time.
pub fn kill_all(filter: ProcessFilter) -> Result<(), Error> {
    // Require several empty scans, because a process briefly shows no environment during exec(2).
    const REQUIRED_EMPTY_SCANS: u32 = 4;
    let deadline = Instant::now() + KILL_TIMEOUT;
    let mut empty_scans = 0;
    // Track killed pids: a process loses its environment before its locks, long before if it is waiting for the disk.
    let mut dying = BTreeSet::new();
    loop {
        let found = find_processes(filter);
        dying.extend(&found);
        dying.retain(|pid| !has_exited(*pid));
        empty_scans = if found.is_empty() && dying.is_empty() { empty_scans + 1 } else { 0 };
        if empty_scans == REQUIRED_EMPTY_SCANS {
            return Ok(());
        }
        if !dying.is_empty() && Instant::now() > deadline {
            return Err(Error::TimedOut(format!("processes {dying:?} cannot be killed")));
        }
        signal_all(&found, Signal::SIGKILL);
        std::thread::sleep(Duration::from_millis(1));
    }
}

/// Whether a process is gone or a zombie. `/proc/PID/stat` covers only the main thread, so threads are counted too.
fn has_exited(pid: Pid) -> bool {
    let threads = || fs::read_dir(format!("/proc/{pid}/task")).map_or(0, Iterator::count);
    matches!(process_state(pid), None | Some('Z' | 'X')) && threads() <= 1
}

/// Sends `signal` to each process, ignoring those that have already exited.
pub fn signal_all(pids: &[Pid], signal: Signal) {
    for pid in pids {
        let _ = kill(*pid, signal);
    }
}

/// The state letter that the kernel shows for a process (`T`: stopped).
pub fn process_state(pid: Pid) -> Option<char> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit(')').next()?.trim_start().chars().next()
}

/// A process's program name, from `/proc/PID/comm`.
pub fn program_name(pid: Pid) -> Option<String> {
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
            .env(HOST_MARKER_VAR, &host)
            .spawn()
            .unwrap();
        // Until all have passed exec(2), which hides the environment for a moment.
        let finds_three = |filter: ProcessFilter| {
            let deadline = Instant::now() + KILL_TIMEOUT;
            while find_processes(filter).len() != 3 && Instant::now() < deadline {
                std::thread::yield_now();
            }
            Instant::now() < deadline
        };
        assert!(finds_three(ProcessFilter::ExactDir(&host)));
        assert!(finds_three(ProcessFilter::UnderDir(dir.path())));
        assert_eq!(find_processes(ProcessFilter::ExactDir(&dir.path().join("n"))).len(), 0);
        kill_all(ProcessFilter::ExactDir(&host)).unwrap();
        assert_eq!(find_processes(ProcessFilter::UnderDir(dir.path())).len(), 0);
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
            .env(HOST_MARKER_VAR, &host)
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        kill_all(ProcessFilter::ExactDir(&host)).unwrap();
        fs::File::open(&log).unwrap().try_lock().unwrap();
        child.wait().unwrap();
    }
}
