//! Handles committed results.

use rota_ids::{NodeId, NodeName, Text};
use rota_transition::executor::Input as StepInput;
use rota_transition::{AbortReason, Action, Executor, Task};

use crate::cib;
use crate::state::Ended;
use rota_executor::order::{OrderId, OrderTask};

use super::in_flight::{doing, doing_of, is_probe};
use super::throttle::is_shot;
use super::{Controller, Desk, Given, Place};
use crate::planner::relations::comes_up;

impl Controller {
    /// An operation result is committed.
    pub fn operation_ended(
        &mut self,
        order: Option<OrderId>,
        key: &Text,
        ended: Ended,
        desk: &mut Desk<'_>,
    ) {
        // The local stop ended first, contrary to the assumption, so the start must not be scheduled again.
        let is_sooner = order.is_some_and(OrderId::is_own) && !self.overtaken().is_empty();
        let given = order.and_then(|order| self.given.remove(&order));
        let Some(given) = given else {
            // A recurring monitor changed its result, or a request of an earlier DC ended.
            return self.stale(AbortReason::UnexpectedResult { key: key.clone() }, desk);
        };
        let unexpected = ended == Ended::Unexpectedly;
        // The next transition assumes that the request was executed.
        let is_undone = ended == Ended::Cancelled && matches!(given.order.task, OrderTask::Run(_));
        if unexpected {
            let why = match &given.order.task {
                OrderTask::Run(op) if op.is_probe => {
                    AbortReason::Found { resource: op.key.resource.clone() }
                }
                _ => AbortReason::ActionFailed { key: key.clone() },
            };
            self.stale(why, desk);
            self.give_up_what_waited_for(&given, desk);
        } else if is_undone || is_sooner || is_unplanned_probe(&given) {
            self.stale(AbortReason::UnexpectedResult { key: key.clone() }, desk);
        }
        if self.has_settled(&given, desk) || self.has_kept_old_parameters(&given, desk) {
            self.stale(AbortReason::Status, desk);
        }
        let end = if unexpected { StepInput::Failed } else { StepInput::Confirmed };
        match given.place {
            Some(place) => self.walk_at(place, end, desk),
            None => self.go_on(desk),
        }
    }

    /// Withdraws the activations in other transitions that depend on a failed request. Within its own transition, the
    /// graph does that.
    pub(super) fn give_up_what_waited_for(&mut self, given: &Given, desk: &Desk<'_>) {
        let Some(failed) = doing_of(given, desk.state) else { return };
        if matches!(&given.order.task, OrderTask::Run(op) if op.is_notification()) {
            return;
        }
        let relations = &self.relations;
        let has_waited = |action: &Action| {
            doing(action)
                .is_some_and(|one| comes_up(&one.operation) && relations.must_wait(&one, &failed))
        };
        let is_later = |transition| given.place.is_none_or(|place| place.transition < transition);
        let rests = self.carried.iter_mut().filter(|rest| is_later(rest.transition()));
        let present = self.executor.iter_mut().filter(|_| is_later(self.transition));
        for executor in rests.map(|rest| &mut rest.executor).chain(present) {
            executor.hold_off(&has_waited);
        }
    }

    /// Abandons a request whose result will never be committed, because it came from an incarnation that is not a
    /// member. Only a probe can determine the outcome; a notification counts as delivered.
    pub fn end_is_void(&mut self, order: OrderId, desk: &mut Desk<'_>) {
        let Some(given) = self.given.remove(&order) else { return };
        self.invalidate(desk);
        let is_notification =
            matches!(&given.order.task, OrderTask::Run(op) if op.is_notification());
        let end = if is_notification { StepInput::Confirmed } else { StepInput::WriteOff };
        match given.place {
            Some(place) => self.walk_at(place, end, desk),
            None => self.go_on(desk),
        }
    }

    /// Whether this was the first monitor after a promotion, from which on the agent's score counts.
    fn has_settled(&mut self, given: &Given, desk: &Desk<'_>) -> bool {
        let (OrderTask::Run(op), Some(name)) = (&given.order.task, desk.state.name_of(given.node))
        else {
            return false;
        };
        op.interval > 0 && self.settling.remove(&(name.clone(), op.resource.clone()))
    }

    /// Whether a role change ran with the instance's old parameters while a later transition assumed the current ones.
    /// The pending restart would be lost.
    fn has_kept_old_parameters(&self, given: &Given, desk: &Desk<'_>) -> bool {
        let (OrderTask::Run(op), Some(name)) = (&given.order.task, desk.state.name_of(given.node))
        else {
            return false;
        };
        let is_present = given.place.is_some_and(|place| place.transition == self.transition);
        matches!(op.operation.as_str(), "promote" | "demote")
            && (!is_present || self.planning.is_some())
            && cib::is_recorded_otherwise(&desk.state.cib, name, op)
    }

    /// The CIB change of an action is committed.
    pub fn change_made(
        &mut self,
        transition: u64,
        action: rota_transition::ActionId,
        desk: &mut Desk<'_>,
    ) {
        if transition == self.transition {
            self.walk(StepInput::Confirmed(action), desk);
        }
    }

    /// The entry that must precede an action is committed.
    pub fn may_begin(
        &mut self,
        transition: u64,
        action: rota_transition::ActionId,
        desk: &mut Desk<'_>,
    ) {
        let place = Place { transition, action };
        // The node may have left in the meantime.
        if let Some(action) = self.action_at(place)
            && self.is_in_flight(transition, action.id)
            && let Task::Resource(op) = &action.task
        {
            self.give(OrderTask::Run(op.clone()), &action, place, desk);
        }
    }

    /// The fencing of a node is committed.
    pub fn node_ended(&mut self, target: &NodeName, id: Option<NodeId>, desk: &mut Desk<'_>) {
        if self.fencing_in_flight().any(|(fenced, _)| fenced == target) {
            // Set this first, or the next node could be fenced for the same failed stop.
            self.fenced_for_it = id;
        }
        self.fencing.remove(target);
        if let Some(id) = id {
            self.node_gone(id, desk);
        }
        let waiting = self
            .fencing_in_flight()
            .find(|(fenced, _)| *fenced == target)
            .map(|(_, action)| action.id);
        match waiting {
            Some(action) => {
                // The scheduler run in progress would fence the node again.
                if let (Some(planning), Some(id)) = (&mut self.planning, id) {
                    planning.outdated_by(&AbortReason::Fenced(id));
                }
                self.walk(StepInput::Confirmed(action), desk);
            }
            None => {
                if let Some(id) = id {
                    self.stale(AbortReason::Fenced(id), desk);
                }
            }
        }
    }

    /// The in-flight fencing actions of the current transition.
    pub(super) fn fencing_in_flight(&self) -> impl Iterator<Item = (&NodeName, &Action)> {
        let in_flight = self.executor.iter().flat_map(Executor::fencing_in_flight);
        in_flight.filter_map(|action| match &action.task {
            Task::Fence { target, .. } if is_shot(action) => Some((target, action)),
            _ => None,
        })
    }
}

/// Whether this is a probe outside any transition, whose result is therefore unexpected.
fn is_unplanned_probe(given: &Given) -> bool {
    let OrderTask::Run(op) = &given.order.task else { return false };
    given.place.is_none() && is_probe(op)
}
