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
use crate::cmdline_matcher::CmdlineMatcher;
use crate::data_marker::DataState;
use crate::ocf::{AgentCall, Failure};
use crate::program;

/// The name of the background task.
pub const GROW_TASK: &str = "grow";

/// The delay after a failed attempt. Each attempt costs several seconds of CPU time.
const RETRY_DELAY: Duration = Duration::from_secs(300);

/// How long the killed task may take to exit.
const SIGKILL_TIMEOUT: Duration = Duration::from_secs(1);

/// Starts the background task unless it is running.
///
/// # Errors
/// If the background task cannot be started.
pub fn start_grow_task(call: &AgentCall) -> Result<(), Failure> {
    if !process_matcher(call).processes().is_empty() {
        return Ok(());
    }
    eprintln!(
        "some RabbitMQ quorum queues may have no replica on this node yet; adding the replicas \
         in the background"
    );
    program::spawn_background_task(META.name, GROW_TASK, &[call.resource()], Stdio::null())
}

/// Kills the background task.
///
/// # Errors
/// If the background task does not exit.
pub fn stop_grow_task(call: &AgentCall) -> Result<(), Failure> {
    process_matcher(call).terminate(&[(Signal::SIGKILL, SIGKILL_TIMEOUT)])
}

fn process_matcher(call: &AgentCall) -> CmdlineMatcher {
    CmdlineMatcher { mark: [META.name, GROW_TASK, call.resource()].map(str::to_owned).to_vec() }
}

/// Adds a local replica to every quorum queue. This background task has no timeout, because large queues take long to
/// copy.
///
/// # Errors
/// If a queue still has no replica here.
pub fn grow_quorum_queues(call: &AgentCall) -> Result<(), Failure> {
    let result = Server::cli_command("rabbitmq-queues")
        .args(["grow", &Server::local_node_name(), "all"])
        .output();
    let is_done = result.is_ok_and(|result| {
        result.status.success() && all_queues_grown(&String::from_utf8_lossy(&result.stdout))
    });
    if is_done {
        return Server::from_call(call)?.data_marker().write(DataState::Served);
    }
    // Staying alive keeps the monitor from starting another attempt.
    thread::sleep(RETRY_DELAY);
    Err(Failure::generic("some quorum queues have no replica on this node"))
}

/// Checks each queue's result in the last column, because the tool exits with 0 even if some failed.
fn all_queues_grown(output: &str) -> bool {
    let is_error =
        |line: &str| line.rsplit('\t').next().is_some_and(|end| end.starts_with("error"));
    !output.lines().any(is_error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_queue_is_detected_in_the_grow_output() {
        let output = |result: &str| {
            format!(
                "Growing all quorum queues on rabbit@b...\nvhost\tname\tsize\tresult\n/\tq\t3\t{result}\n"
            )
        };
        assert!(all_queues_grown(&output("ok")));
        assert!(all_queues_grown(""));
        assert!(!all_queues_grown(&output(
            "error: the operation timed out and may not have been completed"
        )));
    }
}
