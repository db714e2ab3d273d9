//! The end of a fencing that somebody has asked for and waits for.

use std::time::Duration;

use rota_fencing::{History, HistoryEntry, Outcome, Recorded, Wish};
use rota_ids::{NodeName, Text};
use rota_node::report::{self, NodeCondition, StatusReport};
use rota_node::sight::Sight;
use rota_node::state::TAKEN_BACK;
use rota_wire::admin::FenceReply;
use tonic::Status;

use crate::access::aside;
use crate::admin::ending;
use crate::node_loop::{Inputs, now};

/// How often the log is looked at.
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// What is waited for.
pub struct Awaited {
    target: NodeName,
    wish: Wish,
    /// What was last known of the node's fencing when it was asked for.
    before: Option<Recorded>,
}

impl Awaited {
    /// To be made before the fencing is asked for: what failed earlier is no answer to it.
    ///
    /// # Errors
    /// When the daemon ends.
    pub async fn new(inputs: &Inputs, target: &NodeName, wish: Wish) -> Result<Self, Status> {
        let target = target.clone();
        let about = target.clone();
        let look = inputs.look(move |node, _| last(&node.state().fencing, &about));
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
            let last = last(&sight.state.fencing, &self.target);
            let done = self.is_done(last.as_ref());
            // Nobody sits and waits while the same devices fail again and again.
            let has_failed = self.news(last.as_ref()).and_then(|news| match &news.outcome {
                Outcome::Exhausted { why } => Some(why),
                _ => None,
            });
            let has_failed = has_failed.filter(|_| sight.state.watchdog_of(&self.target).is_none());
            let via = via.clone();
            let report = aside(move || Ok(report::status(&sight, &via, now().wall))).await?;
            if !stands {
                let mut events = report.fencing_history.iter().rev();
                let last = events.find(|event| event.target == self.target);
                let message = last.map(|event| event.outcome.to_string()).unwrap_or_default();
                return Ok(FenceReply { done, message });
            }
            if has_failed.is_some() || tokio::time::Instant::now() >= deadline {
                return Ok(FenceReply { done: false, message: self.how_far(&report, has_failed) });
            }
            tokio::time::sleep(LOOK_AGAIN).await;
        }
    }

    /// Whether a request that is over was met. Nothing but its end tells that of switching on; whoever was to
    /// be off is proven so, unless the request was taken back.
    fn is_done(&self, last: Option<&Recorded>) -> bool {
        self.news(last).is_none_or(|news| {
            let has_failed = matches!(news.outcome, Outcome::OnFailed { .. } | Outcome::Withdrawn);
            news.why != TAKEN_BACK && (self.wish != Wish::On || !has_failed)
        })
    }

    fn news<'a>(&self, last: Option<&'a Recorded>) -> Option<&'a HistoryEntry> {
        last.filter(|last| self.before.as_ref() != Some(*last)).map(|news| &news.entry)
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

/// What is last known of a node's fencing.
fn last(history: &History, target: &NodeName) -> Option<Recorded> {
    history.iter().rev().find(|known| known.entry.target == *target).cloned()
}

#[cfg(test)]
mod tests {
    use rota_ids::WallTime;

    use super::*;

    fn recorded(at: i64, wish: Wish, outcome: Outcome) -> Recorded {
        let entry = HistoryEntry {
            target: "n3".into(),
            incarnation: None,
            wish,
            requested_by: "root".into(),
            why: "by hand".into(),
            outcome,
            took: Duration::ZERO,
        };
        Recorded { at: WallTime(at), entry }
    }

    #[test]
    fn a_host_that_could_not_be_switched_on_is_not_done() {
        let failed = |at| recorded(at, Wish::On, Outcome::OnFailed { why: "refused".into() });
        let on = recorded(9, Wish::On, Outcome::TurnedOn);
        let awaited = |wish| Awaited { target: "n3".into(), wish, before: Some(failed(5)) };
        assert!(!awaited(Wish::On).is_done(Some(&failed(9))));
        assert!(awaited(Wish::On).is_done(Some(&on)));
        // It came by itself; the old failure is no answer.
        assert!(awaited(Wish::On).is_done(Some(&failed(5))));
        // Its life is over, as was asked for.
        assert!(awaited(Wish::Reboot).is_done(Some(&failed(9))));
        let mut taken_back = recorded(9, Wish::Off, Outcome::Withdrawn);
        taken_back.entry.why = TAKEN_BACK.into();
        assert!(!awaited(Wish::Off).is_done(Some(&taken_back)));
    }
}
