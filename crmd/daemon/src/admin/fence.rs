//! Waits for the result of a manual fencing request, and cancels the request if its command ends without success.

use std::time::Duration;

use rota_engine::Input;
use rota_engine::report::{FencingReport, full_status};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_fencing::{FenceGoal, History, HistoryEntry, Outcome, TimestampedEntry};
use rota_rpc::admin::FenceReply;
use rota_status::Status as ClusterStatus;
use rota_types::{NodeName, Text};
use tonic::Status;

use crate::inputs::{InputSender, LoopInput};
use crate::rpc::{run_blocking, shutting_down_error};
use rota_host::clock::now;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How long a failed command waits for the commit of its request's cancellation.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(3);

/// Cancels a fencing request when it is dropped, as it is when the client disconnects.
pub struct CancelOnDrop {
    inputs: InputSender,
    request: Option<(NodeName, Text)>,
}

impl CancelOnDrop {
    /// Guards the request that `user` is about to make against `target`.
    pub fn new(inputs: &InputSender, target: NodeName, user: Text) -> Self {
        Self { inputs: inputs.clone(), request: Some((target, user)) }
    }

    /// Keeps the request, which has succeeded.
    fn disarm(mut self) {
        self.request = None;
    }
}

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        if let Some((target, by)) = self.request.take() {
            self.inputs.send(LoopInput::Node(Input::FencingAbandoned { target, by }));
        }
    }
}

/// Resolves a node name given by a client to its canonical spelling.
pub async fn resolve_node_name(inputs: &InputSender, name: String) -> Result<NodeName, Status> {
    let resolved = inputs.query(move |node| {
        NodeName::canonical(&name, node.state().all_nodes().map(|member| member.name.as_str()))
    });
    resolved.await.ok_or_else(shutting_down_error)
}

/// Refuses a mere confirmation of fencing if this node would then continue from a Raft log that is known to be outdated.
pub(crate) async fn check_confirmation_loses_nothing(
    inputs: &InputSender,
    peer: &NodeName,
) -> Result<(), Status> {
    if inputs
        .query(|node| node.is_outdated_by_tie_breaker())
        .await
        .ok_or_else(shutting_down_error)?
    {
        return Err(Status::failed_precondition(format!(
            "{peer} has continued without this node, and its changes would be lost. Start the cluster on {peer}, or \
             accept that loss with 'rota quorum unblock'"
        )));
    }
    Ok(())
}

/// Waits on a client's behalf for the result of one manual fencing request.
pub struct FenceWaiter {
    target: NodeName,
    goal: FenceGoal,
    /// The target's fencing history before the request.
    prior_history: Vec<TimestampedEntry>,
}

impl FenceWaiter {
    /// Captures the target's fencing history. Call it before submitting the request, so that earlier failures are not
    /// mistaken for the request's result.
    pub async fn new(
        inputs: &InputSender,
        target: &NodeName,
        goal: FenceGoal,
    ) -> Result<Self, Status> {
        let target = target.clone();
        let name = target.clone();
        let query = inputs.query(move |node| target_history(&node.state().fencing, &name));
        let prior_history = query.await.ok_or_else(shutting_down_error)?;
        Ok(Self { target, goal, prior_history })
    }

    /// Waits until the fencing result is committed, or cannot be for lack of quorum. `local_node` is this node's name.
    pub async fn wait(
        &self,
        inputs: &InputSender,
        local_node: &str,
        timeout: Duration,
        guard: CancelOnDrop,
    ) -> Result<FenceReply, Status> {
        let mut reply = self.await_result(inputs, local_node, timeout).await?;
        if reply.done || !self.goal.needs_off() {
            guard.disarm();
        } else {
            drop(guard);
            reply.message = format!("{}{}", reply.message, self.await_cancellation(inputs).await?);
        }
        Ok(reply)
    }

    /// Waits briefly until the request is gone, and returns the end of a message that says what remains of it.
    async fn await_cancellation(&self, inputs: &InputSender) -> Result<&'static str, Status> {
        let deadline = tokio::time::Instant::now() + CANCEL_TIMEOUT;
        loop {
            let (target, is_late) = (self.target.clone(), tokio::time::Instant::now() >= deadline);
            let query = inputs.query(move |node| {
                let state = node.state();
                if state.node_named(&target).is_some_and(|it| state.is_lost(it.id)) {
                    Some("; the node stays unclean, and fencing will be retried")
                } else if state.fence_request(&target).is_none() {
                    Some(". No request remains; repeat the command to try again")
                } else if state.watchdog_of(&target).is_some_and(|it| it.is_reset_pending) {
                    Some(". Its watchdog is going to reset the node, which cannot be cancelled")
                } else {
                    is_late.then_some(
                        ". The request is cancelled as soon as the cluster can commit that",
                    )
                }
            });
            if let Some(remainder) = query.await.ok_or_else(shutting_down_error)? {
                return Ok(remainder);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn await_result(
        &self,
        inputs: &InputSender,
        local_node: &str,
        timeout: Duration,
    ) -> Result<FenceReply, Status> {
        let deadline = tokio::time::Instant::now() + timeout;
        let local_node = NodeName::from(local_node);
        loop {
            if let Some(message) = self.uncommitted_success(inputs).await {
                return Ok(FenceReply { done: true, message });
            }
            let snapshot =
                inputs.query(StatusSnapshot::capture).await.ok_or_else(shutting_down_error)?;
            let is_pending = snapshot.state.fence_request(&self.target).is_some();
            let entries = self.new_entries(&snapshot.state.fencing);
            let done = self.has_succeeded(&entries);
            // Return once all fence devices have failed one time. The request's cancellation may follow that entry.
            let last = entries.iter().rfind(|entry| entry.outcome != Outcome::Withdrawn);
            let failure = last.and_then(|entry| match &entry.outcome {
                Outcome::Exhausted { why } => Some(why),
                _ => None,
            });
            let failure = failure.filter(|_| snapshot.state.watchdog_of(&self.target).is_none());
            let local_node = local_node.clone();
            let report =
                run_blocking(move || Ok(full_status(&snapshot, &local_node, now().wall))).await?;
            if !is_pending && (done || failure.is_none()) {
                return Ok(FenceReply {
                    done,
                    message: self.describe_outcome(&report.fencing_history, &entries),
                });
            }
            if failure.is_some() || tokio::time::Instant::now() >= deadline {
                return Ok(FenceReply {
                    done: false,
                    message: self.describe_progress(&report, failure),
                });
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn uncommitted_success(&self, inputs: &InputSender) -> Option<String> {
        let target = self.target.clone();
        let query = inputs.query(move |node| {
            Some(node.state().describe_fencing_proof(&node.uncommitted_fencing(&target)?))
        });
        Some(format!("fenced: {}; the cluster has lost quorum", query.await??))
    }

    /// Whether a finished request succeeded. Off and reboot finish only by success or cancellation;
    /// a power-on can also fail.
    fn has_succeeded(&self, entries: &[HistoryEntry]) -> bool {
        let has_failed = |last: &HistoryEntry| {
            matches!(last.outcome, Outcome::OnFailed { .. } | Outcome::Withdrawn)
        };
        // Check all entries: a fencing attempt in flight may record its failure after the cancellation.
        !entries.iter().any(HistoryEntry::is_cancelled)
            && (self.goal != FenceGoal::On || !entries.last().is_some_and(has_failed))
    }

    /// Joins all outcomes since fencing was confirmed, because the last outcome of a reboot is only the power-on.
    fn describe_outcome(&self, history: &[FencingReport], entries: &[HistoryEntry]) -> String {
        let proof =
            entries.iter().rev().position(|entry| matches!(entry.outcome, Outcome::Proven(_)));
        let events = history.iter().rev().filter(|event| event.target == self.target);
        let last = events.take(proof.unwrap_or_default() + 1);
        let mut lines: Vec<&str> = last.map(|event| event.outcome.as_str()).collect();
        lines.reverse();
        lines.join("; ")
    }

    /// The target's history entries since the request, oldest first.
    fn new_entries(&self, history: &History) -> Vec<HistoryEntry> {
        let mut entries = target_history(history, &self.target);
        // Remove only one match per old entry, because identical entries can occur within one second.
        for old in &self.prior_history {
            if let Some(index) = entries.iter().position(|recorded| recorded == old) {
                entries.remove(index);
            }
        }
        entries.into_iter().map(|recorded| recorded.entry).collect()
    }

    fn describe_progress(&self, report: &ClusterStatus, failure: Option<&Text>) -> String {
        let stuck = report.fencing_now.iter().find(|job| job.target == self.target);
        let phase = stuck.map_or_else(|| "no result yet".to_owned(), |job| job.phase.to_string());
        match failure {
            Some(why) => format!("all fence devices failed: {why}"),
            None => format!("timed out: {phase}"),
        }
    }
}

/// The target's fencing history, oldest first.
fn target_history(history: &History, target: &NodeName) -> Vec<TimestampedEntry> {
    history.iter().filter(|recorded| recorded.entry.target == *target).cloned().collect()
}

#[cfg(test)]
mod tests {
    use rota_types::WallTime;

    use super::*;

    fn history_entry(goal: FenceGoal, outcome: Outcome) -> HistoryEntry {
        HistoryEntry { why: "by hand".into(), goal, outcome, ..cancelled_entry() }
    }

    fn cancelled_entry() -> HistoryEntry {
        HistoryEntry::cancelled("n3".into(), None, FenceGoal::Off, "root".into())
    }

    /// Whether a request succeeds, given the history before and after it, all within one second.
    fn request_succeeds(goal: FenceGoal, before: &[HistoryEntry], after: &[HistoryEntry]) -> bool {
        let (mut history, target) = (History::default(), NodeName::from("n3"));
        before.iter().for_each(|entry| history.push(WallTime(5), entry.clone()));
        let waiter = FenceWaiter { prior_history: target_history(&history, &target), target, goal };
        after.iter().for_each(|entry| history.push(WallTime(5), entry.clone()));
        waiter.has_succeeded(&waiter.new_entries(&history))
    }

    #[test]
    fn failed_power_on_is_reported_as_unsuccessful() {
        let failed = [history_entry(FenceGoal::On, Outcome::OnFailed { why: "refused".into() })];
        assert!(!request_succeeds(FenceGoal::On, &failed, &failed));
        assert!(request_succeeds(
            FenceGoal::On,
            &failed,
            &[history_entry(FenceGoal::On, Outcome::TurnedOn)]
        ));
        // The node came up by itself; the old failure does not count.
        assert!(request_succeeds(FenceGoal::On, &failed, &[]));
        // The node was fenced, as requested.
        assert!(request_succeeds(FenceGoal::Reboot, &[], &failed));
    }

    #[test]
    fn cancelled_fencing_is_unsuccessful_despite_later_entries() {
        let late = history_entry(FenceGoal::Off, Outcome::Exhausted { why: "refused".into() });
        assert!(!request_succeeds(FenceGoal::Off, &[], &[cancelled_entry()]));
        assert!(!request_succeeds(FenceGoal::Off, &[], &[cancelled_entry(), late]));
        assert!(!request_succeeds(FenceGoal::Off, &[cancelled_entry()], &[cancelled_entry()]));
        // An earlier request was cancelled.
        assert!(request_succeeds(FenceGoal::Off, &[cancelled_entry()], &[]));
    }
}
