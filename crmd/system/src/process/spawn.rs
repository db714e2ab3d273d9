//! Spawns a process on a blocking thread.
//!
//! A spawn returns only after the kernel has read the program, which takes seconds on a slow disk and never ends on a
//! dead one. The calling thread also answers peers, which would consider the node lost.
//!
//! std uses `posix_spawn` as long as no code runs between fork and exec, so a large daemon does not copy its page
//! tables for each agent.

use std::io;
use std::os::fd::OwnedFd;
use std::process::Stdio;
use std::sync::Arc;

use nix::libc;
use nix::sys::signal::Signal;
use nix::unistd::Pid;
use tokio::net::unix::pipe::Receiver;
use tokio::process::{Child, Command};
use tokio::sync::Notify;
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::{Instant, sleep_until};

use crate::process::child::{ExitKind, Invocation, signal_group};
use crate::process::limits::SPAWN_RETRY_DELAY;

/// A child process, with the read ends of its stdout and stderr pipes.
pub(crate) type ChildWithPipes = (Child, Receiver, Receiver);

/// Spawns the process, retrying transient errors until the deadline. The daemon running out of file descriptors is not
/// a failure of the resource.
pub(crate) async fn spawn_with_retries(
    invocation: Invocation,
    stdin: fn() -> Stdio,
    deadline: Instant,
    cancel: &Notify,
) -> Result<ChildWithPipes, ExitKind> {
    let invocation = Arc::new(invocation);
    loop {
        let shared = Arc::clone(&invocation);
        let mut spawning = spawn_blocking(move || spawn(&shared, stdin()));
        let spawned = tokio::select! {
            spawned = &mut spawning => spawned.unwrap_or_else(|lost| Err(io::Error::other(lost))),
            () = sleep_until(deadline) => {
                kill_once_spawned(spawning);
                return Err(ExitKind::TimedOut);
            }
            () = cancel.notified() => {
                kill_once_spawned(spawning);
                return Err(ExitKind::Cancelled);
            }
        };
        let error = match spawned {
            Ok(spawned) => return Ok(spawned),
            Err(error) => error,
        };
        if !is_transient(&error) || Instant::now() + SPAWN_RETRY_DELAY >= deadline {
            return Err(ExitKind::Failed(error.to_string()));
        }
        tracing::warn!(%error, program = %invocation.program.display(), "could not start the agent; retrying");
        tokio::select! {
            () = sleep_until(Instant::now() + SPAWN_RETRY_DELAY) => {}
            () = cancel.notified() => return Err(ExitKind::Failed(error.to_string())),
        }
    }
}

/// Whether a spawn error is transient, so that a retry may succeed.
pub fn is_transient(error: &io::Error) -> bool {
    use nix::errno::Errno::{EAGAIN, EMFILE, ENFILE, ENOMEM, ETXTBSY};
    let transient = [EAGAIN, EMFILE, ENFILE, ENOMEM, ETXTBSY].map(|errno| errno as i32);
    error.raw_os_error().is_some_and(|errno| transient.contains(&errno))
}

fn spawn(invocation: &Invocation, stdin: Stdio) -> io::Result<ChildWithPipes> {
    let (stdout, stdout_writer) = io::pipe()?;
    let (stderr, stderr_writer) = io::pipe()?;
    let mut command = Command::new(&invocation.program);
    command
        .args(&invocation.args)
        .env_clear()
        .envs(&invocation.env)
        .current_dir("/")
        .process_group(0)
        .stdin(stdin)
        .stdout(stdout_writer)
        .stderr(stderr_writer);
    reset_priority_on_fork();
    let child = command.spawn()?;
    let receiver = |reader: io::PipeReader| Receiver::from_owned_fd(OwnedFd::from(reader));
    Ok((child, receiver(stdout)?, receiver(stderr)?))
}

/// Keeps this thread's children from inheriting a real-time policy or a negative nice value. Agents and their services
/// would otherwise outrank the heartbeats. A failure must not prevent the action.
#[expect(unsafe_code, reason = "nix wraps none of these calls")]
fn reset_priority_on_fork() {
    let mut param = libc::sched_param { sched_priority: 0 };
    // SAFETY: `param` outlives the calls. On Linux, 0 is the calling thread.
    unsafe {
        let policy = libc::sched_getscheduler(0);
        if policy >= 0 && libc::sched_getparam(0, &raw mut param) == 0 {
            libc::sched_setscheduler(0, policy | libc::SCHED_RESET_ON_FORK, &raw const param);
        }
    }
}

/// Kills the process if its spawn completes after the action has ended.
fn kill_once_spawned(spawning: JoinHandle<io::Result<ChildWithPipes>>) {
    // Cancel the spawn if it has not started.
    spawning.abort();
    tokio::spawn(async move {
        let Ok(Ok((child, ..))) = spawning.await else { return };
        if let Some(group) = child.id().and_then(|id| i32::try_from(id).ok()) {
            signal_group(Pid::from_raw(group), Signal::SIGKILL);
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_transient_spawn_errors_are_retried() {
        use nix::errno::Errno::{E2BIG, EACCES, EAGAIN, EMFILE, ENFILE, ENOENT, ENOMEM};
        let of = |errno| is_transient(&io::Error::from(errno));
        assert!([EMFILE, ENFILE, EAGAIN, ENOMEM].into_iter().all(of));
        assert!(![E2BIG, ENOENT, EACCES].into_iter().any(of));
    }
}
