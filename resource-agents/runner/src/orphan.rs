//! Recovers unreported results and running agents after a daemon restart.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};
use nix::unistd::Pid;
use rota_ids::Text;
use tokio::net::unix::pipe::Receiver;
use tokio::time::{Instant, sleep};

use crate::child::{End, Ended, Streams, left_hanging, watch};
use crate::journal::{Begun, Journal};
use crate::keeper::read_result;
use crate::limits::{ORPHAN_POLL, OUTPUT_BYTES};
use crate::outcome::Outcome;
use crate::queue::{Queues, Turn};
use crate::redact::Secrets;
use crate::request::{Action, Agent, OpId};

/// The operations recovered from the journal.
#[derive(Debug, Default)]
pub struct Recovered {
    /// Operations with a result (which may be [`crate::Status::Lost`]) that was never reported.
    pub finished: Vec<RecoveredOutcome>,
    /// Operations whose agent is still running. Their resources stay locked until [`crate::Runner::adopt`] returns.
    pub in_flight: Vec<InFlight>,
}

/// The result of an operation that an earlier daemon began.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecoveredOutcome {
    /// The operation.
    pub op: OpId,
    /// The caller's opaque data.
    pub note: String,
    /// The resource.
    pub resource: Text,
    /// The agent, if the earlier daemon recorded it.
    pub agent: Option<Agent>,
    /// The action.
    pub action: Action,
    /// How it ended.
    pub outcome: Outcome,
}

/// An agent that an earlier daemon began and that still runs.
#[derive(Debug)]
pub struct InFlight {
    /// The operation.
    pub op: OpId,
    /// The caller's opaque data.
    pub note: String,
    /// The resource.
    pub resource: Text,
    /// The action.
    pub action: Action,
    pub(crate) begun: Begun,
    result: PathBuf,
    pub(crate) keeper: Pid,
    streams: Streams,
    secrets: Secrets,
    turn: Turn,
}

/// Time since the boot, on the clock that all processes of this host share.
pub(crate) fn boot_clock() -> Duration {
    clock_gettime(ClockId::CLOCK_MONOTONIC).map(Duration::from).unwrap_or_default()
}

impl InFlight {
    /// The agent, if the earlier daemon recorded it.
    pub fn agent(&self) -> Option<&Agent> {
        self.begun.agent.as_ref()
    }

    pub(crate) fn new(
        journal: &Journal,
        begun: &Begun,
        keeper: Pid,
        queues: &Queues,
    ) -> Option<Self> {
        Some(Self {
            op: begun.op,
            note: begun.note.clone(),
            resource: begun.resource.clone(),
            action: begun.action,
            begun: begun.clone(),
            result: journal.result_path(begun.op),
            keeper,
            streams: streams_of(keeper),
            secrets: Secrets::of_process(keeper),
            turn: queues.occupy(&begun.resource, begun.op)?,
        })
    }

    /// Waits for the agent for the rest of its timeout. Also returns the resource's lock.
    pub(crate) async fn watch(mut self) -> (Begun, Ended, Turn) {
        let deadline = self.begun.begun + self.begun.timeout;
        let left = deadline.saturating_sub(boot_clock());
        let ended = pin!(poll_end(self.keeper, &self.result));
        let deadline = Instant::now() + left;
        let end = watch(ended, self.keeper, &mut self.streams, deadline, self.turn.stop()).await;
        let stuck = left_hanging(&end, self.keeper).await;
        let (stdout, stderr) = self.streams.finish();
        let ran = boot_clock().saturating_sub(self.begun.begun);
        (self.begun, self.secrets.redact(Ended { end, stdout, stderr, ran, stuck }), self.turn)
    }
}

async fn poll_end(keeper: Pid, result: &Path) -> End {
    loop {
        // Check the process first: a keeper that is gone has already written its result.
        let gone = !is_keeper_of(keeper, result);
        if let Some(end) = read_result(result) {
            return end;
        }
        if gone {
            return End::Lost;
        }
        sleep(ORPHAN_POLL).await;
    }
}

/// Reopens the output pipes of a keeper's agent.
pub(crate) fn streams_of(keeper: Pid) -> Streams {
    let pipe = |fd: u8| open_pipe(keeper, fd).ok();
    Streams::new(pipe(1), pipe(2), OUTPUT_BYTES)
}

/// A second reading end of a pipe that another process holds.
fn open_pipe(pid: Pid, fd: u8) -> io::Result<Receiver> {
    let path = format!("/proc/{pid}/fd/{fd}");
    // Non-blocking, or the open of a pipe without writers would hang.
    tokio::net::unix::pipe::OpenOptions::new().open_receiver(path)
}

/// All keepers that run on this host, by the result file that each will write.
pub(crate) fn keepers(results: &[PathBuf]) -> BTreeMap<PathBuf, Pid> {
    let mut found = BTreeMap::new();
    if results.is_empty() {
        return found;
    }
    for pid in processes() {
        if let Some(result) = results.iter().find(|result| is_keeper_of(pid, result)) {
            found.insert(result.clone(), pid);
        }
    }
    found
}

/// All processes of this host.
pub(crate) fn processes() -> impl Iterator<Item = Pid> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).map(Pid::from_raw)
}

/// Whether a process is the keeper for this result file. It must lead its group, which excludes its child between fork
/// and exec. It must run as this user, because anyone can start a process with the same arguments.
pub(crate) fn is_keeper_of(pid: Pid, result: &Path) -> bool {
    let owner = fs::metadata(format!("/proc/{pid}")).map(|found| found.uid());
    if owner.ok() != Some(nix::unistd::geteuid().as_raw()) {
        return false;
    }
    let Ok(arguments) = fs::read(format!("/proc/{pid}/cmdline")) else { return false };
    arguments.split(|byte| *byte == 0).any(|argument| argument == result.as_os_str().as_bytes())
        && nix::unistd::getpgid(Some(pid)) == Ok(pid)
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::CommandExt;
    use std::process::{Command, Stdio};

    use super::*;

    /// Whether a process that has the file's name among its arguments passes for its keeper.
    fn passes(uid: u32) -> bool {
        let result = Path::new("/run/rota/journal/7.result");
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "read end"]).arg(result).stdin(Stdio::piped()).process_group(0);
        if uid != nix::unistd::geteuid().as_raw() {
            command.uid(uid);
        }
        let mut child = command.spawn().unwrap();
        // The kernel shows the arguments a moment after the start.
        let arguments = format!("/proc/{}/cmdline", child.id());
        while fs::read(&arguments).unwrap().is_empty() {
            std::thread::yield_now();
        }
        let passes = is_keeper_of(Pid::from_raw(i32::try_from(child.id()).unwrap()), result);
        // End of input makes the child exit.
        drop(child.stdin.take());
        child.wait().unwrap();
        passes
    }

    #[test]
    fn process_of_another_user_is_not_a_keeper() {
        let own = nix::unistd::geteuid();
        assert!(passes(own.as_raw()));
        if !own.is_root() {
            rota_test_programs::skip::missing("root is needed");
            return;
        }
        assert!(!passes(65_534));
    }
}
