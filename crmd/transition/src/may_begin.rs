//! What an action waits for beside its inputs: the limits, and what is not known yet.

use std::collections::BTreeMap;

use rota_ids::NodeName;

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
        // Whoever is about to be asked something is not let go: the answer may be that something
        // runs there.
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

    /// Whether the limits let one more agent be called, on this node if it is known.
    pub(crate) fn has_room(&self, host: Option<&NodeName>) -> bool {
        let limit = self.graph.batch_limit;
        // A device that does not answer takes nobody's place.
        let at_work = self.in_flight_total - self.fencing - self.delayed + self.burden.total;
        let at_work_on = |host| count(&self.in_flight, host) + count(&self.burden.per_node, host);
        (limit == 0 || at_work < limit)
            && host.is_none_or(|host| at_work_on(host) < self.limits.per_node)
    }

    /// Whether the node of an action is doing something, or will as soon as the limits allow it.
    fn is_to_answer(&self, of: &Action) -> bool {
        self.graph.actions.iter().any(|action| {
            matches!(action.task, Task::Resource(_))
                && action.performer() == of.performer()
                && matches!(self.progress[action.id.index()], Progress::Ready | Progress::InFlight)
        })
    }

    /// Whether somebody is being asked whether this resource runs there: it may, be promoted, and
    /// would not hear of what is done.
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
    is_before || matches!(&action.task, Task::Resource(op) if op.operation == "promote")
}

/// Whether its time is yet to come (`start-delay` of a monitor). It takes nobody's place: eight monitors of new virtual
/// machines would keep their node from doing anything else for a minute.
pub(crate) fn is_delayed(action: &Action) -> bool {
    matches!(&action.task, Task::Resource(op) if op.is_delayed())
}

/// Whether it is one of the actions of a live migration.
pub(crate) fn is_migration(action: &Action) -> bool {
    matches!(&action.task, Task::Resource(op)
        if matches!(op.operation.as_str(), "migrate_to" | "migrate_from"))
}
