//! Conditions for dispatching an action besides its inputs: concurrency limits and pending results.

use std::collections::BTreeMap;

use rota_types::{NodeName, OpKind};

use crate::transition::action::ActionState;
use crate::transition::executor::Executor;
use crate::transition::graph::{Action, ActionId, Task, UnitPhase};

impl Executor {
    /// Whether an action whose inputs are complete may begin now.
    pub(crate) fn can_dispatch(&self, id: ActionId) -> bool {
        let action = &self.graph.actions[id.index()];
        if matches!(action.task, Task::Pseudo { .. }) {
            return true;
        }
        // Delay a shutdown while the node has pending actions, which may find a resource running.
        if matches!(action.task, Task::Shutdown) && self.node_has_pending_op(action) {
            return false;
        }
        if begins_unit(action) && self.has_pending_probe(action) {
            return false;
        }
        // Only resource actions need a slot. Fencing is never delayed, nor is a cancellation, which frees a slot.
        if matches!(action.task, Task::Resource(_)) && !self.has_free_slot(action.executing_node())
        {
            return false;
        }
        match (self.graph.migration_limit, action.executing_node()) {
            (Some(limit), Some(host)) if is_migration(action) => {
                count_on(&self.migrations, host) + count_on(&self.external_load.migrations, host)
                    < limit
            }
            _ => true,
        }
    }

    /// Whether the limits allow another resource action in the cluster and, if given, on `host`.
    pub(crate) fn has_free_slot(&self, host: Option<&NodeName>) -> bool {
        let limit = self.graph.batch_limit;
        // Fencing takes no slot, so that an unresponsive device blocks nothing else.
        let running = self.in_flight_total - self.fencing_count - self.delayed_monitor_count
            + self.external_load.total;
        let running_on =
            |host| count_on(&self.in_flight, host) + count_on(&self.external_load.per_node, host);
        (limit == 0 || running < limit)
            && host.is_none_or(|host| running_on(host) < self.limits.per_node)
    }

    /// Whether an action's node has a resource action that is ready or in flight.
    fn node_has_pending_op(&self, candidate: &Action) -> bool {
        self.graph.actions.iter().any(|action| {
            matches!(action.task, Task::Resource(_))
                && action.executing_node() == candidate.executing_node()
                && matches!(
                    self.states[action.id.index()],
                    ActionState::Ready | ActionState::InFlight
                )
        })
    }

    /// Whether a probe of the resource is pending. It may find an instance, even a promoted one, that would miss the
    /// notifications.
    fn has_pending_probe(&self, candidate: &Action) -> bool {
        let Task::Resource(candidate_op) = &candidate.task else { return false };
        self.graph.actions.iter().any(|action| {
            matches!(&action.task, Task::Resource(op)
                if op.is_monitor() && op.interval == 0 && op.primitive_id() == candidate_op.primitive_id())
                && matches!(self.states[action.id.index()], ActionState::Ready | ActionState::InFlight)
        })
    }
}

fn count_on(counts: &BTreeMap<NodeName, u32>, host: &NodeName) -> u32 {
    counts.get(host).copied().unwrap_or(0)
}

/// Whether the action starts a clone's unit of work: it is a pre notification or a promotion.
fn begins_unit(action: &Action) -> bool {
    let is_before = action.unit.is_some_and(|member| member.part == UnitPhase::Before);
    is_before || matches!(&action.task, Task::Resource(op) if op.kind() == OpKind::Promote)
}

/// Whether this is a monitor with a `start-delay`. It takes no slot, or eight delayed monitors would block their node
/// for the whole delay.
pub(crate) fn is_delayed(action: &Action) -> bool {
    matches!(&action.task, Task::Resource(op) if op.is_delayed())
}

/// Whether the action is part of a live migration.
pub(crate) fn is_migration(action: &Action) -> bool {
    matches!(&action.task, Task::Resource(op)
        if op.kind().is_migration())
}
