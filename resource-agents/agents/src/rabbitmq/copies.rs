//! Copies of the quorum queues for a new member.
//!
//! Queues that are older than a member have no copy there until they are told. That takes its time, and
//! one refuses while too many of its other copies are down. So it is done in the background, and the
//! monitor has it done again until all have agreed.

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

/// The task of the background.
pub const GROW: &str = "grow";

/// How long is waited after a queue has refused. Each attempt costs some seconds of a core.
const PAUSE: Duration = Duration::from_secs(300);

/// How long the kernel may take to end it.
const KILLING: Duration = Duration::from_secs(1);

/// Has the copies made, if nobody is at it.
///
/// # Errors
/// When it cannot be begun.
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

/// Nobody is at it any more.
///
/// # Errors
/// When somebody cannot be ended.
pub fn end(call: &Call) -> Result<(), Failure> {
    instance(call).end(&[(Signal::SIGKILL, KILLING)])
}

fn instance(call: &Call) -> Instance {
    Instance { mark: [META.name, GROW, call.resource()].map(str::to_owned).to_vec() }
}

/// The work itself. It knows no limit: who has many messages copies for long.
///
/// # Errors
/// When not all have a copy.
pub fn grow(call: &Call) -> Result<(), Failure> {
    let asked = Server::tool("rabbitmq-queues").args(["grow", &Server::name(), "all"]).output();
    let is_done = asked.is_ok_and(|asked| {
        asked.status.success() && all_agree(&String::from_utf8_lossy(&asked.stdout))
    });
    if is_done {
        return Server::of(call)?.mark().write(Known::Served);
    }
    // As long as this one is there, nobody begins anew.
    thread::sleep(PAUSE);
    Err(Failure::generic("some quorum queues have no replica on this node"))
}

/// The tool ends well also when queues have refused. The last column of each says so.
fn all_agree(said: &str) -> bool {
    let refuses = |line: &str| line.rsplit('\t').next().is_some_and(|end| end.starts_with("error"));
    !said.lines().any(refuses)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_that_refuses_is_asked_again() {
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
