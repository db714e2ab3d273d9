//! Adds quorum queue replicas on a new member.
//!
//! Existing queues get no replica on a new member automatically. Adding them is slow, and fails for a queue with too
//! many replicas down. It therefore runs in the background, and the monitor restarts it until it succeeds.

use std::process::Stdio;
use std::thread;
use std::time::Duration;

use nix::sys::signal::Signal;

use super::meta::META;
use super::server::Server;
use crate::instance::Instance;
use crate::mark::Known;
use crate::ocf::{Call, Failure};
use crate::program;

/// The name of the background task.
pub const GROW: &str = "grow";

/// The delay after a failed attempt. Each attempt costs several seconds of CPU time.
const PAUSE: Duration = Duration::from_secs(300);

/// How long the killed task may take to exit.
const KILLING: Duration = Duration::from_secs(1);

/// Starts the background task unless it is running.
///
/// # Errors
/// If it cannot be started.
pub fn begin(call: &Call) -> Result<(), Failure> {
    if !instance(call).processes().is_empty() {
        return Ok(());
    }
    eprintln!(
        "some RabbitMQ quorum queues may have no replica on this node yet; adding the replicas \
         in the background"
    );
    program::begin(META.name, GROW, &[call.resource()], Stdio::null())
}

/// Kills the background task.
///
/// # Errors
/// If it does not exit.
pub fn end(call: &Call) -> Result<(), Failure> {
    instance(call).end(&[(Signal::SIGKILL, KILLING)])
}

fn instance(call: &Call) -> Instance {
    Instance { mark: [META.name, GROW, call.resource()].map(str::to_owned).to_vec() }
}

/// The background task. It has no timeout, because large queues take long to copy.
///
/// # Errors
/// If a queue still has no replica here.
pub fn grow(call: &Call) -> Result<(), Failure> {
    let asked = Server::tool("rabbitmq-queues").args(["grow", &Server::name(), "all"]).output();
    let is_done = asked.is_ok_and(|asked| {
        asked.status.success() && all_agree(&String::from_utf8_lossy(&asked.stdout))
    });
    if is_done {
        return Server::of(call)?.mark().write(Known::Served);
    }
    // Staying alive keeps the monitor from starting another attempt.
    thread::sleep(PAUSE);
    Err(Failure::generic("some quorum queues have no replica on this node"))
}

/// Checks each queue's result in the last column, because the tool exits with 0 even if some failed.
fn all_agree(said: &str) -> bool {
    let refuses = |line: &str| line.rsplit('\t').next().is_some_and(|end| end.starts_with("error"));
    !said.lines().any(refuses)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_queue_is_detected_in_the_grow_output() {
        let said = |result: &str| {
            format!(
                "Growing all quorum queues on rabbit@b...\nvhost\tname\tsize\tresult\n/\tq\t3\t{result}\n"
            )
        };
        assert!(all_agree(&said("ok")));
        assert!(all_agree(""));
        assert!(!all_agree(&said(
            "error: the operation timed out and may not have been completed"
        )));
    }
}
