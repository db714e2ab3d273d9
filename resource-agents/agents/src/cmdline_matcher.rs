//! Finds a resource's processes by their command line. PID files are not used, because they can be lost, be stale or
//! name a reused PID.

use std::fs;
use std::path::PathBuf;
use std::thread::sleep;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::ocf::Failure;

/// The polling interval while waiting for processes to exit.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The processes whose command line contains the arguments in `mark` consecutively.
pub struct CmdlineMatcher {
    /// Arguments unique to the resource, such as `-p` and a path with the resource's name.
    pub mark: Vec<String>,
}

impl CmdlineMatcher {
    /// The matching processes in this PID and network namespace.
    pub fn processes(&self) -> Vec<Pid> {
        let own = namespaces("self");
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let is_ours = |pid: &Pid| {
            let line = command_line(*pid);
            let args: Vec<&[u8]> = line.split(|byte| *byte == 0).collect();
            let mut windows = args.windows(self.mark.len());
            windows.any(|args| args.iter().zip(&self.mark).all(|(a, b)| *a == b.as_bytes()))
                && namespaces(&pid.to_string()) == own
        };
        pids.map(Pid::from_raw).filter(is_ours).collect()
    }

    /// Sends each signal in turn to the remaining processes, and waits up to its duration for them to exit.
    ///
    /// # Errors
    /// If a process remains after the last step.
    pub fn terminate(&self, steps: &[(Signal, Duration)]) -> Result<(), Failure> {
        for (signal, timeout) in steps {
            let mut left = self.processes();
            for pid in &left {
                // The process may have just exited.
                let _ = kill(*pid, *signal);
            }
            let until = Instant::now() + *timeout;
            while !left.is_empty() && Instant::now() < until {
                sleep(POLL_INTERVAL);
                left.retain(|pid| !command_line(*pid).is_empty());
            }
        }
        match self.processes().first() {
            Some(pid) => Err(Failure::generic(format!("could not terminate process {pid}"))),
            None => Ok(()),
        }
    }
}

/// The NUL-terminated arguments. Empty for a process that has exited, including a zombie.
fn command_line(pid: Pid) -> Vec<u8> {
    fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default()
}

/// The PID and network namespaces, which distinguish a container's processes with the same command line.
fn namespaces(pid: &str) -> [Option<PathBuf>; 2] {
    ["pid", "net"].map(|kind| fs::read_link(format!("/proc/{pid}/ns/{kind}")).ok())
}
