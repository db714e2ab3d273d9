//! Handles running agents of an earlier daemon that have no journal entry, because the run directory was emptied.
//!
//! The results of such agents are discarded, but new operations on their resources wait for them. Otherwise a probe
//! during a start would find nothing, and the service would end up running on two nodes.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::Duration;

use nix::unistd::Pid;
use rota_types::Text;
use tokio::time::{Instant, sleep};

use crate::child::{ExitKind, supervise, surviving_group};
use crate::keeper::KEEPER_LABEL_VAR;
use crate::limits::ORPHAN_POLL;
use crate::queue::{ResourceLock, ResourceQueues};
use crate::recovery::{InFlightOperation, is_keeper_of, processes, reopen_pipes};
use crate::request::{OpId, Request};
use crate::stuck_agents::StuckAgents;

/// An ID that no daemon assigns, so the operation cannot be cancelled.
const UNASSIGNED_OP: OpId = OpId(u64::MAX);

/// A running agent without a journal entry, identified by its parent process's arguments and environment.
#[derive(Debug)]
pub(crate) struct UnjournaledAgent {
    keeper_pid: Pid,
    result_file: PathBuf,
    resource: Text,
    timeout: Duration,
}

/// The value of [`KEEPER_LABEL_VAR`]: the request's timeout in milliseconds and its resource.
pub(crate) fn keeper_label(request: &Request) -> String {
    format!("{} {}", request.timeout.as_millis(), request.resource)
}

/// Locks the resources of running agents that have a result file in `dir` but are not in `known`.
pub(crate) fn lock_unjournaled(
    dir: &Path,
    known: &[InFlightOperation],
    queues: &ResourceQueues,
) -> Vec<(UnjournaledAgent, ResourceLock)> {
    let others = processes().filter(|pid| known.iter().all(|agent| agent.keeper_pid != *pid));
    let found = others.filter_map(|pid| UnjournaledAgent::from_process(pid, dir));
    found
        .filter_map(|agent| {
            queues.acquire_for_running(&agent.resource, UNASSIGNED_OP).map(|lock| (agent, lock))
        })
        .collect()
}

impl UnjournaledAgent {
    fn from_process(keeper_pid: Pid, dir: &Path) -> Option<Self> {
        let strings = |file: &str| fs::read(format!("/proc/{keeper_pid}/{file}")).ok();
        let arguments = strings("cmdline")?;
        let mut paths =
            arguments.split(|byte| *byte == 0).map(|it| Path::new(OsStr::from_bytes(it)));
        let result_file = paths.find(|path| path.parent() == Some(dir))?.to_owned();
        // Compare PID namespaces, because a container on this host may run its own cluster with the same paths.
        let pid_namespace = |pid: Pid| fs::read_link(format!("/proc/{pid}/ns/pid")).ok();
        if !is_keeper_of(keeper_pid, &result_file)
            || pid_namespace(keeper_pid) != pid_namespace(Pid::this())
        {
            return None;
        }
        let variables = strings("environ")?;
        let mut texts = variables.split(|byte| *byte == 0).filter_map(|it| str::from_utf8(it).ok());
        let value =
            texts.find_map(|text| text.strip_prefix(KEEPER_LABEL_VAR)?.strip_prefix('='))?;
        let (millis, resource) = value.split_once(' ')?;
        let timeout = Duration::from_millis(millis.parse().ok()?);
        Some(Self { keeper_pid, result_file, resource: resource.into(), timeout })
    }

    /// Holds the lock until the agent exits. Its start time is unknown, so it gets its full timeout again.
    pub(crate) async fn wait_for_exit(self, lock: ResourceLock, stuck_agents: &StuckAgents) {
        let Self { keeper_pid, result_file, resource, timeout } = self;
        tracing::warn!(%resource, keeper = %keeper_pid, "a resource agent that was started before the daemon restarted is still running; new operations on the \
         resource wait until that agent exits or times out");
        // Ignore the result file, because a new operation may have reused its ID.
        let ended = pin!(async {
            while is_keeper_of(keeper_pid, &result_file) {
                sleep(ORPHAN_POLL).await;
            }
            ExitKind::Lost
        });
        let deadline = Instant::now() + timeout;
        let end = supervise(
            ended,
            keeper_pid,
            &mut reopen_pipes(keeper_pid),
            deadline,
            lock.cancel_signal(),
        )
        .await;
        if let Some(group) = surviving_group(&end, keeper_pid).await {
            stuck_agents.record_group(&resource, group);
        }
    }
}
