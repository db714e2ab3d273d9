//! The fencing history.

use std::time::Duration;

use rota_fencing::lifecycle::ManualFenceRequest;
use rota_fencing::{FenceCause, FenceGoal, History, HistoryEntry, Outcome, Proof, Verdict};
use rota_types::{NodeName, Text, WallTime};

use super::ClusterState;

/// The record of fencing jobs, cancellations and manual confirmations.
pub(crate) struct FencingHistory<'a> {
    history: &'a mut History,
}

impl<'a> FencingHistory<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self { history: &mut state.fencing }
    }

    /// Records the result of a job, unless it only repeats a cancellation.
    pub fn record_job(&mut self, job: &HistoryEntry, cause: Option<&FenceCause>, at: WallTime) {
        let is_cancelled =
            latest_entry(self.history, &job.target).is_some_and(HistoryEntry::is_cancelled);
        if !(is_cancelled && job.outcome == Outcome::Withdrawn) {
            self.history.push_with_cause(at, job.clone(), cause.cloned());
        }
    }

    pub fn record_cancellation(
        &mut self,
        target: &NodeName,
        request: &ManualFenceRequest,
        user: &Text,
        at: WallTime,
    ) {
        let entry = HistoryEntry::cancelled(
            target.clone(),
            request.incarnation,
            request.goal,
            user.clone(),
        );
        self.history.push(at, entry);
    }

    /// Adds a history entry for a manual fencing confirmation, which has no fencing job. Ignores other results.
    pub fn record_confirmation(&mut self, verdict: &Verdict, at: WallTime) {
        debug_assert!(verdict.incarnation.is_some());
        let Proof::Administrator { who } = &verdict.proof else { return };
        let entry = HistoryEntry {
            target: verdict.target.clone(),
            incarnation: verdict.incarnation,
            goal: FenceGoal::Off,
            requested_by: who.clone(),
            why: "confirmed by hand".into(),
            outcome: Outcome::Proven(verdict.proof.clone()),
            took: Duration::ZERO,
        };
        self.history.push(at, entry);
    }
}

pub(super) fn latest_entry<'h>(
    history: &'h History,
    target: &NodeName,
) -> Option<&'h HistoryEntry> {
    history.iter().rev().map(|recorded| &recorded.entry).find(|entry| entry.target == *target)
}
