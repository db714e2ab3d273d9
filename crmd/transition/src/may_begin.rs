//! Conditions for dispatching an action besides its inputs: concurrency limits and pending results.

use std::collections::BTreeMap;

use rota_ids::{NodeName, OpKind};

use crate::action::Progress;
use crate::executor::Executor;
use crate::graph::{Action, ActionId, Part, Task};

impl Executor {
    /// Whether an action whose inputs are complete may begin now.
    pub(crate) fn may_begin(&self, id: ActionId) -> bool {
        let action = &self.graph.actions[id.index()];
        if matches!(action.task, Task::Pseudo { .. }) {
            return true;
        }
        // Delay a shutdown while the node has pending actions, which may find a resource running.
        if matches!(action.task, Task::Shutdown) && self.is_to_answer(action) {
            return false;
        }
        if begins_unit(action) && self.is_being_looked_for(action) {
            return false;
        }
        // Cancelling costs nothing and frees a slot: it is never held back. Nor is fencing.
        if matches!(action.task, Task::Resource(_)) && !self.has_room(action.performer()) {
            return false;
        }
        match (self.graph.migration_limit, action.performer()) {
            (Some(most), Some(host)) if is_migration(action) => {
                count(&self.migrations, host) + count(&self.burden.migrations, host) < most
            }
            _ => true,
        }
    }

    /// Whether the limits allow another resource action in the cluster and, if given, on `host`.
    pub(crate) fn has_room(&self, host: Option<&NodeName>) -> bool {
        let limit = self.graph.batch_limit;
        // Fencing takes no slot, so that an unresponsive device blocks nothing else.
        let at_work = self.in_flight_total - self.fencing - self.delayed + self.burden.total;
        let at_work_on = |host| count(&self.in_flight, host) + count(&self.burden.per_node, host);
        (limit == 0 || at_work < limit)
            && host.is_none_or(|host| at_work_on(host) < self.limits.per_node)
    }

    /// Whether an action's node has a resource action that is ready or in flight.
    fn is_to_answer(&self, of: &Action) -> bool {
        self.graph.actions.iter().any(|action| {
            matches!(action.task, Task::Resource(_))
                && action.performer() == of.performer()
                && matches!(self.progress[action.id.index()], Progress::Ready | Progress::InFlight)
        })
    }

    /// Whether a probe of the resource is pending. It may find an instance, even a promoted one, that would miss the
    /// notifications.
    fn is_being_looked_for(&self, of: &Action) -> bool {
        let Task::Resource(wanted) = &of.task else { return false };
        self.graph.actions.iter().any(|action| {
            matches!(&action.task, Task::Resource(op)
                if op.is_look() && op.interval == 0 && op.leaf() == wanted.leaf())
                && matches!(self.progress[action.id.index()], Progress::Ready | Progress::InFlight)
        })
    }
}

fn count(of: &BTreeMap<NodeName, u32>, host: &NodeName) -> u32 {
    of.get(host).copied().unwrap_or(0)
}

/// Whether a step of a clone begins with this action: a notification before it, or the promotion.
fn begins_unit(action: &Action) -> bool {
    let is_before = action.unit.is_some_and(|place| place.part == Part::Before);
    is_before || matches!(&action.task, Task::Resource(op) if op.kind() == OpKind::Promote)
}

/// Whether this is a monitor with a `start-delay`. It takes no slot, or eight delayed monitors would block their node
/// for the whole delay.
pub(crate) fn is_delayed(action: &Action) -> bool {
    matches!(&action.task, Task::Resource(op) if op.is_delayed())
}

/// Whether it is one of the actions of a live migration.
pub(crate) fn is_migration(action: &Action) -> bool {
    matches!(&action.task, Task::Resource(op)
        if op.kind().is_migration())
}
