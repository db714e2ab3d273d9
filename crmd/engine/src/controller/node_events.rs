//! Handles nodes that join, restart, leave or are fenced.

use std::collections::BTreeSet;

use rota_execution::executor::Instance;
use rota_execution::executor::action_request::{ActionRequest, RequestedAction};
use rota_execution::transition::AbortReason;
use rota_execution::transition::executor::Input as StepInput;
use rota_types::{Moment, NodeId, NodeName, Term};

use super::requests::InFlightRequest;
use super::scheduling::InputChange;
use super::{Controller, ControllerRequest, DcContext};
use crate::planner::DisplacedAddresses;
use crate::state::{ClusterState, FIRST_REMOTE_ID};

impl Controller {
    /// Adopts the in-flight actions that a member reports, in reply to a new DC or after acting without quorum.
    pub(crate) fn on_sync_reply(
        &mut self,
        from: NodeId,
        term: Term,
        in_flight: Vec<ActionRequest>,
        context: &mut DcContext<'_>,
    ) {
        if term != self.term {
            return;
        }
        // The DC never asks itself, so its own report is always unsolicited.
        let was_asked = self.handshake.record_answer(from) && from != self.local_node;
        let has_unknown = in_flight.iter().any(|order| self.requests.get(order.id).is_none());
        self.adopt_requests(from, in_flight);
        self.adopt_intents(from, context.state);
        if !was_asked && has_unknown {
            self.abort(AbortReason::Membership, context);
        }
    }

    /// Adopts a node's in-flight requests from earlier DCs.
    pub fn adopt_requests(
        &mut self,
        node: NodeId,
        in_flight: impl IntoIterator<Item = ActionRequest>,
    ) {
        self.requests.adopt(node, in_flight);
    }

    /// Adopts the pending operation requests that earlier DCs wrote to the Raft log for `node`.
    pub(crate) fn adopt_intents(&mut self, node: NodeId, state: &ClusterState) {
        for (_, instance) in state.instance_table().rows_on(node) {
            self.adopt_requests(node, pending_requests(instance));
        }
    }

    /// Adopts the logged operation requests of all remote nodes, which a new DC does not query.
    pub(crate) fn adopt_remote_intents(&mut self, state: &ClusterState) {
        let rows = state.instance_table().rows();
        for (key, instance) in rows.filter(|(key, _)| key.node >= FIRST_REMOTE_ID) {
            let is_lost_guest = state.is_lost(key.node)
                && state.remote(key.node).is_some_and(|it| it.kind.parent().is_some());
            self.adopt_requests(key.node, pending_requests(instance).filter(|_| !is_lost_guest));
        }
    }

    /// Handles a daemon restart. Logged requests stay pending; the node is asked again for other in-flight actions.
    pub(crate) fn handle_daemon_restart(&mut self, node: NodeId) {
        if node != self.local_node {
            let is_logged = |order: &ActionRequest| {
                !order.id.is_local() && order.task != RequestedAction::Leave
            };
            self.requests.retain(|request| request.node != node || is_logged(&request.message));
            self.handshake.forget_answer(node);
        }
    }

    /// Handles a lost node. Its actions may be in flight until it is fenced, but it starts no more. Its notifications
    /// and monitor cancellations are no longer awaited.
    pub(crate) fn on_node_lost(&mut self, node: NodeId, context: &mut DcContext<'_>) {
        let is_awaited = |request: &InFlightRequest| match &request.message.task {
            RequestedAction::Run(op) => !op.is_notification(),
            RequestedAction::Cancel { .. } => false,
            RequestedAction::Leave => true,
        };
        self.requests.retain(|request| request.node != node || is_awaited(request));
        self.exclude_node(node, false, context);
        // A fencing target may now be necessary for quorum. The next transition would cancel its fencing too late.
        let guard = self.quorum_guard(context.state);
        if self.fencing.cancel(
            |target| guard.is_needed_for_quorum(target),
            &self.health,
            context.now.moment,
        ) {
            context.requests.push(ControllerRequest::FenceOnly(self.fencing.scheduled().clone()));
        }
    }

    /// Drops the requests of a node whose incarnation has ended.
    pub(crate) fn on_node_down(&mut self, node: NodeId, context: &mut DcContext<'_>) {
        self.requests.retain(|request| request.node != node);
        self.exclude_node(node, true, context);
    }

    fn exclude_node(&mut self, node: NodeId, is_down: bool, context: &mut DcContext<'_>) {
        // Query the node again when it returns: a notification may be in flight and must not be repeated.
        self.handshake.forget_answer(node);
        let Some(name) = context.state.name_of(node) else { return };
        if self.transitions.exclude_node(name, is_down) {
            self.abort(AbortReason::Membership, context);
        }
        self.start_ready_actions(context);
    }

    /// Abandons the requests of a remote node that has left, or of a guest whose parent resource has stopped. The
    /// transition that caused this continues, because it may start the guest again.
    pub(crate) fn handle_remote_left(&mut self, node: NodeId, context: &mut DcContext<'_>) {
        let open = self
            .requests
            .iter()
            .filter(|request| request.node == node)
            .map(|request| request.message.id);
        for order in open.collect::<Vec<_>>() {
            self.on_request_abandoned(order, context);
        }
    }

    /// Handles the committed fencing of a node: completes its fence action, or aborts the transition if there is none.
    pub(crate) fn on_node_fenced(
        &mut self,
        target: &NodeName,
        id: Option<NodeId>,
        context: &mut DcContext<'_>,
    ) {
        let is_in_transition =
            self.transitions.fencing_in_flight().any(|(fenced, _)| fenced == target);
        // Record the fencing first, or another node could be fenced for the same failed stop.
        self.fencing.confirm(target, id, is_in_transition);
        if let Some(id) = id {
            self.on_node_down(id, context);
        }
        let waiting = self
            .transitions
            .fencing_in_flight()
            .find(|(fenced, _)| *fenced == target)
            .map(|(_, action)| action.id);
        match waiting {
            Some(action) => {
                // Invalidate any scheduler run in progress, which would fence the node again.
                if id.is_some() {
                    self.scheduling.record_input_change(InputChange::ActualState);
                }
                self.step_current_transition(StepInput::Confirmed(action), context);
            }
            None => {
                if let Some(id) = id {
                    self.abort(AbortReason::Fenced(id), context);
                }
            }
        }
    }

    /// Reschedules when an address has to leave a suspect, and when that node is reachable again.
    pub(crate) fn set_displaced(
        &mut self,
        displaced: DisplacedAddresses,
        context: &mut DcContext<'_>,
    ) {
        let has_changed = !self.dispatcher.displaced().suspects().eq(displaced.suspects());
        self.dispatcher.set_displaced(displaced);
        if has_changed {
            self.abort(AbortReason::Membership, context);
        }
    }

    /// Records which nodes are being fenced on request.
    pub(crate) fn set_manual_fencing_targets(
        &mut self,
        targets: BTreeSet<NodeName>,
        state: &ClusterState,
        now: Moment,
    ) {
        self.fencing.set_manual_targets(targets, &self.health, state, now);
    }

    /// Aborts the transition after this node has stalled. Members may have lost quorum and stopped their resources, so
    /// nothing is scheduled until each has answered again or is lost.
    pub(crate) fn on_event_loop_stall(&mut self, context: &mut DcContext<'_>) {
        self.handshake.forget_answers_except(self.local_node);
        // Abort explicitly, because the members' answers alone would not trigger the scheduler.
        self.abort(AbortReason::Membership, context);
    }
}

/// The requests whose result a transition waits for.
fn pending_requests(instance: &Instance) -> impl Iterator<Item = ActionRequest> {
    let monitors = instance.monitors.iter().filter(|it| it.last.is_none()).map(|it| &it.intent);
    instance.pending.iter().chain(monitors).map(|it| ActionRequest::clone(&it.payload))
}
