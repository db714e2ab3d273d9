//! Routes the messages of peers.

use rota_execution::executor::action_request::ActionRequest;
use rota_raft::{LogIndex, StoreId};
use rota_types::{NodeId, Term};

use super::Node;
use crate::context::Context;
use crate::controller::Input as ToController;
use crate::event::observer::ObserverEvent;
use crate::event::{Output, RequestId};
use crate::fencing::Input as ToFencing;
use crate::membership::Input as ToMembership;
use crate::protocol::message::Message;
use crate::remote::Input as ToRemotes;
use crate::voting::Input as ToVoting;

impl Node {
    pub(super) fn route_message(&mut self, from: NodeId, message: Message) {
        if let Message::ReplicaStatus { status, .. } = &message
            && let Some(member) = &status.introduction
        {
            return self.route_introduction(from, member);
        }
        if !is_acceptable(from, &message, &self.cx) {
            return;
        }
        match message {
            Message::LogState(theirs) if self.import.is_pending() => {
                return self.import.compare_logs(from, theirs, &self.cx);
            }
            Message::ReplicaStatus { .. } | Message::QueryLog => {}
            _ if self.import.is_pending() => return,
            _ => {}
        }
        self.dispatch_message(from, message);
    }

    fn dispatch_message(&mut self, from: NodeId, message: Message) {
        self.step_membership(ToMembership::Received(from, &message));
        let cx = &mut self.cx;
        match message {
            Message::Propose(bytes) => self.proposer.receive_proposal(&bytes, cx, &self.health),
            Message::Ask(bytes) => self.proposer.receive_new_change(from, &bytes, cx, &self.health),
            Message::Unchanged { id, applied } => {
                self.proposer.no_op_confirmed(id, LogIndex(applied))
            }
            Message::AskLease(lease) => self.proposer.receive_lease_request(from, lease, cx),
            Message::Leased(lease) => self.route_lease(lease),
            Message::Order(request) => self.route_action_request(from, &request),
            Message::OrderTaken(id) => {
                self.step_controller([ToController::RequestAcknowledged(id)])
            }
            Message::OrderRefused { order: id, newest } => {
                self.step_controller([ToController::RequestRefused { id, newest }])
            }
            // The DC repeats its query, and schedules nothing until it is answered.
            Message::Sync { .. } if self.provisional.count() > 0 => {}
            Message::Sync { token } => self.execution.answer_sync(from, token, cx),
            Message::Synced { term, in_flight } => self.route_sync_reply(from, term, in_flight),
            Message::RunDevice(request) if request.token < self.execution.newest_token() => {}
            Message::RunDevice(request) => {
                self.execution.raise_token(request.token);
                self.step_fencing(ToFencing::RunDevice(from, request));
            }
            Message::CancelDevice { attempt } => {
                self.step_fencing(ToFencing::CancelDevice(attempt))
            }
            Message::DeviceReplied { attempt, reply } => {
                self.step_fencing(ToFencing::PeerReply(attempt, reply))
            }
            Message::QueryLog => self.step_voting(ToVoting::LogQuery(from)),
            Message::LogState(theirs) => self.step_voting(ToVoting::LogReply(from, theirs)),
            Message::TellWhenIdle { question: request } => {
                self.step_controller([ToController::WaitForIdle { node: from, request }])
            }
            Message::IdleNow { question: id } => {
                self.idle_waiters.notify(cx.config.me, RequestId(id), cx)
            }
            Message::PendingActions(report) => self.activity.receive(*report, cx.now),
            Message::Planned(plan) => {
                let dc = cx.state.name_of(from).cloned();
                cx.outputs
                    .extend(dc.map(|dc| Output::Observe(ObserverEvent::Planned { dc, plan })));
            }
            Message::ReplicaStatus { status, wants_reply } => {
                self.health.receive_status(from, *status, wants_reply)
            }
            Message::CompareState { index } => self.health.begin_comparison(from, index, cx),
            Message::Remotes(report) => self.step_remotes(ToRemotes::Observed(from, *report)),
            Message::StoreIsNew { store } => {
                self.step_voting(ToVoting::StoreIsNew(from, StoreId(store)))
            }
            Message::StoreIsStale { least } => {
                self.step_voting(ToVoting::StoreIsStale(from, StoreId(least)))
            }
        }
    }

    /// Takes a peer's own addresses, although the local roster may lack that peer.
    fn route_introduction(&mut self, from: NodeId, member: &crate::protocol::entry::Member) {
        if member.id == from {
            self.step_voting(ToVoting::Introduced(member.clone()));
        }
    }

    /// Routes a request that the DC has sent directly, and not through the log.
    pub(super) fn route_action_request(&mut self, from: NodeId, request: &ActionRequest) {
        if self.execution.accept_shutdown(from, request, &mut self.cx) {
            self.allow_shutdown(request.token);
        }
    }

    fn route_sync_reply(&mut self, from: NodeId, term: Term, mut in_flight: Vec<ActionRequest>) {
        // A new boot cannot answer for the member that it replaces.
        if self.cx.peers.has_rebooted(from, &self.cx.state) {
            return;
        }
        in_flight.retain(|request| !self.execution.has_committed_result(request.id));
        self.step_controller([ToController::Synced { from, term, in_flight }]);
    }
}

/// Rejects messages from nodes outside the roster, and tokens from a later term than the local Raft term. Accepting
/// such a token would make this node refuse all further requests; a real leader resends.
fn is_acceptable(from: NodeId, message: &Message, cx: &Context) -> bool {
    let token = match message {
        Message::Order(request) => Some(request.token),
        Message::Sync { token } => Some(*token),
        Message::RunDevice(request) => Some(request.token),
        _ => None,
    };
    // A sole voter that joined after the end of this node's log waits for the answer to its query.
    let is_query = matches!(message, Message::QueryLog) && !cx.state.was_removed(from);
    let is_known = is_query || cx.state.roster.is_empty() || cx.state.roster.contains_key(&from);
    is_known && token.is_none_or(|token| token.term <= cx.replica.term())
}
