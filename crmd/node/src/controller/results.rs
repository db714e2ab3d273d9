//! Handles acknowledgements, committed results, and requests that end without a result.

use rota_cib::change::{Change, OperationFilter};
use rota_executor::order::{OrderId, OrderTask, Token};
use rota_ids::{NodeId, OpKind, Text};
use rota_transition::executor::Input as StepInput;
use rota_transition::{AbortReason, ActionId, Task};

use super::requests::{InFlightRequest, is_probe};
use super::transitions::ActionRef;
use super::{Controller, Desk, Want};
use crate::cib;
use crate::consensus::proposals::Purpose;
use crate::event::Effect;
use crate::protocol::entry::Entry;
use crate::state::{Answer, Ended};
use crate::story::Story;

impl Controller {
    /// The node has acknowledged the request.
    pub fn taken(&mut self, order: OrderId) {
        self.requests.set_acknowledged(order, true);
    }

    /// A node has refused a request because it has seen a newer token. The request is resent if that token is from a
    /// later transition of this DC, rather than from a newer DC.
    pub fn refused(&mut self, order: OrderId, newest: Token) {
        if newest.term <= self.term {
            self.requests.set_acknowledged(order, false);
        }
    }

    /// A request is committed, and was admitted or refused.
    pub(crate) fn logged(&mut self, order: OrderId, answer: Option<Answer>, desk: &mut Desk<'_>) {
        self.requests.set_acknowledged(order, true);
        let Some(request) = self.requests.get(order) else { return };
        let Some(Answer::Refused(why)) = answer else { return };
        let action =
            request.order.operation().filter(|op| op.interval == 0 && !op.is_notification());
        if let Some((op, node)) = action.zip(desk.state.name_of(request.node).cloned()) {
            let story = Story::NotAdmitted { key: cib::order_key(&request.order), node, why };
            self.dispatcher.record_refusal(op.leaf().into(), story.to_string().into());
            desk.todo.push(Effect::Tale(story));
        }
        self.withdraw_request(order, desk);
    }

    /// An operation result is committed.
    pub fn operation_ended(
        &mut self,
        order: Option<OrderId>,
        key: &Text,
        ended: Ended,
        desk: &mut Desk<'_>,
    ) {
        // The local stop ended first, contrary to the assumption, so the start must not be scheduled again.
        let is_sooner = order.is_some_and(OrderId::is_own)
            && !self.requests.overtaken_by_local_stop().is_empty();
        let request = order.and_then(|order| self.requests.remove(order));
        let Some(request) = request else {
            // A recurring monitor changed its result, or a request of an earlier DC ended.
            return self.stale(AbortReason::UnexpectedResult { key: key.clone() }, desk);
        };
        let unexpected = ended == Ended::Unexpectedly;
        // The next transition assumes that the request was executed.
        let is_undone =
            ended == Ended::Cancelled && matches!(request.order.task, OrderTask::Run(_));
        if unexpected {
            let why = match &request.order.task {
                OrderTask::Run(op) if op.is_probe => {
                    AbortReason::Found { resource: op.key.resource.clone() }
                }
                _ => AbortReason::ActionFailed { key: key.clone() },
            };
            self.stale(why, desk);
            self.transitions.withdraw_dependents(&request, desk.state);
        } else if is_undone || is_sooner || is_unplanned_probe(&request) {
            self.stale(AbortReason::UnexpectedResult { key: key.clone() }, desk);
        }
        if self.confirm_promotion(&request, desk) || self.has_kept_old_parameters(&request, desk) {
            self.stale(AbortReason::Status, desk);
        }
        let end = if unexpected { StepInput::Failed } else { StepInput::Confirmed };
        self.finish_action(request.action_ref, end, desk);
    }

    /// Abandons a request whose result will never be committed, because it came from an incarnation that is not a
    /// member. Only a probe can determine the outcome; a notification counts as delivered.
    pub fn end_is_void(&mut self, order: OrderId, desk: &mut Desk<'_>) {
        let Some(request) = self.requests.remove(order) else { return };
        self.invalidate(desk);
        let is_notification =
            matches!(&request.order.task, OrderTask::Run(op) if op.is_notification());
        let end = if is_notification { StepInput::Confirmed } else { StepInput::WriteOff };
        self.finish_action(request.action_ref, end, desk);
    }

    /// Whether this was the first monitor after a promotion, from which on the agent's score counts.
    fn confirm_promotion(&mut self, request: &InFlightRequest, desk: &Desk<'_>) -> bool {
        let (OrderTask::Run(op), Some(name)) =
            (&request.order.task, desk.state.name_of(request.node))
        else {
            return false;
        };
        op.interval > 0
            && self.transitions.confirm_promotions(|node, id| node == name && *id == op.resource)
    }

    /// Whether a role change ran with the instance's old parameters while a later transition assumed the current ones.
    /// The pending restart would be lost.
    fn has_kept_old_parameters(&self, request: &InFlightRequest, desk: &Desk<'_>) -> bool {
        let (OrderTask::Run(op), Some(name)) =
            (&request.order.task, desk.state.name_of(request.node))
        else {
            return false;
        };
        let is_present =
            request.action_ref.is_some_and(|action_ref| action_ref.transition == self.transition());
        matches!(op.kind(), OpKind::Promote | OpKind::Demote)
            && (!is_present || self.scheduling.is_running())
            && cib::is_recorded_otherwise(&desk.state.cib, name, op)
    }

    /// The CIB change of an action is committed.
    pub fn change_made(&mut self, transition: u64, action: ActionId, desk: &mut Desk<'_>) {
        if transition == self.transition() {
            self.step_current(StepInput::Confirmed(action), desk);
        }
    }

    /// The entry that must precede an action is committed.
    pub fn may_begin(&mut self, transition: u64, action: ActionId, desk: &mut Desk<'_>) {
        let action_ref = ActionRef { transition, action };
        // The node may have left in the meantime.
        if let Some(action) = self.transitions.in_flight_action(action_ref).cloned()
            && let Task::Resource(op) = &action.task
        {
            self.request_action(OrderTask::Run(op.clone()), &action, action_ref, desk);
        }
    }

    /// Stops waiting for the requests that have left the table without a result.
    pub(crate) fn follow_table(&mut self, changed: &[NodeId], desk: &mut Desk<'_>) {
        let Some(table) = desk.state.table() else { return };
        for order in self.requests.missing_from_table(table, changed) {
            self.withdraw_request(order, desk);
        }
    }

    fn withdraw_request(&mut self, order: OrderId, desk: &mut Desk<'_>) {
        let Some(request) = self.requests.get(order) else { return };
        self.transitions.withdraw_dependents(request, desk.state);
        let is_monitor = request.order.operation().is_some_and(|op| op.interval > 0);
        let key = cib::order_key(&request.order);
        if is_monitor {
            self.operation_ended(Some(order), &key, Ended::Cancelled, desk);
        } else {
            self.end_is_void(order, desk);
        }
    }

    /// Abandons a request. If it may have changed the resource's state, the history on that node is deleted first,
    /// which forces a probe.
    pub(super) fn abandon_overdue(&mut self, order: OrderId, desk: &mut Desk<'_>) {
        let Some(request) = self.requests.get(order) else { return };
        match &request.order.task {
            OrderTask::Run(op)
                if desk.state.table().is_none()
                    && op.interval == 0
                    && !op.is_look()
                    && !op.is_notification() =>
            {
                let forget = Entry::Change(Change::ForgetOperations {
                    resource: op.resource.clone(),
                    node: Some(cib::uuid(request.node)),
                    filter: OperationFilter::All,
                });
                desk.wants.push(Want::Propose(Box::new(forget), Purpose::Void(order)));
            }
            OrderTask::Run(_) | OrderTask::Cancel { .. } | OrderTask::Leave => {
                self.end_is_void(order, desk);
            }
        }
    }
}

/// Whether this is a probe outside any transition, whose result is therefore unexpected.
fn is_unplanned_probe(request: &InFlightRequest) -> bool {
    let OrderTask::Run(op) = &request.order.task else { return false };
    request.action_ref.is_none() && is_probe(op)
}
