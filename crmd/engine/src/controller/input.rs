//! The events that drive the DC's controller, and their dispatch.

use std::collections::BTreeSet;
use std::sync::Arc;

use rota_execution::executor::action_request::{ActionRequest, ActionRequestId, FencingToken};
use rota_execution::transition::{AbortReason, ActionId};
use rota_raft::Members;
use rota_types::{NodeId, NodeName, Term, Text};

use super::{Controller, DcContext};
use crate::planner::{DisplacedAddresses, SchedulerResult};
use crate::state::{OperationOutcome, ProposalOutcome};

/// An event for the controller.
pub(crate) enum Input<'a> {
    /// This node has become the DC.
    Elected,
    /// A batch of events has been processed, so the controller can start any work that is due.
    Advance { may_act: bool },
    /// The current health of the members.
    MemberHealth(MemberHealth),
    /// The addresses that currently do not wait for their silent or lost nodes.
    Displaced(DisplacedAddresses),
    /// The nodes that are being fenced on request.
    ManualFencingTargets(BTreeSet<NodeName>),
    /// A new transition is needed.
    Abort(AbortReason),
    /// A status change has invalidated both the current transition and any scheduler run in progress.
    Invalidate,
    /// This node's event loop was stalled.
    Stalled,
    /// A scheduler run has ended.
    Planned { result: Box<SchedulerResult>, may_act: bool },
    /// A member reports its in-flight actions.
    Synced { from: NodeId, term: Term, in_flight: Vec<ActionRequest> },
    /// Take over a node's requests from earlier DCs: those in `in_flight` and those pending in the instance table.
    Adopt { node: NodeId, in_flight: Vec<ActionRequest> },
    /// A node has acknowledged a request.
    RequestAcknowledged(ActionRequestId),
    /// A node has refused an action request because it has seen a newer fencing token.
    RequestRefused { id: ActionRequestId, newest: FencingToken },
    /// An action request was committed to the Raft log; `answer` says whether it passed the safety check.
    RequestCommitted { id: ActionRequestId, answer: Option<ProposalOutcome> },
    /// The result of a request will never be committed.
    RequestAbandoned(ActionRequestId),
    /// An operation result is committed.
    OperationEnded { id: Option<ActionRequestId>, key: &'a Text, outcome: OperationOutcome },
    /// The Raft log entry that performs a transition's action was committed.
    ActionCommitted { transition: u64, action: ActionId },
    /// The recorded state of resource instances (the instance table) has changed on these nodes.
    TableChanged(&'a [NodeId]),
    /// A daemon has registered, so deferred actions may begin.
    DaemonRegistered,
    /// A node's daemon was restarted.
    DaemonRestarted(NodeId),
    /// A node is lost, and may still be running resources.
    NodeLost(NodeId),
    /// A node's incarnation has ended.
    NodeDown(NodeId),
    /// The fencing of a node is committed.
    NodeFenced { name: &'a NodeName, id: Option<NodeId> },
    /// A remote node has left, or a guest's parent has stopped.
    RemoteLeft(NodeId),
    /// A client of this node waits for the cluster to become idle.
    WaitForIdle { node: NodeId, request: u64 },
}

/// The DC's own knowledge of the members, which is newer than the committed membership.
#[derive(Debug, Default)]
pub(crate) struct MemberHealth {
    /// Members that this node's failure detector has declared lost.
    pub lost: BTreeSet<NodeId>,
    /// Members that are suspect or lost, or have rebooted.
    pub silent: BTreeSet<NodeId>,
    /// Members that send no heartbeats, or whose watchdog is about to expire.
    pub unreachable: BTreeSet<NodeId>,
    /// Members that lag behind the Raft log or do not acknowledge it, and so count towards no majority.
    pub lagging: BTreeSet<NodeId>,
    /// Nodes for which every fence device has failed so far. Their fencing is retried.
    pub fencing_failed: BTreeSet<NodeName>,
    /// The Raft configuration.
    pub raft_members: Arc<Members>,
    /// The nodes that cannot use the pair's tie-breaker, and so cannot continue alone.
    pub without_tie_breaker: BTreeSet<NodeId>,
}

impl Controller {
    /// Handles one event.
    pub(crate) fn step(&mut self, input: Input<'_>, context: &mut DcContext<'_>) {
        match input {
            Input::Elected => self.adopt_remote_intents(context.state),
            Input::Advance { may_act } => self.run_due_work(may_act, context),
            Input::MemberHealth(health) => self.health = health,
            Input::Displaced(displaced) => self.set_displaced(displaced, context),
            Input::ManualFencingTargets(targets) => {
                self.set_manual_fencing_targets(targets, context.state, context.now.moment)
            }
            Input::Abort(reason) => self.abort(reason, context),
            Input::Invalidate => self.invalidate_schedule(context),
            Input::Stalled => self.on_event_loop_stall(context),
            Input::Planned { result, may_act } => {
                self.on_scheduler_result(*result, may_act, context)
            }
            Input::Synced { from, term, in_flight } => {
                self.on_sync_reply(from, term, in_flight, context)
            }
            Input::Adopt { node, in_flight } => {
                self.adopt_requests(node, in_flight);
                self.adopt_intents(node, context.state);
            }
            Input::RequestAcknowledged(id) => self.handle_request_ack(id),
            Input::RequestRefused { id, newest } => self.handle_request_refused(id, newest),
            Input::RequestCommitted { id, answer } => {
                self.handle_request_committed(id, answer, context)
            }
            Input::RequestAbandoned(id) => self.on_request_abandoned(id, context),
            Input::OperationEnded { id, key, outcome } => {
                self.on_operation_result(id, key, outcome, context)
            }
            Input::ActionCommitted { transition, action } => {
                self.on_action_committed(transition, action, context)
            }

            Input::TableChanged(nodes) => self.reconcile_with_table(nodes, context),
            Input::DaemonRegistered => self.start_ready_actions(context),
            Input::DaemonRestarted(node) => self.handle_daemon_restart(node),
            Input::NodeLost(node) => self.on_node_lost(node, context),
            Input::NodeDown(node) => self.on_node_down(node, context),
            Input::NodeFenced { name, id } => self.on_node_fenced(name, id, context),
            Input::RemoteLeft(node) => self.handle_remote_left(node, context),
            Input::WaitForIdle { node, request } => self.add_idle_waiter(node, request),
        }
    }
}
