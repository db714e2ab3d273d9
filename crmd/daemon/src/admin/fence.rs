//! Waits for the result of a manual fencing request.

use std::time::Duration;

use rota_fencing::{History, HistoryEntry, Outcome, Recorded, Wish};
use rota_ids::{NodeName, Text};
use rota_node::report::{self, FencingReport, NodeCondition, StatusReport};
use rota_node::sight::Sight;
use rota_wire::admin::FenceReply;
use tonic::Status;

use crate::inputs::Inputs;
use crate::rpc::{run_blocking, shutting_down};
use rota_host::clock::now;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Resolves a node name as the client spelled it.
pub async fn target(inputs: &Inputs, name: String) -> Result<NodeName, Status> {
    let resolved = inputs.query(move |node| {
        NodeName::canonical(&name, node.state().all_nodes().map(|member| member.name.as_str()))
    });
    resolved.await.ok_or_else(shutting_down)
}

/// A client's wait for one request.
pub struct Waiter {
    target: NodeName,
    wish: Wish,
    /// The target's fencing history before the request.
    before: Vec<Recorded>,
}

impl Waiter {
    /// Call this before submitting the request, so that earlier failures are not taken for its
    /// result.
    pub async fn new(inputs: &Inputs, target: &NodeName, wish: Wish) -> Result<Self, Status> {
        let target = target.clone();
        let about = target.clone();
        let query = inputs.query(move |node| recorded(&node.state().fencing, &about));
        let before = query.await.ok_or_else(shutting_down)?;
        Ok(Self { target, wish, before })
    }

    /// Waits until the result is committed. `via` is this node.
    pub async fn wait(
        &self,
        inputs: &Inputs,
        via: &str,
        timeout: Duration,
    ) -> Result<FenceReply, Status> {
        let deadline = tokio::time::Instant::now() + timeout;
        let via = NodeName::from(via);
        loop {
            let sight = inputs.query(Sight::of).await.ok_or_else(shutting_down)?;
            let is_pending = sight.state.fence_request(&self.target).is_some();
            let entries = self.entries(&sight.state.fencing);
            let done = self.is_done(&entries);
            // Return after the first failed round instead of waiting through retries.
            let has_failed = entries.last().and_then(|entry| match &entry.outcome {
                Outcome::Exhausted { why } => Some(why),
                _ => None,
            });
            let has_failed = has_failed.filter(|_| sight.state.watchdog_of(&self.target).is_none());
            let via = via.clone();
            let report = run_blocking(move || Ok(report::status(&sight, &via, now().wall))).await?;
            if !is_pending {
                return Ok(FenceReply {
                    done,
                    message: self.summary(&report.fencing_history, &entries),
                });
            }
            if has_failed.is_some() || tokio::time::Instant::now() >= deadline {
                return Ok(FenceReply { done: false, message: self.progress(&report, has_failed) });
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Whether a finished request succeeded. Off and reboot finish only by success or cancellation;
    /// a power-on can also fail.
    fn is_done(&self, entries: &[HistoryEntry]) -> bool {
        let has_failed = |last: &HistoryEntry| {
            matches!(last.outcome, Outcome::OnFailed { .. } | Outcome::Withdrawn)
        };
        // A round in flight may record its failure after the cancellation.
        !entries.iter().any(HistoryEntry::is_taken_back)
            && (self.wish != Wish::On || !entries.last().is_some_and(has_failed))
    }

    /// The outcomes from the confirmation on. For a reboot the last one is only the power-on.
    fn summary(&self, history: &[FencingReport], entries: &[HistoryEntry]) -> String {
        let proof =
            entries.iter().rev().position(|entry| matches!(entry.outcome, Outcome::Proven(_)));
        let events = history.iter().rev().filter(|event| event.target == self.target);
        let last = events.take(proof.unwrap_or_default() + 1);
        let mut lines: Vec<&str> = last.map(|event| event.outcome.as_str()).collect();
        lines.reverse();
        lines.join("; ")
    }

    /// The target's history entries since the request, oldest first.
    fn entries(&self, history: &History) -> Vec<HistoryEntry> {
        let mut entries = recorded(history, &self.target);
        // Remove one match each: identical entries can occur within a second.
        for old in &self.before {
            if let Some(place) = entries.iter().position(|recorded| recorded == old) {
                entries.remove(place);
            }
        }
        entries.into_iter().map(|recorded| recorded.entry).collect()
    }

    fn progress(&self, report: &StatusReport, has_failed: Option<&Text>) -> String {
        let stuck = report.fencing_now.iter().find(|job| job.target == self.target);
        let mut nodes = report.each_node();
        let unclean =
            nodes.any(|node| node.name == self.target && node.state == NodeCondition::Unclean);
        let phase = stuck.map_or_else(|| "no result yet".to_owned(), |job| job.phase.to_string());
        let progress = has_failed.map_or(phase, |why| format!("all fence devices failed: {why}"));
        match unclean {
            true => format!("{progress}; the node stays unclean, and fencing will be retried"),
            false => format!(
                "{progress}. Fencing is retried until a device succeeds; to cancel it: rota \
                 stonith fence {} --cancel",
                self.target
            ),
        }
    }
}

/// The target's fencing history, oldest first.
fn recorded(history: &History, target: &NodeName) -> Vec<Recorded> {
    history.iter().filter(|recorded| recorded.entry.target == *target).cloned().collect()
}

#[cfg(test)]
mod tests {
    use rota_ids::WallTime;

    use super::*;

    fn ended(wish: Wish, outcome: Outcome) -> HistoryEntry {
        HistoryEntry { why: "by hand".into(), wish, outcome, ..taken_back() }
    }

    fn taken_back() -> HistoryEntry {
        HistoryEntry::taken_back("n3".into(), None, Wish::Off, "root".into())
    }

    /// Whether a request succeeds, given the history before and after it, all within one second.
    fn succeeds(wish: Wish, before: &[HistoryEntry], after: &[HistoryEntry]) -> bool {
        let (mut history, target) = (History::default(), NodeName::from("n3"));
        before.iter().for_each(|entry| history.push(WallTime(5), entry.clone()));
        let awaited = Waiter { before: recorded(&history, &target), target, wish };
        after.iter().for_each(|entry| history.push(WallTime(5), entry.clone()));
        awaited.is_done(&awaited.entries(&history))
    }

    #[test]
    fn a_failed_power_on_is_a_failure() {
        let failed = [ended(Wish::On, Outcome::OnFailed { why: "refused".into() })];
        assert!(!succeeds(Wish::On, &failed, &failed));
        assert!(succeeds(Wish::On, &failed, &[ended(Wish::On, Outcome::TurnedOn)]));
        // The node came up by itself; the old failure does not count.
        assert!(succeeds(Wish::On, &failed, &[]));
        // The node was fenced, as requested.
        assert!(succeeds(Wish::Reboot, &[], &failed));
    }

    #[test]
    fn a_cancelled_request_is_a_failure_whatever_follows() {
        let late = ended(Wish::Off, Outcome::Exhausted { why: "refused".into() });
        assert!(!succeeds(Wish::Off, &[], &[taken_back()]));
        assert!(!succeeds(Wish::Off, &[], &[taken_back(), late]));
        assert!(!succeeds(Wish::Off, &[taken_back()], &[taken_back()]));
        // An earlier request was cancelled.
        assert!(succeeds(Wish::Off, &[taken_back()], &[]));
    }
}
