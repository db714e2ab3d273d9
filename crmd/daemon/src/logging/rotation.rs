//! Rotates the daemon log on hosts without a journal.

use std::fs::File;
use std::io;
use std::os::fd::{AsFd, AsRawFd};
use std::time::Duration;

use nix::fcntl::{FcntlArg, OFlag, fcntl};

/// The log's file name. Standard output is rotated only if it goes to a file of this name.
const LOG_FILE_NAME: &str = "rotad.log";

/// The size at which the log is rotated. One old file is kept.
const BYTES_MAX: u64 = 64 << 20;

const POLL_INTERVAL: Duration = Duration::from_secs(60);

/// Starts a thread that rotates standard output, if that is `rotad.log`.
pub fn start() -> io::Result<()> {
    let run = || {
        loop {
            if let Err(error) = rotate(io::stdout(), BYTES_MAX) {
                tracing::warn!(%error, "could not rotate rotad.log");
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    };
    std::thread::Builder::new().name("log".to_owned()).spawn(run).map(drop)
}

/// Rotates a log above `bytes_max` by copying and truncating it, because the daemon keeps the file open.
fn rotate(log: impl AsFd, bytes_max: u64) -> io::Result<()> {
    let log = log.as_fd();
    let path = std::fs::read_link(format!("/proc/self/fd/{}", log.as_raw_fd()))?;
    // Require `O_APPEND`: without it, the first write after truncation would leave a hole.
    let flags = OFlag::from_bits_retain(fcntl(log, FcntlArg::F_GETFL)?);
    let is_ours = path.ends_with(LOG_FILE_NAME) && flags.contains(OFlag::O_APPEND);
    if !is_ours || path.metadata()?.len() <= bytes_max {
        return Ok(());
    }
    let rotated = path.with_extension("log.1");
    let copied = std::fs::copy(&path, &rotated);
    if copied.is_err() {
        // Delete the partial copy: free disk space matters more than old log lines.
        let _ = std::fs::remove_file(&rotated);
    }
    File::options().write(true).open(&path)?.set_len(0)?;
    copied.map(drop)
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    #[test]
    fn a_long_log_is_rotated_while_open() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("rotad.log");
        let mut log = File::options().create(true).append(true).open(&path).unwrap();
        let both =
            || [&path, &path.with_extension("log.1")].map(|p| std::fs::read_to_string(p).ok());
        for (text, now, kept) in [
            ("short", "short", None),
            (", then long", "", Some("short, then long")),
            ("anew", "anew", Some("short, then long")),
        ] {
            log.write_all(text.as_bytes()).unwrap();
            rotate(&log, 8).unwrap();
            assert_eq!(both(), [Some(now.to_owned()), kept.map(str::to_owned)]);
        }
    }

    #[test]
    fn other_log_files_are_not_rotated() {
        let dir = tempfile::tempdir().unwrap();
        for (name, appends) in [("messages", true), ("rotad.log", false)] {
            let path = dir.path().join(name);
            std::fs::write(&path, "rather long").unwrap();
            let log = File::options().write(true).append(appends).open(&path).unwrap();
            rotate(&log, 8).unwrap();
            assert_eq!(std::fs::read_to_string(&path).unwrap(), "rather long", "{name}");
        }
    }
}
