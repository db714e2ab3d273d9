//! Passes manual requests and retries through the fencing gate. The controller does the same for fence actions.

use rota_fencing::Phase;
use rota_fencing::gate::{Candidate, Gate};
use rota_types::NodeName;

use super::jobs::{JobContext, Jobs};
use super::manual::ManualQueue;

/// The controller's gate, plus the members that still have to be powered on by another member.
pub(super) fn gate(jobs: &Jobs, dc: &JobContext<'_>) -> Gate {
    let state = &dc.cx.state;
    let mut gate = dc.controller.fencing_gate(state);
    for job in jobs.fencer().jobs() {
        if job.phase == Phase::TurningOn && state.remote_named(job.target).is_none() {
            gate.add_in_progress(job.target.clone(), state.is_online_target(job.target));
        }
    }
    gate
}

pub(super) fn candidate(target: &NodeName, dc: &JobContext<'_>) -> Candidate {
    let is_online = dc.cx.state.is_online_target(target);
    let costs_quorum = is_online && !dc.controller.keeps_quorum_without(target, &dc.cx.state);
    Candidate::new(target.clone(), is_online, costs_quorum)
}

/// Retries the failed jobs that are due and that the gate admits, the longest overdue first.
pub(super) fn retry_failed(jobs: &mut Jobs, manual: &ManualQueue, dc: &mut JobContext<'_>) {
    let failed = jobs.fencer().jobs().filter_map(|job| match job.phase {
        Phase::Exhausted { retry_at, .. } => Some((retry_at, job.target.clone())),
        _ => None,
    });
    let mut failed: Vec<_> = failed.collect();
    failed.sort();
    for (retry_at, target) in failed {
        // Consult the gate even before the retry is due, so that it notices an overlap with other fencing.
        let is_admitted = !dc.cx.state.is_online_target(&target) && !manual.is_cancelled(&target)
            || dc.controller.is_fencing_scheduled(&target)
                && gate(jobs, dc).admit(&mut candidate(&target, dc)).is_ok();
        if is_admitted && retry_at <= dc.cx.now.moment {
            jobs.retry(&target, dc);
        }
    }
}
