//! The warning about an unfinished rolling maintenance.

use rota_types::WallTime;

use super::warning::Warning;
use crate::protocol::rolling::{ROLLING_ATTRIBUTE, RollingResult};
use crate::state::ClusterState;

pub(super) fn warning(state: &ClusterState, now: WallTime) -> Option<Warning> {
    let phases = state.cib.config.nodes.iter().filter_map(|node| {
        let value = node.attributes.iter().find_map(|set| set.get(ROLLING_ATTRIBUTE))?;
        Some(format!("{} {}", node.uname, value.split(':').next()?))
    });
    let phases = Vec::from_iter(phases).join(", ");
    if phases.is_empty() {
        return None;
    }
    // A job that is over says nothing about this progress, which an earlier release or a restore has written.
    let job = state.rolling_job.as_ref();
    let job = job
        .filter(|it| !matches!(it.result, Some(RollingResult::Complete | RollingResult::Aborted)));
    Some(match job {
        Some(job) if job.is_running(now) => {
            Warning::RollingRuns { phases, state: job.describe(now) }
        }
        Some(job) => Warning::RollingStopped { phases, state: job.describe(now) },
        None => Warning::RollingWithoutOwner { phases },
    })
}
