//! Acts on quorum loss, and reports those actions when quorum returns.

use std::collections::BTreeSet;

use rota_ids::{Incarnation, NodeId};
use rota_replica::LogStore;

use crate::cib;
use crate::event::logged::Logged;
use crate::event::{Effect, Now};
use crate::execution::minority::Context;
use crate::protocol::message::Message;
use rota_executor::order::Order;

use super::Node;

impl<S: LogStore> Node<S> {
    /// Whether this node's shutdown has been requested.
    pub const fn is_leaving(&self) -> bool {
        self.shutdown.is_requested()
    }

    /// Whether the others keep their majority when this node leaves.
    pub fn can_be_spared(&self) -> bool {
        let (me, members) = (self.config.me, &self.state.view.members);
        let leaves = |node| cib::is_asked_to_leave(&self.state.cib, node);
        let stays = |node| node != me && members.contains_key(&node) && !leaves(node);
        let voters = self.replica.members();
        // One of two voters can continue alone.
        let is_pair = voters.voters.len() == 2 && voters.voters.iter().any(|node| stays(*node));
        self.is_quorate() && (is_pair || voters.is_quorum(stays))
    }

    /// Whether this daemon has just restarted, as in an upgrade, and follows a leader. It then waits to join and stops
    /// nothing.
    fn is_expected(&self) -> bool {
        let me = self.config.me;
        let of_this_boot = |life: &Incarnation| life.boot == self.config.life.boot;
        let is_over = self.state.has_ended(me, self.config.life.boot);
        let is_known = self.state.view.members.get(&me).is_some_and(of_this_boot);
        self.replica.is_quorate() && is_known && !is_over
    }

    fn is_among_many(&self, now: Now) -> bool {
        let me = self.config.me;
        let members = self.replica.members();
        members.is_quorum(|node| node == me || self.neighbours.hears(node))
            && rota_policy::fences(&self.state.cib, now.wall, &self.zone)
    }

    pub(super) fn act_alone(&mut self, now: Now, quorate: bool) {
        let quorate = quorate || self.is_expected() || self.is_racing() || self.outwaits_stall(now);
        let quorate = quorate && !self.leaves_during_stall(now);
        let mut entries = Vec::new();
        let is_among_many = !quorate && !self.shutdown.is_requested() && self.is_among_many(now);
        let (execution, todo, leaving) =
            (&mut self.execution, &mut self.todo, self.shutdown.is_requested());
        let zone = &self.zone;
        let mut hands =
            Context { execution, entries: &mut entries, todo, zone, is_among_many, leaving };
        let was_alone = self.minority.is_alone();
        self.minority.advance(now, quorate, &self.state, &self.config.name, &mut hands);
        if self.minority.is_alone() && !was_alone {
            self.refuse_what_ends_with_this_boot();
        }
        if self.minority.is_alone() || was_alone {
            self.tell_who_is_missing();
        }
        if quorate && !self.minority.is_alone() {
            self.execution.legacy.local.forget_own_steps();
        }
        if was_alone && !self.minority.is_alone() {
            self.tell_own_work(now);
            self.say_that_it_leaves(now);
        }
        let may_leave =
            self.shutdown.is_requested() && !quorate && self.minority.has_emptied_node();
        if may_leave && (self.shutdown.is_departing() || !self.waits_for_fence_device(now)) {
            if self.execution.has_lost_memory() && self.state.roster.is_empty() {
                let why = "cannot shut down gracefully: both the Raft log and the runtime state are lost, so \
                     resources may still be running on this node";
                return self.todo.push(Effect::Die(why.into()));
            }
            // No DC can approve the shutdown; the others learn of it when they return.
            self.shutdown.hand_over(now, None);
            self.answer_who_has_it_leave();
        }
        self.propose_all(now, entries);
    }

    /// Reports changes of the unreachable members, which no membership records without quorum.
    fn tell_who_is_missing(&mut self) {
        let others = self.state.view.members.iter().filter(|(id, _)| **id != self.config.me);
        let missing = others.filter(|(id, life)| self.neighbours.life_of(**id) != Some(**life));
        let missing: BTreeSet<NodeId> = missing.map(|(id, _)| *id).collect();
        if self.missing.as_ref() != Some(&missing) {
            self.todo.push(Effect::Log(Logged::Missing(missing.clone())));
        }
        self.missing = self.minority.is_alone().then_some(missing);
    }

    /// Reports the actions begun without quorum that are still in flight. A DC that has already queried this node in
    /// its term would not learn of them otherwise.
    fn tell_own_work(&mut self, now: Now) {
        if !self.execution.open_orders().any(|order| order.id.is_own()) {
            return;
        }
        let (me, term) = (self.config.me, self.execution.newest().term);
        let open = self.execution.open_orders();
        let open = open.filter(|order| !self.ended_orders.contains(&order.id));
        let in_flight: Vec<Order> = open.cloned().collect();
        match self.replica.leader() {
            Some(leader) if leader != me => {
                let message = Message::Synced { term, in_flight };
                self.todo.push(Effect::Peer { to: leader, message });
            }
            _ => self.with_controller(now, |c, desk| c.synced(me, term, in_flight, desk)),
        }
    }
}
