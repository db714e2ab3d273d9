//! Servers that belong to one resource, found by their command line and by nothing else: files with
//! process numbers can be lost, left over, or name somebody else by now.

use std::fs;
use std::path::PathBuf;
use std::thread::sleep;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::ocf::Failure;

/// How often it is looked whether something has ended.
const LOOK: Duration = Duration::from_millis(10);

/// The processes whose command line has `mark`, word by word.
pub struct Instance {
    /// Words that no other resource uses, such as `-p` and a path with the resource's name.
    pub mark: Vec<String>,
}

impl Instance {
    /// All of them.
    pub fn processes(&self) -> Vec<Pid> {
        let own = namespaces("self");
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let is_ours = |pid: &Pid| {
            let line = command_line(*pid);
            let words: Vec<&[u8]> = line.split(|byte| *byte == 0).collect();
            let mut places = words.windows(self.mark.len());
            places.any(|words| words.iter().zip(&self.mark).all(|(a, b)| *a == b.as_bytes()))
                && namespaces(&pid.to_string()) == own
        };
        pids.map(Pid::from_raw).filter(is_ours).collect()
    }

    /// Sends the signals one after the other, each to all that are left, and waits after each as
    /// long as it says. Returns as soon as nothing is left.
    ///
    /// # Errors
    /// When something is still there at the end.
    pub fn end(&self, steps: &[(Signal, Duration)]) -> Result<(), Failure> {
        for (signal, patience) in steps {
            let mut left = self.processes();
            for pid in &left {
                // Who has just gone needs no signal.
                let _ = kill(*pid, *signal);
            }
            let until = Instant::now() + *patience;
            while !left.is_empty() && Instant::now() < until {
                sleep(LOOK);
                left.retain(|pid| !command_line(*pid).is_empty());
            }
        }
        match self.processes().first() {
            Some(pid) => Err(Failure::generic(format!("could not terminate process {pid}"))),
            None => Ok(()),
        }
    }
}

/// Its words, each with a zero at its end. None when it is dead, also before its parent noticed.
fn command_line(pid: Pid) -> Vec<u8> {
    fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default()
}

/// What a host has of its own: a container's processes are seen from outside with the same command
/// line.
fn namespaces(pid: &str) -> [Option<PathBuf>; 2] {
    ["pid", "net"].map(|kind| fs::read_link(format!("/proc/{pid}/ns/{kind}")).ok())
}
