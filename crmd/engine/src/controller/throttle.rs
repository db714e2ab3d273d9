//! Back-off for repeated starts and promotions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_execution::transition::{Action, OpKey, Task};
use rota_types::{Moment, NodeName, OpKind, Text};

use crate::limits::{RESTART_BURST_MAX, RESTART_BURST_WINDOW, RESTART_PAUSE, RESTART_PAUSE_MAX};

/// Starts, or promotions, of one resource on one node that followed each other closely.
#[derive(Clone, Copy, Debug)]
struct RecentAttempts {
    count: u32,
    last_attempt_at: Moment,
}

impl RecentAttempts {
    /// How long after the last start the next one waits.
    fn backoff(self) -> Duration {
        match self.count.checked_sub(RESTART_BURST_MAX) {
            None => Duration::ZERO,
            Some(more) => RESTART_PAUSE.saturating_mul(1 << more.min(16)).min(RESTART_PAUSE_MAX),
        }
    }
}

/// The state of the back-off.
#[derive(Debug, Default)]
pub(super) struct RestartThrottle {
    /// By resource, operation and node.
    attempts: BTreeMap<(Text, OpKind, NodeName), RecentAttempts>,
    /// The resources and nodes whose actions wait until time passes or a node returns.
    delayed_targets: BTreeSet<Text>,
}

impl RestartThrottle {
    /// Counts a requested operation. Instances of a unique clone count separately, because a node may run many.
    pub fn record_attempt(&mut self, op: &OpKey, node: &NodeName, now: Moment) {
        if !matches!(op.kind(), OpKind::Start | OpKind::Promote) {
            return;
        }
        let key = (op.resource.clone(), op.kind(), node.clone());
        let attempts =
            self.attempts.entry(key).or_insert(RecentAttempts { count: 0, last_attempt_at: now });
        let is_consecutive =
            now.since(attempts.last_attempt_at) < attempts.backoff() + RESTART_BURST_WINDOW;
        attempts.count = if is_consecutive { attempts.count.saturating_add(1) } else { 1 };
        attempts.last_attempt_at = now;
        self.attempts.retain(|_, attempts| {
            now.since(attempts.last_attempt_at) < RESTART_PAUSE_MAX + RESTART_BURST_WINDOW
        });
    }

    /// Whether an operation has to wait.
    pub fn must_wait(&self, op: &OpKey, node: &NodeName, now: Moment) -> bool {
        self.recent_attempts(op, node)
            .is_some_and(|attempts| now.since(attempts.last_attempt_at) < attempts.backoff())
    }

    fn recent_attempts(&self, op: &OpKey, node: &NodeName) -> Option<&RecentAttempts> {
        self.attempts.get(&(op.resource.clone(), op.kind(), node.clone()))
    }

    /// Adds resources and nodes to the set of those whose actions are being delayed.
    pub fn add_delayed(&mut self, targets: BTreeSet<Text>) {
        self.delayed_targets.extend(targets);
    }

    /// Clears the set of delayed resources and nodes before their actions are evaluated again.
    pub fn clear_delayed(&mut self) {
        self.delayed_targets.clear();
    }

    /// Whether any action is being delayed.
    pub fn has_delayed(&self) -> bool {
        !self.delayed_targets.is_empty()
    }

    /// Explains why `action` is delayed, for the status report.
    pub fn describe_delay(&self, action: &Action) -> Option<String> {
        match &action.task {
            Task::Resource(op) if self.delayed_targets.contains(&op.key.resource) => {
                let attempts = self.recent_attempts(&op.key, action.node.as_ref()?)?;
                let (count, backoff) = (attempts.count, attempts.backoff().as_millis());
                let done = if op.kind() == OpKind::Start { "started" } else { "tried to promote it" };
                (backoff > 0).then(|| {
                    format!("{done} {count} times in a row: backing off for {backoff} ms")
                })
            }
            Task::Fence { target, .. } if self.delayed_targets.contains(&target.0) => Some(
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
        let (mut throttle, node) = (RestartThrottle::default(), NodeName::from("n1"));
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
        now = now + RESTART_PAUSE_MAX + RESTART_BURST_WINDOW;
        throttle.record_attempt(&start, &node, now);
        assert!(!throttle.must_wait(&start, &node, now), "it had run for long");
    }
}
