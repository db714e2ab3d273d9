//! Handles acknowledgements, committed results, and requests that end without a result.
use rota_execution::executor::action_request::{ActionRequestId, FencingToken, RequestedAction};
use rota_execution::transition::executor::Input as StepInput;
use rota_execution::transition::{AbortReason, ActionId};
use rota_types::{NodeId, OpKind, Text};

use super::requests::{InFlightRequest, is_probe};
use super::{Controller, DcContext};
use crate::cib;
use crate::event::Output;
use crate::log_event::LogEvent;
use crate::state::{OperationOutcome, ProposalOutcome};

impl Controller {
    /// Records that a node has acknowledged an action request.
    pub fn handle_request_ack(&mut self, request_id: ActionRequestId) {
        self.requests.set_acknowledged(request_id, true);
    }

    /// A node has refused a request because it has seen a newer token. The request is resent if that token is from a
    /// later transition of this DC, rather than from a newer DC.
    pub fn handle_request_refused(
        &mut self,
        request_id: ActionRequestId,
        newest_token: FencingToken,
    ) {
        if newest_token.term <= self.term {
            self.requests.set_acknowledged(request_id, false);
        }
    }

    /// Handles a committed action request, and withdraws it if the instance safety check refused it.
    pub(crate) fn handle_request_committed(
        &mut self,
        request_id: ActionRequestId,
        answer: Option<ProposalOutcome>,
        context: &mut DcContext<'_>,
    ) {
        self.requests.set_acknowledged(request_id, true);
        let Some(request) = self.requests.get(request_id) else { return };
        let operation =
            request.message.operation().filter(|op| op.interval == 0 && !op.is_notification());
        let action = operation.zip(context.state.name_of(request.node));
        let Some(ProposalOutcome::Refused(reason)) = answer else {
            if let Some((op, node)) = action {
                self.refusals.record_admission(&op.key, node);
            }
            return;
        };
        let probes = self.dispatcher.missing_probes(
            request.node,
            &request.message,
            &self.time_zone,
            context,
        );
        self.refusals.request_probes(probes);
        if let Some((op, node)) = action {
            let key = cib::request_key(&request.message);
            let log_event = LogEvent::NotAdmitted { key, node: node.clone(), why: reason };
            let transition = request.message.token.transition;
            self.refusals.record_refusal(&op.key, node, transition, log_event.to_string().into());
            context.outputs.push(Output::Log(log_event));
        }
        self.withdraw_request(request_id, context);
    }

    /// Handles a committed operation result: advances the transition, or aborts it if the result was unexpected.
    pub(crate) fn on_operation_result(
        &mut self,
        request_id: Option<ActionRequestId>,
        key: &Text,
        outcome: OperationOutcome,
        context: &mut DcContext<'_>,
    ) {
        // The node's own stop ended before the DC's request, not after it as assumed; do not start twice.
        let local_stop_ended_first = request_id.is_some_and(ActionRequestId::is_local)
            && !self.requests.overtaken_by_local_stop().is_empty();
        let request = request_id.and_then(|request_id| self.requests.remove(request_id));
        let Some(request) = request else {
            // A recurring monitor changed its result, or a request of an earlier DC ended.
            return self.abort(AbortReason::UnexpectedResult { key: key.clone() }, context);
        };
        let unexpected = outcome == OperationOutcome::Unexpected;
        // A cancellation needs an abort, because the next transition assumes that the request ran.
        let was_cancelled = outcome == OperationOutcome::Cancelled
            && matches!(request.message.task, RequestedAction::Run(_));
        if unexpected {
            let reason = match &request.message.task {
                RequestedAction::Run(op) if op.is_probe => {
                    AbortReason::Found { resource: op.key.resource.clone() }
                }
                _ => AbortReason::ActionFailed { key: key.clone() },
            };
            self.abort(reason, context);
            self.transitions.withdraw_dependents(&request, context.state);
        } else if was_cancelled || local_stop_ended_first || is_unplanned_probe(&request) {
            self.abort(AbortReason::UnexpectedResult { key: key.clone() }, context);
        }
        if self.confirm_promotion(&request, context)
            || self.has_kept_old_parameters(&request, context)
        {
            self.abort(AbortReason::Status, context);
        }
        let input = if unexpected { StepInput::Failed } else { StepInput::Confirmed };
        self.finish_action(request.action_ref, input, context);
    }

    /// Abandons a request whose result will never be committed, because it came from an incarnation that is not a
    /// member. Only a probe can determine the outcome; a notification counts as delivered.
    pub(crate) fn on_request_abandoned(
        &mut self,
        request_id: ActionRequestId,
        context: &mut DcContext<'_>,
    ) {
        let Some(request) = self.requests.remove(request_id) else { return };
        self.invalidate_schedule(context);
        let is_notification =
            matches!(&request.message.task, RequestedAction::Run(op) if op.is_notification());
        let input = if is_notification { StepInput::Confirmed } else { StepInput::WriteOff };
        self.finish_action(request.action_ref, input, context);
    }

    /// Confirms a promotion if `request` was its first monitor, so the agent's own score applies. Returns whether it
    /// was.
    fn confirm_promotion(&mut self, request: &InFlightRequest, context: &DcContext<'_>) -> bool {
        let (RequestedAction::Run(op), Some(name)) =
            (&request.message.task, context.state.name_of(request.node))
        else {
            return false;
        };
        op.interval > 0
            && self.transitions.confirm_promotions(|node, id| node == name && *id == op.resource)
    }

    /// Whether a role change ran with the instance's old parameters while a later transition assumed the current ones.
    /// The pending restart would be lost.
    fn has_kept_old_parameters(&self, request: &InFlightRequest, context: &DcContext<'_>) -> bool {
        let (RequestedAction::Run(op), Some(name)) =
            (&request.message.task, context.state.name_of(request.node))
        else {
            return false;
        };
        let is_current = request
            .action_ref
            .is_some_and(|action_ref| action_ref.transition == self.transition_number());
        matches!(op.kind(), OpKind::Promote | OpKind::Demote)
            && (!is_current || self.scheduling.is_running())
            && cib::has_different_digest(&context.state.cib, name, op)
    }

    /// Completes an action whose CIB change has been committed.
    pub(crate) fn on_action_committed(
        &mut self,
        transition: u64,
        action: ActionId,
        context: &mut DcContext<'_>,
    ) {
        if transition == self.transition_number() {
            self.step_current_transition(StepInput::Confirmed(action), context);
        }
    }

    /// Stops waiting for requests that were removed from the instance table without a result.
    pub(crate) fn reconcile_with_table(
        &mut self,
        changed_nodes: &[NodeId],
        context: &mut DcContext<'_>,
    ) {
        let table = context.state.instance_table();
        for request_id in self.requests.missing_from_table(table, changed_nodes) {
            self.withdraw_request(request_id, context);
        }
    }

    fn withdraw_request(&mut self, request_id: ActionRequestId, context: &mut DcContext<'_>) {
        let Some(request) = self.requests.get(request_id) else { return };
        self.transitions.withdraw_dependents(request, context.state);
        let is_monitor = request.message.operation().is_some_and(|op| op.interval > 0);
        let key = cib::request_key(&request.message);
        if is_monitor {
            self.on_operation_result(Some(request_id), &key, OperationOutcome::Cancelled, context);
        } else {
            self.on_request_abandoned(request_id, context);
        }
    }
}

/// Whether this is a probe outside any transition, whose result is therefore unexpected.
fn is_unplanned_probe(request: &InFlightRequest) -> bool {
    let RequestedAction::Run(op) = &request.message.task else { return false };
    request.action_ref.is_none() && is_probe(op)
}
