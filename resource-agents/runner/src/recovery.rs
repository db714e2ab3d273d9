//! Recovers unreported results and running agents after a daemon restart.

use std::collections::BTreeMap;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::Duration;
use std::{fs, io};

use nix::time::{ClockId, clock_gettime};
use nix::unistd::Pid;
use rota_cib::secret::Secrets;
use rota_types::Text;
use tokio::net::unix::pipe::Receiver;
use tokio::time::{Instant, sleep};

use crate::child::{ExitKind, OutputPipes, ProcessResult, supervise, surviving_group};
use crate::journal::{Journal, StartRecord};
use crate::keeper::read_result;
use crate::limits::{ORPHAN_POLL, OUTPUT_BYTES};
use crate::outcome::Outcome;
use crate::queue::{ResourceLock, ResourceQueues};
use crate::request::{Action, Agent, OpId};
use crate::secrets::{redact_output, secrets_of_process};

/// The operations recovered from the journal.
#[derive(Debug, Default)]
pub struct RecoveredOperations {
    /// Operations with a result (which may be [`crate::Status::Lost`]) that was never reported.
    pub finished: Vec<RecoveredOutcome>,
    /// Operations whose agent is still running. Their resources stay locked until [`crate::Runner::adopt`] returns.
    pub in_flight: Vec<InFlightOperation>,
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
    /// The operation's result.
    pub outcome: Outcome,
}

/// An agent that an earlier daemon began and that still runs.
#[derive(Debug)]
pub struct InFlightOperation {
    /// The operation.
    pub op: OpId,
    /// The caller's opaque data.
    pub note: String,
    /// The resource.
    pub resource: Text,
    /// The action.
    pub action: Action,
    pub(crate) start_record: StartRecord,
    result_file: PathBuf,
    pub(crate) keeper_pid: Pid,
    streams: OutputPipes,
    secrets: Secrets,
    resource_lock: ResourceLock,
}

/// Time since the boot, on the clock that all processes of this host share.
pub(crate) fn monotonic_now() -> Duration {
    clock_gettime(ClockId::CLOCK_MONOTONIC).map(Duration::from).unwrap_or_default()
}

impl InFlightOperation {
    /// The agent, if the earlier daemon recorded it.
    pub fn agent(&self) -> Option<&Agent> {
        self.start_record.agent.as_ref()
    }

    pub(crate) fn new(
        journal: &Journal,
        start: &StartRecord,
        keeper_pid: Pid,
        queues: &ResourceQueues,
    ) -> Option<Self> {
        Some(Self {
            op: start.op,
            note: start.note.clone(),
            resource: start.resource.clone(),
            action: start.action,
            start_record: start.clone(),
            result_file: journal.result_path(start.op),
            keeper_pid,
            streams: reopen_pipes(keeper_pid),
            secrets: secrets_of_process(keeper_pid),
            resource_lock: queues.acquire_for_running(&start.resource, start.op)?,
        })
    }

    /// Waits for the agent for the rest of its timeout. Also returns the resource's lock.
    pub(crate) async fn wait_for_exit(mut self) -> (StartRecord, ProcessResult, ResourceLock) {
        let deadline = self.start_record.started_at + self.start_record.timeout;
        let left = deadline.saturating_sub(monotonic_now());
        let ended = pin!(poll_for_exit(self.keeper_pid, &self.result_file));
        let deadline = Instant::now() + left;
        let end = supervise(
            ended,
            self.keeper_pid,
            &mut self.streams,
            deadline,
            self.resource_lock.cancel_signal(),
        )
        .await;
        let unkillable_group = surviving_group(&end, self.keeper_pid).await;
        let (stdout, stderr) = self.streams.finish();
        let ran = monotonic_now().saturating_sub(self.start_record.started_at);
        (
            self.start_record,
            redact_output(
                &self.secrets,
                ProcessResult { end, stdout, stderr, ran, unkillable_group },
            ),
            self.resource_lock,
        )
    }
}

async fn poll_for_exit(keeper: Pid, result_file: &Path) -> ExitKind {
    loop {
        // Check the process before the file, because the keeper (the agent's parent) writes its result before it exits.
        let gone = !is_keeper_of(keeper, result_file);
        if let Some(end) = read_result(result_file) {
            return end;
        }
        if gone {
            return ExitKind::Lost;
        }
        sleep(ORPHAN_POLL).await;
    }
}

/// Reopens a running agent's output pipes through its keeper (the helper process that runs it).
pub(crate) fn reopen_pipes(keeper: Pid) -> OutputPipes {
    let pipe = |fd: u8| open_pipe(keeper, fd).ok();
    OutputPipes::new(pipe(1), pipe(2), OUTPUT_BYTES)
}

/// Opens a second read end of a pipe that another process holds.
fn open_pipe(pid: Pid, fd: u8) -> io::Result<Receiver> {
    let path = format!("/proc/{pid}/fd/{fd}");
    // Non-blocking, or the open of a pipe without writers would hang.
    tokio::net::unix::pipe::OpenOptions::new().open_receiver(path)
}

/// Finds the running keepers (the helper processes that run agents), keyed by their result files.
pub(crate) fn find_keepers(result_files: &[PathBuf]) -> BTreeMap<PathBuf, Pid> {
    let mut found = BTreeMap::new();
    if result_files.is_empty() {
        return found;
    }
    for pid in processes() {
        if let Some(result_file) =
            result_files.iter().find(|result_file| is_keeper_of(pid, result_file))
        {
            found.insert(result_file.clone(), pid);
        }
    }
    found
}

/// All processes of this host.
pub(crate) fn processes() -> impl Iterator<Item = Pid> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).map(Pid::from_raw)
}

/// Whether a process is the keeper (an agent's parent process) for this result file. It must lead its group, which
/// excludes its child between fork and exec. It must run as this user, because anyone can start a process with the same
/// arguments.
pub(crate) fn is_keeper_of(pid: Pid, result_file: &Path) -> bool {
    let owner = fs::metadata(format!("/proc/{pid}")).map(|found| found.uid());
    if owner.ok() != Some(nix::unistd::geteuid().as_raw()) {
        return false;
    }
    let Ok(arguments) = fs::read(format!("/proc/{pid}/cmdline")) else { return false };
    arguments
        .split(|byte| *byte == 0)
        .any(|argument| argument == result_file.as_os_str().as_bytes())
        && nix::unistd::getpgid(Some(pid)) == Ok(pid)
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::CommandExt;
    use std::process::{Command, Stdio};

    use super::*;

    /// Whether a process that has the file's name among its arguments passes for its keeper.
    fn is_accepted_as_keeper(uid: u32) -> bool {
        let result_file = Path::new("/run/rota/journal/7.result");
        let mut command = Command::new("/bin/sh");
        command.args(["-c", "read end"]).arg(result_file).stdin(Stdio::piped()).process_group(0);
        if uid != nix::unistd::geteuid().as_raw() {
            command.uid(uid);
        }
        let mut child = command.spawn().unwrap();
        // The kernel shows the arguments a moment after the start.
        let arguments = format!("/proc/{}/cmdline", child.id());
        while fs::read(&arguments).unwrap().is_empty() {
            std::thread::yield_now();
        }
        let passes = is_keeper_of(Pid::from_raw(i32::try_from(child.id()).unwrap()), result_file);
        // End of input makes the child exit.
        drop(child.stdin.take());
        child.wait().unwrap();
        passes
    }

    #[test]
    fn process_of_another_user_is_not_a_keeper() {
        let own = nix::unistd::geteuid();
        assert!(is_accepted_as_keeper(own.as_raw()));
        if !own.is_root() {
            rota_test_programs::skip::missing("root is needed");
            return;
        }
        assert!(!is_accepted_as_keeper(65_534));
    }
}
