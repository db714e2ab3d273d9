//! Handles running agents of an earlier daemon that have no journal entry, because the run directory was emptied.
//!
//! Their results are discarded, but new operations on their resources wait for them. Otherwise a probe during a start
//! would find nothing, and the service would end up running on two nodes.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::Duration;

use nix::unistd::Pid;
use rota_ids::Text;
use tokio::time::{Instant, sleep};

use crate::child::{End, left_hanging, watch};
use crate::keeper::KEEPS;
use crate::limits::ORPHAN_POLL;
use crate::orphan::{InFlight, is_keeper_of, processes, streams_of};
use crate::queue::{Queues, Turn};
use crate::request::{OpId, Request};
use crate::stuck::Stuck;

/// An ID that no daemon assigns, so the operation cannot be cancelled.
const NOBODYS: OpId = OpId(u64::MAX);

/// A running keeper, as described by its arguments and environment.
#[derive(Debug)]
pub(crate) struct Unlisted {
    keeper: Pid,
    result: PathBuf,
    resource: Text,
    timeout: Duration,
}

/// The value of [`KEEPS`] for the keeper of this request.
pub(crate) fn label(request: &Request) -> String {
    format!("{} {}", request.timeout.as_millis(), request.resource)
}

/// Locks the resources of all keepers that write to this directory and are not `known`.
pub(crate) fn occupy(dir: &Path, known: &[InFlight], queues: &Queues) -> Vec<(Unlisted, Turn)> {
    let others = processes().filter(|pid| known.iter().all(|one| one.keeper != *pid));
    let found = others.filter_map(|pid| Unlisted::read(pid, dir));
    found.filter_map(|one| queues.occupy(&one.resource, NOBODYS).map(|turn| (one, turn))).collect()
}

impl Unlisted {
    fn read(keeper: Pid, dir: &Path) -> Option<Self> {
        let strings = |file: &str| fs::read(format!("/proc/{keeper}/{file}")).ok();
        let arguments = strings("cmdline")?;
        let mut paths =
            arguments.split(|byte| *byte == 0).map(|it| Path::new(OsStr::from_bytes(it)));
        let result = paths.find(|path| path.parent() == Some(dir))?.to_owned();
        // A container on this host may have a cluster of its own, with the same paths.
        let space = |pid: Pid| fs::read_link(format!("/proc/{pid}/ns/pid")).ok();
        if !is_keeper_of(keeper, &result) || space(keeper) != space(Pid::this()) {
            return None;
        }
        let variables = strings("environ")?;
        let mut texts = variables.split(|byte| *byte == 0).filter_map(|it| str::from_utf8(it).ok());
        let said = texts.find_map(|text| text.strip_prefix(KEEPS)?.strip_prefix('='))?;
        let (millis, resource) = said.split_once(' ')?;
        let timeout = Duration::from_millis(millis.parse().ok()?);
        Some(Self { keeper, result, resource: resource.into(), timeout })
    }

    /// Holds the lock until the agent exits. Its start time is unknown, so it gets its full timeout again.
    pub(crate) async fn outlast(self, turn: Turn, stuck: &Stuck) {
        let Self { keeper, result, resource, timeout } = self;
        tracing::warn!(%resource, %keeper, "a resource agent that was started before the daemon restarted is still running; new operations on the \
         resource wait until that agent exits or times out");
        // Ignore the result file, because a new operation may have reused its ID.
        let ended = pin!(async {
            while is_keeper_of(keeper, &result) {
                sleep(ORPHAN_POLL).await;
            }
            End::Lost
        });
        let deadline = Instant::now() + timeout;
        let end = watch(ended, keeper, &mut streams_of(keeper), deadline, turn.stop()).await;
        if let Some(group) = left_hanging(&end, keeper).await {
            stuck.hangs(&resource, group);
        }
    }
}
