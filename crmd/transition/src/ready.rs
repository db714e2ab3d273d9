//! Actions whose inputs are complete, in the order in which they begin.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use rota_ids::NodeName;

use crate::graph::{Action, ActionId, Task};

/// Higher priority and lower id first.
type Turn = (Reverse<i32>, ActionId);

/// Resource actions are queued per node, so that a busy node is skipped in one step. Otherwise every result would scan
/// all probes of a large cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ready {
    /// The `None` queue holds the actions that no per-node limit applies to.
    queues: BTreeMap<Option<NodeName>, BTreeSet<Turn>>,
    /// The first action of each queue.
    heads: BTreeMap<Turn, Option<NodeName>>,
}

impl Ready {
    pub fn insert(&mut self, action: &Action) {
        self.update(action, BTreeSet::insert);
    }

    pub fn remove(&mut self, action: &Action) {
        self.update(action, |queue, turn| queue.remove(&turn));
    }

    pub fn clear(&mut self) {
        *self = Self::default();
    }

    pub fn is_empty(&self) -> bool {
        self.heads.is_empty()
    }

    /// The next action within the limits. `has_room` is asked for a node, or with none for the cluster.
    pub fn first(&self, has_room: impl Fn(Option<&NodeName>) -> bool) -> Option<ActionId> {
        let (_, id) = if has_room(None) {
            self.heads.iter().find(|(_, node)| has_room(node.as_ref()))?.0
        } else {
            self.queues.get(&None)?.first()?
        };
        Some(*id)
    }

    fn update(&mut self, action: &Action, change: impl FnOnce(&mut BTreeSet<Turn>, Turn) -> bool) {
        let node = queue_of(action);
        let queue = self.queues.entry(node.clone()).or_default();
        if let Some(head) = queue.first() {
            self.heads.remove(head);
        }
        change(queue, turn_of(action));
        self.heads.extend(queue.first().map(|head| (*head, node)));
    }
}

fn queue_of(action: &Action) -> Option<NodeName> {
    action.performer().filter(|_| matches!(action.task, Task::Resource(_))).cloned()
}

fn turn_of(action: &Action) -> Turn {
    (Reverse(action.priority), action.id)
}
