//! Starting a process, aside from the thread that asks for it.
//!
//! The kernel reads a program from the disk before it says that it runs. On a slow disk that takes seconds, on a
//! dead one it never ends; and on the thread that asks peers are answered, who take a silent node for lost.
//!
//! Spawned by `posix_spawn` (std takes that road as long as nothing runs between fork and exec), so that a big
//! daemon pays no page tables for each agent.

use std::io;
use std::os::fd::OwnedFd;
use std::process::Stdio;
use std::sync::Arc;

use nix::sys::signal::Signal;
use nix::unistd::Pid;
use tokio::net::unix::pipe::Receiver;
use tokio::process::{Child, Command};
use tokio::sync::Notify;
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::{Instant, sleep_until};

use crate::child::{End, Invocation, signal_group};
use crate::limits::SPAWN_AGAIN;

/// A process, and the reading ends of its two outputs.
pub(crate) type Spawned = (Child, Receiver, Receiver);

/// Starts it; where the host is short of something for the moment it is tried again, as long as the
/// action may take. That the manager ran out of files is no failure of the service. The error is how it ended
/// without having begun.
pub(crate) async fn begin(
    invocation: Invocation,
    stdin: fn() -> Stdio,
    deadline: Instant,
    stop: &Notify,
) -> Result<Spawned, End> {
    let invocation = Arc::new(invocation);
    loop {
        let asked = Arc::clone(&invocation);
        let mut spawning = spawn_blocking(move || spawn(&asked, stdin()));
        let spawned = tokio::select! {
            spawned = &mut spawning => spawned.unwrap_or_else(|lost| Err(io::Error::other(lost))),
            () = sleep_until(deadline) => {
                end_when_begun(spawning);
                return Err(End::TimedOut);
            }
            () = stop.notified() => {
                end_when_begun(spawning);
                return Err(End::Cancelled);
            }
        };
        let error = match spawned {
            Ok(spawned) => return Ok(spawned),
            Err(error) => error,
        };
        if !is_passing(&error) || Instant::now() + SPAWN_AGAIN >= deadline {
            return Err(End::Failed(error.to_string()));
        }
        tracing::warn!(%error, program = %invocation.program.display(), "could not start the agent; retrying");
        tokio::select! {
            () = sleep_until(Instant::now() + SPAWN_AGAIN) => {}
            () = stop.notified() => return Err(End::Failed(error.to_string())),
        }
    }
}

/// Whether the same call may well succeed a moment later.
pub fn is_passing(error: &io::Error) -> bool {
    use nix::errno::Errno::{EAGAIN, EMFILE, ENFILE, ENOMEM, ETXTBSY};
    let passing = [EAGAIN, EMFILE, ENFILE, ENOMEM, ETXTBSY].map(|errno| errno as i32);
    error.raw_os_error().is_some_and(|errno| passing.contains(&errno))
}

fn spawn(invocation: &Invocation, stdin: Stdio) -> io::Result<Spawned> {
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
    let child = command.spawn()?;
    let receiver = |reader: io::PipeReader| Receiver::from_owned_fd(OwnedFd::from(reader));
    Ok((child, receiver(stdout)?, receiver(stderr)?))
}

/// Its action counts as over: what begins after all ends at once.
fn end_when_begun(spawning: JoinHandle<io::Result<Spawned>>) {
    // What has not come to its turn need not.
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
    fn only_what_the_host_is_short_of_for_the_moment_is_tried_again() {
        use nix::errno::Errno::{E2BIG, EACCES, EAGAIN, EMFILE, ENFILE, ENOENT, ENOMEM};
        let of = |errno| is_passing(&io::Error::from(errno));
        assert!([EMFILE, ENFILE, EAGAIN, ENOMEM].into_iter().all(of));
        assert!(![E2BIG, ENOENT, EACCES].into_iter().any(of));
    }
}
