//! A new DC asks every member for its in-flight actions before it schedules any.

use std::collections::BTreeSet;

use rota_execution::executor::action_request::FencingToken;
use rota_types::{Moment, NodeId, Term};

use super::DcContext;
use crate::event::Output;
use crate::limits::RESEND_SYNC;
use crate::log_event::LogEvent;
use crate::protocol::message::Message;

/// The progress of asking members for their in-flight actions.
#[derive(Default)]
pub(super) struct DcHandshake {
    /// Members that have answered in this term, and so accept no more requests from earlier DCs.
    answered_nodes: BTreeSet<NodeId>,
    unanswered_nodes: BTreeSet<NodeId>,
    last_asked_at: Option<Moment>,
    /// Whether all nodes that were members at the start of the Raft term have answered.
    has_completed_once: bool,
}

impl DcHandshake {
    /// Records that a node has reported its in-flight actions. Returns whether this was its first answer.
    pub fn record_answer(&mut self, node: NodeId) -> bool {
        self.unanswered_nodes.remove(&node);
        self.answered_nodes.insert(node)
    }

    pub fn forget_answer(&mut self, node: NodeId) {
        self.answered_nodes.remove(&node);
    }

    pub fn forget_answers_except(&mut self, local_node: NodeId) {
        self.answered_nodes.retain(|node| *node == local_node);
    }

    pub fn has_answered(&self, node: NodeId) -> bool {
        self.answered_nodes.contains(&node)
    }

    pub fn unanswered_nodes(&self) -> &BTreeSet<NodeId> {
        &self.unanswered_nodes
    }

    pub fn has_completed_once(&self) -> bool {
        self.has_completed_once
    }

    pub fn is_complete(&self) -> bool {
        self.has_completed_once && self.unanswered_nodes.is_empty()
    }

    /// Asks each member for its in-flight actions once per term, including members that return during the term. A
    /// member that has answered accepts no more requests from earlier DCs. Members that are `excused` are asked once they
    /// no longer are.
    pub fn query_members(
        &mut self,
        local_node: NodeId,
        term: Term,
        excused: &[NodeId],
        context: &mut DcContext<'_>,
    ) {
        debug_assert!(self.answered_nodes.is_disjoint(&self.unanswered_nodes));
        let (now, state) = (context.now, context.state);
        let members = state.view.members.keys().copied();
        let unanswered: BTreeSet<NodeId> = members
            .filter(|node| {
                *node != local_node
                    && !self.answered_nodes.contains(node)
                    && !excused.contains(node)
            })
            .collect();
        if unanswered.is_empty() {
            self.unanswered_nodes = unanswered;
            if !std::mem::replace(&mut self.has_completed_once, true) {
                context.outputs.push(Output::Log(LogEvent::InCharge { term }));
            }
            return;
        }
        let is_new = !unanswered.is_subset(&self.unanswered_nodes);
        self.unanswered_nodes = unanswered;
        if is_new || self.last_asked_at.is_none_or(|sent| now.moment.since(sent) >= RESEND_SYNC) {
            self.last_asked_at = Some(now.moment);
            let token = FencingToken { term, view: state.view.id, transition: 0 };
            for &to in &self.unanswered_nodes {
                context.outputs.push(Output::Peer { to, message: Message::Sync { token } });
            }
        }
    }
}
