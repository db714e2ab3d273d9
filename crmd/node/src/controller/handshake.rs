//! A new DC asks every member for its in-flight actions before it schedules any.

use std::collections::BTreeSet;

use rota_executor::order::Token;
use rota_ids::{Moment, NodeId, Term};

use super::Desk;
use crate::event::Effect;
use crate::limits::RESEND_SYNC;
use crate::protocol::message::Message;
use crate::story::Story;

/// The progress of asking members for their in-flight actions.
#[derive(Default)]
pub(super) struct Handshake {
    /// Members that have answered in this term, and so accept no more requests from earlier DCs.
    answered: BTreeSet<NodeId>,
    unanswered: BTreeSet<NodeId>,
    last_asked_at: Option<Moment>,
    /// All nodes that were members at the start of the term have answered.
    has_completed_once: bool,
}

impl Handshake {
    /// Returns whether the node had not answered before.
    pub fn record_answer(&mut self, node: NodeId) -> bool {
        self.unanswered.remove(&node);
        self.answered.insert(node)
    }

    pub fn forget_answer(&mut self, node: NodeId) {
        self.answered.remove(&node);
    }

    pub fn forget_answers_except(&mut self, local_node: NodeId) {
        self.answered.retain(|node| *node == local_node);
    }

    pub fn has_answered(&self, node: NodeId) -> bool {
        self.answered.contains(&node)
    }

    pub fn unanswered_nodes(&self) -> &BTreeSet<NodeId> {
        &self.unanswered
    }

    pub fn has_completed_once(&self) -> bool {
        self.has_completed_once
    }

    pub fn is_complete(&self) -> bool {
        self.has_completed_once && self.unanswered.is_empty()
    }

    /// Asks each member for its in-flight actions once per term, including members that return during the term. A
    /// member that has answered accepts no more requests from earlier DCs.
    pub fn query_members(&mut self, local_node: NodeId, term: Term, desk: &mut Desk<'_>) {
        debug_assert!(self.answered.is_disjoint(&self.unanswered));
        let (now, state) = (desk.now, desk.state);
        let members = state.view.members.keys().copied();
        let unanswered: BTreeSet<NodeId> =
            members.filter(|node| *node != local_node && !self.answered.contains(node)).collect();
        if unanswered.is_empty() {
            self.unanswered = unanswered;
            if !std::mem::replace(&mut self.has_completed_once, true) {
                desk.todo.push(Effect::Tale(Story::InCharge { term }));
            }
            return;
        }
        let is_new = !unanswered.is_subset(&self.unanswered);
        self.unanswered = unanswered;
        if is_new || self.last_asked_at.is_none_or(|sent| now.moment.since(sent) >= RESEND_SYNC) {
            self.last_asked_at = Some(now.moment);
            let token = Token { term, view: state.view.id, transition: 0 };
            for &to in &self.unanswered {
                desk.todo.push(Effect::Peer { to, message: Message::Sync { token } });
            }
        }
    }
}
