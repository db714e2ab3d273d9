//! The keeper is the parent process of one agent. It outlives the daemon and records how the agent ended.
//!
//! The keeper also holds the read ends of the agent's pipes, so that the agent gets no SIGPIPE if the daemon dies, and
//! a new daemon can reopen them.
//!
//! Called as `KEEPER RESULT-FILE PROGRAM ARGS...`. The daemon waits for it as if it were the agent.

use std::ffi::OsString;
use std::fs::File;
use std::io::Write;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Command;

use nix::sys::signal::{SigSet, Signal, killpg};
use nix::sys::stat::{Mode, umask};
use nix::unistd::{Pid, getpgrp, getpid};

use crate::child::ExitKind;
use crate::limits::SPAWN_RETRY_DELAY;
use rota_system::process::is_transient;

/// What the keeper exits with when it could not start the agent.
const NOT_STARTED: u8 = 127;

/// The umask that agents have under Pacemaker, so that other users cannot read the files that they create.
const AGENT_UMASK: Mode = Mode::from_bits_truncate(0o026);

/// The prefix of the process group ID, which the result file holds until there is a result.
const GROUP_PREFIX: &str = "group";

/// The environment variable from which a daemon without a journal learns a running agent's timeout and resource.
pub(crate) const KEEPER_LABEL_VAR: &str = "ROTA_KEEPS";

/// Runs the agent and returns its exit code. If the agent is killed, the keeper kills its whole group, including
/// itself.
///
/// `args` are the result file, the program and its arguments.
pub fn main(args: impl IntoIterator<Item = OsString>) -> u8 {
    let mut args = args.into_iter();
    let (Some(result), Some(program)) = (args.next(), args.next()) else {
        return NOT_STARTED;
    };
    // Record the process group, so that a new daemon can find the agent even if this process is killed.
    let _ = write_line(Path::new(&result), &format!("{GROUP_PREFIX} {}", std::process::id()));
    let _pipes = [File::open("/proc/self/fd/1"), File::open("/proc/self/fd/2")];
    umask(AGENT_UMASK);
    let mut command = Command::new(program);
    command.args(args).env_remove(KEEPER_LABEL_VAR);
    let agent = loop {
        match command.spawn() {
            // Retry without a limit, because the daemon kills this process at the action's timeout.
            Err(error) if is_transient(&error) => std::thread::sleep(SPAWN_RETRY_DELAY),
            done => break done,
        }
    };
    // Signals to the group are meant for the agent. Block them only after the spawn, or the agent and its services
    // would inherit the mask.
    let _ = SigSet::all().thread_block();
    let exit = match agent.and_then(|mut agent| agent.wait()) {
        Ok(status) => match (status.code(), status.signal()) {
            (Some(code), _) => ExitKind::Exited(code),
            (None, signal) => ExitKind::Signaled(signal.unwrap_or_default()),
        },
        Err(error) => ExitKind::Failed(error.to_string()),
    };
    // A write error cannot be reported. The missing result then counts as lost.
    let _ = write_result(Path::new(&result), &exit);
    if matches!(exit, ExitKind::Signaled(_)) && getpgrp() == getpid() {
        // Kill the group: the action counts as finished, so a surviving child such as `mount` could start the service
        // after the next stop. This process dies too, which tells the daemon that the group was killed.
        let _ = killpg(getpgrp(), Signal::SIGKILL);
    }
    match exit {
        ExitKind::Exited(code) => u8::try_from(code).unwrap_or(u8::MAX),
        ExitKind::Signaled(signal) => u8::try_from(128 + signal).unwrap_or(u8::MAX),
        ExitKind::Failed(_) | ExitKind::TimedOut | ExitKind::Cancelled | ExitKind::Lost => {
            NOT_STARTED
        }
    }
}

fn write_result(path: &Path, exit: &ExitKind) -> std::io::Result<()> {
    let text = match exit {
        ExitKind::Exited(code) => format!("exit {code}"),
        ExitKind::Signaled(signal) => format!("signal {signal}"),
        ExitKind::Failed(why) => format!("failed {}", why.replace('\n', " ")),
        ExitKind::TimedOut | ExitKind::Cancelled | ExitKind::Lost => return Ok(()),
    };
    write_line(path, &text)
}

fn write_line(path: &Path, text: &str) -> std::io::Result<()> {
    let mut file = File::options().write(true).create(true).truncate(true).open(path)?;
    file.write_all(format!("{text}\n").as_bytes())
}

/// The process group of an agent whose keeper has written no result.
pub(crate) fn read_group(path: &Path) -> Option<Pid> {
    let text = std::fs::read_to_string(path).ok()?;
    let (kind, value) = text.strip_suffix('\n')?.split_once(' ')?;
    value.parse().ok().filter(|group| kind == GROUP_PREFIX && *group > 1).map(Pid::from_raw)
}

/// Reads a keeper's result, or returns `None` if it is incomplete or invalid.
pub(crate) fn read_result(path: &Path) -> Option<ExitKind> {
    let text = std::fs::read_to_string(path).ok()?;
    let (kind, value) = text.strip_suffix('\n')?.split_once(' ')?;
    match kind {
        "exit" => value.parse().ok().map(ExitKind::Exited),
        "signal" => value.parse().ok().map(ExitKind::Signaled),
        "failed" => Some(ExitKind::Failed(value.to_owned())),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agent_starts_with_no_blocked_signals() {
        let dir = tempfile::tempdir().unwrap();
        let seen = dir.path().join("seen");
        let script = format!("grep SigBlk /proc/self/status > {}", seen.display());
        let result = dir.path().join("7.result");
        let argv = [result.as_os_str(), "/bin/sh".as_ref(), "-c".as_ref(), script.as_ref()];
        assert_eq!(main(argv.map(ToOwned::to_owned)), 0);
        let seen = std::fs::read_to_string(seen).unwrap();
        assert_eq!(seen.trim_start_matches("SigBlk:").trim().trim_matches('0'), "", "{seen}");
    }

    #[test]
    fn result_file_round_trips() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("7.result");
        assert_eq!(read_result(&path), None);
        for exit in
            [ExitKind::Exited(7), ExitKind::Signaled(9), ExitKind::Failed("no such\nfile".into())]
        {
            write_result(&path, &exit).unwrap();
            let expected = match exit {
                ExitKind::Failed(_) => ExitKind::Failed("no such file".into()),
                other => other,
            };
            assert_eq!(read_result(&path), Some(expected));
        }
        std::fs::write(&path, "exit 1").unwrap();
        assert_eq!(read_result(&path), None, "a line without its end is half a line");
    }
}
