//! What the log says about what is under way.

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
    /// The log holds the end of an operation.
    pub fn operation_ended(
        &mut self,
        order: Option<OrderId>,
        key: &Text,
        ended: Ended,
        desk: &mut Desk<'_>,
    ) {
        // What was taken for the later one has ended first: a start that follows must not be planned once more.
        let is_sooner = order.is_some_and(OrderId::is_own) && !self.overtaken().is_empty();
        let given = order.and_then(|order| self.given.remove(&order));
        let Some(given) = given else {
            // A repeated look found something else, or an order of an older DC ended.
            return self.stale(AbortReason::UnexpectedResult { key: key.clone() }, desk);
        };
        let unexpected = ended == Ended::Unexpectedly;
        // The next plan was to take for done what was asked for.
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

    /// Other plans have taken it for done, and may have announced what comes up behind it. Within its own plan the
    /// graph sees to that.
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

    /// There will be no end of this order in the log: it was told by a life of its node that is no member
    /// yet, or never. What became of it only another look can say; for a notification nobody looks.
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

    /// Whether this was the first look at something that had just been promoted: now its score counts.
    fn has_settled(&mut self, given: &Given, desk: &Desk<'_>) -> bool {
        let (OrderTask::Run(op), Some(name)) = (&given.order.task, desk.state.name_of(given.node))
        else {
            return false;
        };
        op.interval > 0 && self.settling.remove(&(name.clone(), op.resource.clone()))
    }

    /// Whether a later plan has taken this change of role for one with the present parameters, and it was done with those
    /// that the instance runs with. (Its restart was forgotten half way.)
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

    /// The log holds a change that an action of a plan asked for.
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

    /// The log holds what had to be written down before an action of a plan.
    pub fn may_begin(
        &mut self,
        transition: u64,
        action: rota_transition::ActionId,
        desk: &mut Desk<'_>,
    ) {
        let place = Place { transition, action };
        // Its node may have gone while the log wrote it down.
        if let Some(action) = self.action_at(place)
            && self.is_in_flight(transition, action.id)
            && let Task::Resource(op) = &action.task
        {
            self.give(OrderTask::Run(op.clone()), &action, place, desk);
        }
    }

    /// The log holds the proof that a node is off.
    pub fn node_ended(&mut self, target: &NodeName, id: Option<NodeId>, desk: &mut Desk<'_>) {
        if self.fencing_in_flight().any(|(fenced, _)| fenced == target) {
            // Before anything goes on: the next one would be shot for the same stop.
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
                // A plan that is being made would have it fenced once more.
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

    /// The fencing under way that the present plan asked for.
    pub(super) fn fencing_in_flight(&self) -> impl Iterator<Item = (&NodeName, &Action)> {
        let in_flight = self.executor.iter().flat_map(Executor::fencing_in_flight);
        in_flight.filter_map(|action| match &action.task {
            Task::Fence { target, .. } if is_shot(action) => Some((target, action)),
            _ => None,
        })
    }
}

/// What a look finds that belongs to no plan, nobody has expected.
fn is_unplanned_probe(given: &Given) -> bool {
    let OrderTask::Run(op) = &given.order.task else { return false };
    given.place.is_none() && is_probe(op)
}
