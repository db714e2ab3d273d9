//! Actions whose inputs are complete, in the order in which they begin.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use rota_ids::NodeName;

use crate::graph::{Action, ActionId, Task};

/// Higher priority and lower id first.
type Turn = (Reverse<i32>, ActionId);

/// Work for agents queues by node, so that a node without room is passed over at once. (Each result looked at
/// all 15,000 probes of a large cluster, and its start took minutes.)
#[derive(Clone, Debug, Default)]
pub(crate) struct Ready {
    /// Without a node: what no limit of a node concerns.
    queues: BTreeMap<Option<NodeName>, BTreeSet<Turn>>,
}

impl Ready {
    pub fn insert(&mut self, action: &Action) {
        self.queues.entry(queue_of(action)).or_default().insert(turn_of(action));
    }

    pub fn remove(&mut self, action: &Action) {
        if let Some(queue) = self.queues.get_mut(&queue_of(action)) {
            queue.remove(&turn_of(action));
        }
    }

    pub fn clear(&mut self) {
        self.queues.clear();
    }

    pub fn is_empty(&self) -> bool {
        self.queues.values().all(BTreeSet::is_empty)
    }

    /// Whose turn it is, but for work on nodes that have no room.
    pub fn first(&self, has_room: impl Fn(&NodeName) -> bool) -> Option<ActionId> {
        let open = self.queues.iter().filter(|(node, _)| node.as_ref().is_none_or(&has_room));
        open.filter_map(|(_, queue)| queue.first()).min().map(|(_, id)| *id)
    }
}

fn queue_of(action: &Action) -> Option<NodeName> {
    action.performer().filter(|_| matches!(action.task, Task::Resource(_))).cloned()
}

fn turn_of(action: &Action) -> Turn {
    (Reverse(action.priority), action.id)
}
