//! The released entry points of the controller, which emit released effects.

use rota_executor::action_request::{ActionRequest, ActionRequestId};
use rota_ids::{NodeId, NodeName, Term, Text};
use rota_transition::{AbortReason, ActionId};

use super::events::{Effect, to_effect};
use crate::controller::{Controller, ControllerRequest, DcContext};
use crate::event::Now;
use crate::planner::SchedulerResult;
use crate::state::{ClusterState, OperationOutcome};

/// The context of one call to the controller.
pub struct ControllerContext<'a> {
    /// The time.
    pub now: Now,
    /// The replicated state.
    pub state: &'a ClusterState,
    /// Collects the effects for the daemon to perform, such as messages and log events.
    pub todo: &'a mut Vec<Effect>,
    /// Collects the controller's requests to its node, such as proposals and fencing.
    pub wants: &'a mut Vec<ControllerRequest>,
}

impl ControllerContext<'_> {
    fn adapt(&mut self, call: impl FnOnce(&mut DcContext<'_>)) {
        let mut outputs = Vec::new();
        call(&mut DcContext {
            now: self.now,
            state: self.state,
            outputs: &mut outputs,
            requests: self.wants,
        });
        self.todo.extend(outputs.into_iter().filter_map(to_effect));
    }
}

impl Controller {
    /// Takes a scheduler result, and executes it unless it is outdated.
    pub fn handle_scheduler_result(
        &mut self,
        result: SchedulerResult,
        may_act: bool,
        context: &mut ControllerContext<'_>,
    ) {
        context.adapt(|context| self.on_scheduler_result(result, may_act, context));
    }

    /// Adopts the in-flight actions that a member reports, in reply to a new DC or after acting without quorum.
    pub fn handle_sync_reply(
        &mut self,
        from: NodeId,
        term: Term,
        in_flight: Vec<ActionRequest>,
        context: &mut ControllerContext<'_>,
    ) {
        context.adapt(|context| self.on_sync_reply(from, term, in_flight, context));
    }

    /// Handles a lost node. Its actions may be in flight until it is fenced, but it starts no more. Its notifications
    /// and monitor cancellations are no longer awaited.
    pub fn handle_node_lost(&mut self, node: NodeId, context: &mut ControllerContext<'_>) {
        context.adapt(|context| self.on_node_lost(node, context));
    }

    /// Drops the requests of a node whose incarnation has ended.
    pub fn handle_node_down(&mut self, node: NodeId, context: &mut ControllerContext<'_>) {
        context.adapt(|context| self.on_node_down(node, context));
    }

    /// Handles the committed fencing of a node: completes its fence action, or aborts the transition if there is none.
    pub fn handle_node_fenced(
        &mut self,
        target: &NodeName,
        id: Option<NodeId>,
        context: &mut ControllerContext<'_>,
    ) {
        context.adapt(|context| self.on_node_fenced(target, id, context));
    }

    /// Aborts the transition after this node has stalled. Members may have lost quorum and stopped their resources, so
    /// nothing is scheduled until each has answered again or is lost.
    pub fn handle_event_loop_stall(&mut self, context: &mut ControllerContext<'_>) {
        context.adapt(|context| self.on_event_loop_stall(context));
    }

    /// Handles a committed operation result: advances the transition, or aborts it if the result was unexpected.
    pub fn handle_operation_result(
        &mut self,
        request_id: Option<ActionRequestId>,
        key: &Text,
        outcome: OperationOutcome,
        context: &mut ControllerContext<'_>,
    ) {
        context.adapt(|context| self.on_operation_result(request_id, key, outcome, context));
    }

    /// Abandons a request whose result will never be committed, because it came from an incarnation that is not a
    /// member. Only a probe can determine the outcome; a notification counts as delivered.
    pub fn abandon_request(
        &mut self,
        request_id: ActionRequestId,
        context: &mut ControllerContext<'_>,
    ) {
        context.adapt(|context| self.on_request_abandoned(request_id, context));
    }

    /// Completes an action whose CIB change has been committed.
    pub fn handle_action_committed(
        &mut self,
        transition: u64,
        action: ActionId,
        context: &mut ControllerContext<'_>,
    ) {
        context.adapt(|context| self.on_action_committed(transition, action, context));
    }

    /// Requests an action now that the Raft log entry that must precede it is committed.
    pub fn handle_prerequisite_committed(
        &mut self,
        transition: u64,
        action: ActionId,
        context: &mut ControllerContext<'_>,
    ) {
        context.adapt(|context| self.on_prerequisite_committed(transition, action, context));
    }

    /// Aborts the transition. Only work that has begun continues.
    pub fn abort_transition(&mut self, reason: AbortReason, context: &mut ControllerContext<'_>) {
        context.adapt(|context| self.abort(reason, context));
    }

    /// Queries members, starts the scheduler and resends requests as needed. Call it after every batch of events.
    pub fn advance(&mut self, may_act: bool, context: &mut ControllerContext<'_>) {
        context.adapt(|context| self.run_due_work(may_act, context));
    }
}
