//! Actions whose inputs are complete, in the order in which they begin.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use rota_types::NodeName;

use crate::transition::graph::{Action, ActionId, Task};

/// The sort key for dispatching: higher priority first, then lower action ID.
type DispatchKey = (Reverse<i32>, ActionId);

/// Resource actions are queued per node, so that a busy node is skipped in one step. Otherwise every result would scan
/// all probes of a large cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReadyQueue {
    /// The `None` queue holds the actions that no per-node limit applies to.
    queues: BTreeMap<Option<NodeName>, BTreeSet<DispatchKey>>,
    /// The first action of each queue.
    heads: BTreeMap<DispatchKey, Option<NodeName>>,
}

impl ReadyQueue {
    pub fn insert(&mut self, action: &Action) {
        self.update(action, BTreeSet::insert);
    }

    pub fn remove(&mut self, action: &Action) {
        self.update(action, |queue, key| queue.remove(&key));
    }

    pub fn clear(&mut self) {
        *self = Self::default();
    }

    pub fn is_empty(&self) -> bool {
        self.heads.is_empty()
    }

    /// The next action that the limits allow. `has_free_slot` checks a node's limit, or the cluster's for `None`.
    pub fn first(&self, has_free_slot: impl Fn(Option<&NodeName>) -> bool) -> Option<ActionId> {
        let (_, id) = if has_free_slot(None) {
            self.heads.iter().find(|(_, node)| has_free_slot(node.as_ref()))?.0
        } else {
            self.queues.get(&None)?.first()?
        };
        Some(*id)
    }

    fn update(
        &mut self,
        action: &Action,
        change: impl FnOnce(&mut BTreeSet<DispatchKey>, DispatchKey) -> bool,
    ) {
        let node = queue_of(action);
        let queue = self.queues.entry(node.clone()).or_default();
        if let Some(head) = queue.first() {
            self.heads.remove(head);
        }
        change(queue, dispatch_key(action));
        self.heads.extend(queue.first().map(|head| (*head, node)));
    }
}

fn queue_of(action: &Action) -> Option<NodeName> {
    action.executing_node().filter(|_| matches!(action.task, Task::Resource(_))).cloned()
}

fn dispatch_key(action: &Action) -> DispatchKey {
    (Reverse(action.priority), action.id)
}
