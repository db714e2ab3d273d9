//! Validates and handles messages from peers.

use crate::cib;
use crate::event::logged::Logged;
use crate::event::{Effect, Now, RequestId};
use crate::legacy::local::Taken;
use crate::protocol::doings::Heard;
use crate::protocol::message::Message;
use crate::story::Story;
use rota_executor::order::{Order, OrderTask};
use rota_ids::NodeId;
use rota_replica::LogStore;

use super::Node;

impl<S: LogStore> Node<S> {
    pub(super) fn peer(&mut self, now: Now, from: NodeId, message: Message) {
        if !self.is_believed(from, &message) {
            return;
        }
        self.following.answered(from, &message, self.replica.term());
        match message {
            Message::Propose(bytes) => self.propose_for(now, bytes),
            Message::Ask(bytes) => self.asked_by_peer(now, from, bytes),
            Message::Unchanged { id, applied } => self.told_unchanged(id, applied),
            Message::Order(order) => self.order(now, from, *order),
            Message::OrderTaken(order) => {
                if let Some(controller) = &mut self.controller {
                    controller.taken(order);
                }
            }
            Message::OrderRefused { order, newest } => {
                if let Some(controller) = &mut self.controller {
                    controller.refused(order, newest);
                }
            }
            // The DC repeats the query until it is answered.
            Message::Sync { .. } if self.is_in_doubt() => {}
            Message::Sync { token } => {
                self.execution.see(token);
                let in_flight = self.execution.open_orders().cloned().collect();
                let message = Message::Synced { term: token.term, in_flight };
                self.todo.push(Effect::Peer { to: from, message });
            }
            Message::Synced { term, mut in_flight } => {
                // A request with a committed result is never answered again.
                in_flight.retain(|order| !self.ended_orders.contains(&order.id));
                self.with_controller(now, |c, desk| c.synced(from, term, in_flight, desk));
            }
            Message::RunDevice(order) => {
                if order.token >= self.execution.newest() {
                    self.execution.see(order.token);
                    self.drive(now, from, order);
                }
            }
            Message::CancelDevice { attempt } => {
                self.take_back_device(now, attempt);
            }
            Message::DeviceReplied { attempt, reply } => {
                self.fencing.requested.forget(attempt);
                self.device_replied(now, attempt, reply);
            }
            Message::TellWhenIdle { question } => {
                if let Some(controller) = &mut self.controller {
                    controller.tell_when_idle(from, question);
                }
            }
            Message::IdleNow { question } => self.idle_now(RequestId(question)),
            Message::Doings(doings) => self.heard = Heard::new(*doings, now.moment),
            Message::Planned(plan) => {
                let dc = self.state.name_of(from).cloned();
                self.todo.extend(dc.map(|dc| Effect::Log(Logged::Planned { dc, plan })));
            }
            Message::ReplicaStatus { status, wants_reply } => {
                self.consistency.receive(from, *status, wants_reply)
            }
            Message::CompareState { index } => self.compare_at(now, from, index),
            Message::QueryLog => self.report_log_state(from),
            Message::LogState(theirs) => self.compare_logs(from, theirs),
            Message::Remotes(observation) => self.remotes.supervisor.observe(from, *observation),
            Message::AskLease(lease) => self.asked_for_lease(from, lease),
            Message::Leased(lease) => self.leased(now, lease),
            Message::StoreIsNew { store } => self.seat_again(from, store),
            Message::StoreIsStale { least } => self.renumber_store(from, least),
        }
    }

    /// Whether messages from this node are accepted. An unknown node may have been added after the end of the local
    /// log. IDs are never reused, so removed nodes are always recognized.
    pub fn listens_to(&self, from: NodeId) -> bool {
        !self.state.was_removed(from)
    }

    /// Rejects messages from nodes outside the roster, and tokens from a later term than the local Raft term. Accepting
    /// such a token would make this node refuse all further requests; a real leader resends.
    pub(super) fn is_believed(&self, from: NodeId, message: &Message) -> bool {
        let roster = &self.state.roster;
        let is_known = roster.is_empty() || roster.contains_key(&from);
        let token = match message {
            Message::Order(order) => Some(order.token),
            Message::Sync { token } => Some(*token),
            Message::RunDevice(order) => Some(order.token),
            _ => None,
        };
        is_known && token.is_none_or(|token| token.term <= self.replica.term())
    }

    pub(super) fn order(&mut self, now: Now, from: NodeId, order: Order) {
        // Until this incarnation is a member, requests are for its predecessor. The DC resends them or notices the
        // restart.
        if !self.state.is_member(self.config.me, self.config.life) {
            return;
        }
        // Requests from before the activation of the instance table are void.
        if order.task != OrderTask::Leave && !self.runs_legacy_engine() {
            return;
        }
        // Peers may be waiting for the watchdog timeout, and this request may be old.
        if self.waits_for_lease() && order.brings_up() {
            return self.watchdog.held.extend((from == self.config.me).then_some(order));
        }
        // Its prerequisites may be gone, and this node may no longer be a member. The DC resends it if it is still
        // needed.
        if order.brings_up()
            && from != self.config.me
            && self.neighbours.reads_its_backlog(now.moment)
        {
            return;
        }
        let id = order.id;
        if order.task == OrderTask::Leave && order.token >= self.execution.newest() {
            self.execution.see(order.token);
            return self.leave_when_ready(now, order.token);
        }
        self.stay_for(&order);
        // A departing node starts nothing, because it would leave it running. Neither does a witness, because recovery
        // does not wait for a lost witness to be fenced.
        let is_witness = self.state.is_witness(self.config.me);
        if self.shutdown.is_departing() || is_witness && order.brings_up() {
            let message = Message::OrderRefused { order: id, newest: self.execution.newest() };
            if from != self.config.me {
                self.todo.push(Effect::Peer { to: from, message });
            }
            return;
        }
        let (key, term) = (cib::order_key(&order), order.token.term);
        let mut entries = Vec::new();
        self.execution.legacy.local.awaits(self.state.arrivals_on(&self.config.name));
        let message =
            match self.execution.legacy.local.take(now, order, &mut entries, &mut self.todo) {
                Taken::Yes => Message::OrderTaken(id),
                Taken::Refused(newest) => {
                    let story = Story::Refused { key, term, newest: newest.term };
                    self.todo.push(Effect::Tale(story));
                    Message::OrderRefused { order: id, newest }
                }
            };
        if from != self.config.me {
            self.todo.push(Effect::Peer { to: from, message });
        }
        self.propose_all(now, entries);
    }
}
