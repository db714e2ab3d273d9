//! Back-off for repeated starts and promotions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_ids::{Moment, NodeName, OpKind, Text};
use rota_transition::{Action, OpKey, Task};

use crate::limits::{RESTART_PAUSE, RESTART_PAUSE_MAX, RESTARTS_AT_ONCE, RESTARTS_IN_A_ROW_WITHIN};

/// Starts, or promotions, of one resource on one node that followed each other closely.
#[derive(Clone, Copy, Debug)]
struct Attempts {
    count: u32,
    last: Moment,
}

impl Attempts {
    /// How long after the last start the next one waits.
    fn pause(self) -> Duration {
        match self.count.checked_sub(RESTARTS_AT_ONCE) {
            None => Duration::ZERO,
            Some(more) => RESTART_PAUSE.saturating_mul(1 << more.min(16)).min(RESTART_PAUSE_MAX),
        }
    }
}

/// The state of the back-off.
#[derive(Debug, Default)]
pub(super) struct Throttle {
    /// By resource, operation and node.
    rows: BTreeMap<(Text, OpKind, NodeName), Attempts>,
    /// The resources and nodes whose actions wait until time passes or a node returns.
    delayed: BTreeSet<Text>,
}

impl Throttle {
    /// Counts a requested operation. Instances of a unique clone count separately, because a node may run many.
    pub fn record_attempt(&mut self, op: &OpKey, node: &NodeName, now: Moment) {
        if !matches!(op.kind(), OpKind::Start | OpKind::Promote) {
            return;
        }
        let key = (op.resource.clone(), op.kind(), node.clone());
        let row = self.rows.entry(key).or_insert(Attempts { count: 0, last: now });
        let is_close = now.since(row.last) < row.pause() + RESTARTS_IN_A_ROW_WITHIN;
        row.count = if is_close { row.count.saturating_add(1) } else { 1 };
        row.last = now;
        self.rows
            .retain(|_, row| now.since(row.last) < RESTART_PAUSE_MAX + RESTARTS_IN_A_ROW_WITHIN);
    }

    /// Whether an operation has to wait.
    pub fn must_wait(&self, op: &OpKey, node: &NodeName, now: Moment) -> bool {
        self.row(op, node).is_some_and(|row| now.since(row.last) < row.pause())
    }

    fn row(&self, op: &OpKey, node: &NodeName) -> Option<&Attempts> {
        self.rows.get(&(op.resource.clone(), op.kind(), node.clone()))
    }

    /// Adds to the set of held actions.
    pub fn add_delayed(&mut self, held: BTreeSet<Text>) {
        self.delayed.extend(held);
    }

    /// Clears the set of held actions before it is evaluated again.
    pub fn clear_delayed(&mut self) {
        self.delayed.clear();
    }

    /// Whether any action is held.
    pub fn has_delayed(&self) -> bool {
        !self.delayed.is_empty()
    }

    /// Why an action is held, in words.
    pub fn describe_delay(&self, action: &Action) -> Option<String> {
        match &action.task {
            Task::Resource(op) if self.delayed.contains(&op.key.resource) => {
                let row = self.row(&op.key, action.node.as_ref()?)?;
                let (count, pause) = (row.count, row.pause().as_millis());
                let done = if op.kind() == OpKind::Start { "started" } else { "tried to promote it" };
                (pause > 0).then(|| {
                    format!("{done} {count} times in a row: backing off for {pause} ms")
                })
            }
            Task::Fence { target, .. } if self.delayed.contains(&target.0) => Some(
                "waiting: the node is online, and fencing it now would cost the quorum or overlap with another \
                 fencing"
                    .to_owned(),
            ),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restart_back_off_grows_to_a_limit_and_resets() {
        let (mut throttle, node) = (Throttle::default(), NodeName::from("n1"));
        let start = OpKey { resource: "vip".into(), operation: "start".into(), interval: 0 };
        let step = Duration::from_millis(50);
        let mut now = Moment::from_millis(1_000);
        let mut pauses = Vec::new();
        for _ in 0..12 {
            throttle.record_attempt(&start, &node, now);
            let since = now;
            while throttle.must_wait(&start, &node, now) {
                now = now + step;
            }
            pauses.push(now.since(since).as_millis());
            now = now + step;
        }
        assert_eq!(pauses, [0, 0, 0, 100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000]);
        assert!(!throttle.must_wait(&start, &NodeName::from("n2"), now), "elsewhere it may start");
        now = now + RESTART_PAUSE_MAX + RESTARTS_IN_A_ROW_WITHIN;
        throttle.record_attempt(&start, &node, now);
        assert!(!throttle.must_wait(&start, &node, now), "it had run for long");
    }
}
