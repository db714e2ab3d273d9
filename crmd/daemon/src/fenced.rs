//! The end of a fencing that somebody has asked for and waits for.

use std::time::Duration;

use rota_fencing::{History, HistoryEntry, Outcome, Recorded, Wish};
use rota_ids::{NodeName, Text};
use rota_node::report::{self, FencingReport, NodeCondition, StatusReport};
use rota_node::sight::Sight;
use rota_wire::admin::FenceReply;
use tonic::Status;

use crate::access::aside;
use crate::admin::ending;
use crate::node_loop::{Inputs, now};

/// How often the log is looked at.
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// The node that a client means by this name.
///
/// # Errors
/// When the daemon ends.
pub async fn target(inputs: &Inputs, written: String) -> Result<NodeName, Status> {
    let resolved = inputs.look(move |node, _| {
        NodeName::canonical(
            &written,
            node.state().roster.values().map(|member| member.name.as_str()),
        )
    });
    resolved.await.ok_or_else(ending)
}

/// What is waited for.
pub struct Awaited {
    target: NodeName,
    wish: Wish,
    /// What was known of the node's fencing when it was asked for.
    before: Vec<Recorded>,
}

impl Awaited {
    /// To be made before the fencing is asked for: what failed earlier is no answer to it.
    ///
    /// # Errors
    /// When the daemon ends.
    pub async fn new(inputs: &Inputs, target: &NodeName, wish: Wish) -> Result<Self, Status> {
        let target = target.clone();
        let about = target.clone();
        let look = inputs.look(move |node, _| known(&node.state().fencing, &about));
        let before = look.await.ok_or_else(ending)?;
        Ok(Self { target, wish, before })
    }

    /// Waits until the log holds the end; `via` is this node.
    ///
    /// # Errors
    /// When the daemon ends.
    pub async fn end(
        &self,
        inputs: &Inputs,
        via: &str,
        patience: Duration,
    ) -> Result<FenceReply, Status> {
        let deadline = tokio::time::Instant::now() + patience;
        let via = NodeName::from(via);
        loop {
            let sight = inputs.look(|node, _| Sight::of(node)).await.ok_or_else(ending)?;
            let stands = sight.state.fence_asked.contains_key(&self.target);
            let news = self.news(&sight.state.fencing);
            let done = self.is_done(&news);
            // Nobody sits and waits while the same devices fail again and again.
            let has_failed = news.last().and_then(|news| match &news.outcome {
                Outcome::Exhausted { why } => Some(why),
                _ => None,
            });
            let has_failed = has_failed.filter(|_| sight.state.watchdog_of(&self.target).is_none());
            let via = via.clone();
            let report = aside(move || Ok(report::status(&sight, &via, now().wall))).await?;
            if !stands {
                return Ok(FenceReply { done, message: self.told(&report.fencing_history, &news) });
            }
            if has_failed.is_some() || tokio::time::Instant::now() >= deadline {
                return Ok(FenceReply { done: false, message: self.how_far(&report, has_failed) });
            }
            tokio::time::sleep(LOOK_AGAIN).await;
        }
    }

    /// Whether a request that is over was met. Nothing but its end tells that of switching on; whoever was to
    /// be off is proven so, unless the request was taken back.
    fn is_done(&self, news: &[HistoryEntry]) -> bool {
        let has_failed = |last: &HistoryEntry| {
            matches!(last.outcome, Outcome::OnFailed { .. } | Outcome::Withdrawn)
        };
        // Not the last one alone: a round that was under way may tell of its failure afterwards.
        !news.iter().any(HistoryEntry::is_taken_back)
            && (self.wish != Wish::On || !news.last().is_some_and(has_failed))
    }

    /// What came of it, from the proof on: "switched on again" alone says nothing of what was asked for.
    fn told(&self, history: &[FencingReport], news: &[HistoryEntry]) -> String {
        let proof = news.iter().rev().position(|news| matches!(news.outcome, Outcome::Proven(_)));
        let events = history.iter().rev().filter(|event| event.target == self.target);
        let last = events.take(proof.unwrap_or_default() + 1);
        let mut lines: Vec<&str> = last.map(|event| event.outcome.as_str()).collect();
        lines.reverse();
        lines.join("; ")
    }

    /// What the history has come to hold of the node since it was asked for, oldest first.
    fn news(&self, history: &History) -> Vec<HistoryEntry> {
        let mut news = known(history, &self.target);
        // One for one: the same may happen twice within a second.
        for old in &self.before {
            if let Some(place) = news.iter().position(|known| known == old) {
                news.remove(place);
            }
        }
        news.into_iter().map(|known| known.entry).collect()
    }

    fn how_far(&self, report: &StatusReport, has_failed: Option<&Text>) -> String {
        let stuck = report.fencing_now.iter().find(|job| job.target == self.target);
        let mut nodes = report.nodes.iter();
        let unclean =
            nodes.any(|node| node.name == self.target && node.state == NodeCondition::Unclean);
        let phase = stuck.map_or_else(|| "no verdict yet".to_owned(), |job| job.phase.to_string());
        let so_far = has_failed.map_or(phase, |why| format!("no device could do it: {why}"));
        match unclean {
            true => format!("{so_far}; the node stays unclean, and is tried again"),
            false => format!(
                "{so_far}. It is tried on, and done as soon as a device can; if that is not wanted: rota \
                 stonith fence {} --cancel",
                self.target
            ),
        }
    }
}

/// What is known of a node's fencing, oldest first.
fn known(history: &History, target: &NodeName) -> Vec<Recorded> {
    history.iter().filter(|known| known.entry.target == *target).cloned().collect()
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

    /// Whether a wish was met, with this in the history before and after it was made; all in one second.
    fn is_met(wish: Wish, before: &[HistoryEntry], after: &[HistoryEntry]) -> bool {
        let (mut history, target) = (History::default(), NodeName::from("n3"));
        before.iter().for_each(|entry| history.push(WallTime(5), entry.clone()));
        let awaited = Awaited { before: known(&history, &target), target, wish };
        after.iter().for_each(|entry| history.push(WallTime(5), entry.clone()));
        awaited.is_done(&awaited.news(&history))
    }

    #[test]
    fn a_host_that_could_not_be_switched_on_is_not_done() {
        let failed = [ended(Wish::On, Outcome::OnFailed { why: "refused".into() })];
        assert!(!is_met(Wish::On, &failed, &failed));
        assert!(is_met(Wish::On, &failed, &[ended(Wish::On, Outcome::TurnedOn)]));
        // It came by itself; the old failure is no answer.
        assert!(is_met(Wish::On, &failed, &[]));
        // Its life is over, as was asked for.
        assert!(is_met(Wish::Reboot, &[], &failed));
    }

    #[test]
    fn a_wish_that_was_taken_back_is_not_done_whatever_follows() {
        let late = ended(Wish::Off, Outcome::Exhausted { why: "refused".into() });
        assert!(!is_met(Wish::Off, &[], &[taken_back()]));
        assert!(!is_met(Wish::Off, &[], &[taken_back(), late]));
        assert!(!is_met(Wish::Off, &[taken_back()], &[taken_back()]));
        // That was another wish.
        assert!(is_met(Wish::Off, &[taken_back()], &[]));
    }
}
