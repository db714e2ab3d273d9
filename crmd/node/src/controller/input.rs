//! The controller's entry point.

use std::collections::BTreeSet;
use std::sync::Arc;

use rota_executor::order::{Order, OrderId, Token};
use rota_ids::{NodeId, NodeName, Term, Text};
use rota_replica::Members;
use rota_transition::{AbortReason, ActionId};

use super::{Controller, Desk};
use crate::planner::PlanMade;
use crate::state::{Answer, Ended};

/// An event for the controller.
pub(crate) enum Input<'a> {
    /// This node has become the DC.
    Elected,
    /// A batch of events has ended.
    Advance { may_act: bool },
    /// The current health of the members.
    MemberHealth(MemberHealth),
    /// The nodes that are being fenced on request.
    ManualFencingTargets(BTreeSet<NodeName>),
    /// A new transition is needed.
    Abort(AbortReason),
    /// A status change has also invalidated the scheduler run in progress.
    Invalidate,
    /// This node's event loop was stalled.
    Stalled,
    /// A scheduler run has ended.
    Planned { result: Box<PlanMade>, may_act: bool },
    /// A member reports its in-flight actions.
    Synced { from: NodeId, term: Term, in_flight: Vec<Order> },
    /// A node has these requests, and its logged intents, from earlier DCs.
    Adopt { node: NodeId, in_flight: Vec<Order> },
    /// A node has acknowledged a request.
    RequestAcknowledged(OrderId),
    /// A node has refused a request because it has seen a newer token.
    RequestRefused { id: OrderId, newest: Token },
    /// A request is committed, and was admitted or refused.
    RequestCommitted { id: OrderId, answer: Option<Answer> },
    /// The result of a request will never be committed.
    RequestAbandoned(OrderId),
    /// An operation result is committed.
    OperationEnded { id: Option<OrderId>, key: &'a Text, outcome: Ended },
    /// The entry that carries out an action is committed.
    ActionCommitted { transition: u64, action: ActionId },
    /// The entry that must precede an action is committed.
    PrerequisiteCommitted { transition: u64, action: ActionId },
    /// The instance table has changed for these nodes.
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
    /// Members that this node has lost.
    pub lost: BTreeSet<NodeId>,
    /// Members that send no heartbeats, or whose watchdog is about to expire.
    pub unreachable: BTreeSet<NodeId>,
    /// Members that lag behind the Raft log or do not acknowledge it, and so count towards no majority.
    pub lagging: BTreeSet<NodeId>,
    /// Nodes that all fence devices have failed for so far. Their fencing is retried.
    pub fencing_failed: BTreeSet<NodeName>,
    /// The Raft configuration.
    pub raft_members: Arc<Members>,
}

impl Controller {
    /// Handles one event.
    pub(crate) fn step(&mut self, input: Input<'_>, desk: &mut Desk<'_>) {
        match input {
            Input::Elected => self.adopt_remote_intents(desk.state),
            Input::Advance { may_act } => self.advance(may_act, desk),
            Input::MemberHealth(health) => self.health = health,
            Input::ManualFencingTargets(targets) => {
                self.set_manual_targets(targets, desk.state, desk.now.moment)
            }
            Input::Abort(reason) => self.stale(reason, desk),
            Input::Invalidate => self.invalidate(desk),
            Input::Stalled => self.has_overslept(desk),
            Input::Planned { result, may_act } => self.planned(*result, may_act, desk),
            Input::Synced { from, term, in_flight } => self.synced(from, term, in_flight, desk),
            Input::Adopt { node, in_flight } => {
                self.take_over(node, in_flight);
                self.adopt_intents(node, desk.state);
            }
            Input::RequestAcknowledged(id) => self.taken(id),
            Input::RequestRefused { id, newest } => self.refused(id, newest),
            Input::RequestCommitted { id, answer } => self.logged(id, answer, desk),
            Input::RequestAbandoned(id) => self.end_is_void(id, desk),
            Input::OperationEnded { id, key, outcome } => {
                self.operation_ended(id, key, outcome, desk)
            }
            Input::ActionCommitted { transition, action } => {
                self.change_made(transition, action, desk)
            }
            Input::PrerequisiteCommitted { transition, action } => {
                self.may_begin(transition, action, desk)
            }
            Input::TableChanged(nodes) => self.follow_table(nodes, desk),
            Input::DaemonRegistered => self.resume(desk),
            Input::DaemonRestarted(node) => self.daemon_restarted(node, desk.state),
            Input::NodeLost(node) => self.node_lost(node, desk),
            Input::NodeDown(node) => self.node_gone(node, desk),
            Input::NodeFenced { name, id } => self.node_ended(name, id, desk),
            Input::RemoteLeft(node) => self.remote_ended(node, desk),
            Input::WaitForIdle { node, request } => self.tell_when_idle(node, request),
        }
    }
}
