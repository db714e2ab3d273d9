//! Leadership, membership and the Raft configuration.

use std::collections::BTreeMap;

use rota_fencing::{AttemptId, Fencer, Phase};
use rota_ids::NodeId;
use rota_membership::Report;
use rota_replica as replica;
use rota_replica::limits::VOTERS_MAX;
use rota_replica::{LogStore, Refused, Role, Seat};

use crate::consensus::proposals::Purpose;
use crate::controller::Controller;
use crate::event::{Effect, Now};
use crate::fencing::Asked;
use crate::limits::GIVEN_UP;
use crate::membership::following::{Following, Log};
use crate::membership::views::Next;
use crate::protocol::entry::{Entry, Member};
use crate::protocol::message::Message;
use crate::retries::Retry;
use crate::story::Story;

use super::{Error, Node};

impl<S: LogStore> Node<S> {
    /// A node's roster entry.
    pub fn member(&self, node: NodeId) -> Option<&Member> {
        self.state.roster.get(&node)
    }

    /// Publishes the node list.
    pub(super) fn roster_changed(&mut self) {
        // Publish only the latest: an old list from a log replay would disconnect nodes that joined later.
        self.todo.retain(|effect| !matches!(effect, Effect::Roster(_)));
        self.todo.push(Effect::Roster(self.state.roster.values().cloned().collect()));
    }

    /// Makes this node the DC. It adopts its own in-flight actions, and refuses requests of earlier DCs from now on.
    pub(super) fn take_charge(&mut self, now: Now, term: rota_ids::Term) {
        let controller = Controller::new(self.config.me, term, now).in_zone(self.zone.clone());
        self.execution.see(controller.token(&self.state));
        self.controller.insert(controller).adopt_remote_intents(&self.state);
        self.remotes.supervisor = Default::default();
        self.adopt_own_actions();
    }

    /// Passes this node's requests without a committed result to the local controller.
    pub(super) fn adopt_own_actions(&mut self) {
        let Some(controller) = &mut self.controller else { return };
        let open = self.execution.open_orders();
        let open = open.filter(|order| !self.ended_orders.contains(&order.id));
        controller.take_over(self.config.me, open.cloned());
        controller.adopt_intents(self.config.me, &self.state);
    }

    pub(super) fn role_changed(
        &mut self,
        now: Now,
        leader: Option<NodeId>,
        term: rota_ids::Term,
        role: Role,
    ) {
        self.todo.push(Effect::Tale(Story::Leader { leader, term }));
        self.proposals.leader_changed();
        // A diverged replica may lead Raft to pass its log on, but it never becomes the DC.
        let role = if self.is_diverged() { Role::Follower } else { role };
        let leads = matches!(role, Role::Leader | Role::Elected);
        self.validation.role_changed(leads, self.replica.last_index());
        self.fencing.two_node.last_leader = leader.or(self.fencing.two_node.last_leader);
        if self.controller.as_ref().is_none_or(|led| role != Role::Leader || led.term() != term) {
            self.proposals.forget_decisions();
            self.fencing.deferred.clear();
        }
        if !matches!(role, Role::Leader) {
            self.following = Following::default();
        }
        if role == Role::Leader {
            if self.controller.as_ref().is_none_or(|c| c.term() != term) {
                self.take_charge(now, term);
                let first = AttemptId(term.0 << 32);
                self.fencing.fencer = Fencer::new(self.config.me, first);
                self.fencing.requested = Asked::default();
                self.recall_fencing(now);
                self.resume_manual_requests(now);
            }
            self.seat_everybody();
        } else {
            self.controller = None;
            self.fencing.fencer = Fencer::new(self.config.me, AttemptId(0));
            self.fencing.requested = Asked::default();
        }
        // Even if this node is the new leader: the query went to the previous DC.
        if let Some(leader) = leader {
            for request in 0..self.waiting_for_idle.len() {
                self.ask_for_idle(self.waiting_for_idle[request], leader);
            }
        }
    }

    /// Detects a stall of the event loop. Raft counts ticks, so after a long stall it would rely on a majority that has
    /// since removed this node.
    pub(super) fn wake(&mut self, now: Now) {
        if self.neighbours.is_awake(now.moment) >= GIVEN_UP {
            self.replica.forget_contacts();
            self.with_controller(now, Controller::has_overslept);
        }
    }

    /// Extends Raft's timeouts along with the detection time, so that a slow node causes no election.
    pub(super) fn scale_raft_timeouts(&mut self, now: Now) {
        let (more, me) = (self.state.more_patience(), self.config.me);
        // An isolated node must notice that at once, and so must any node that nothing will fence.
        let keeps_quorum = !more.is_zero()
            && self.replica.members().is_quorum(|node| node == me || self.neighbours.talks(node))
            && rota_policy::fences(&self.state.cib, now.wall, &self.zone);
        self.replica.extend_timeouts(more, if keeps_quorum { more } else { Default::default() });
    }

    /// Takes a Raft message, unless a majority has lost the sender's heartbeats. Such a leader could never install a
    /// membership, and its messages would prevent an election.
    pub(super) fn raft_letter(&mut self, from: NodeId, message: Vec<u8>) -> Result<(), Error> {
        let is_shunned = matches!(self.replica.role(), Role::Follower | Role::Candidate)
            && self.neighbours.is_lost_to_most(from, &self.replica.members());
        if self.listens_to(from) && !is_shunned {
            let was_in_charge = self.replica.is_sole_voter() && self.fencing.restart.is_none();
            match self.replica.step(replica::Input::Received { from, message }) {
                // It has committed entries by itself, so its store is not merely old: it is a fork.
                Err(replica::Error::Inconsistent(_)) if was_in_charge => {
                    return Err(replica::Error::Diverged(self.replica.commit_index().0).into());
                }
                result => result?,
            }
        }
        Ok(())
    }

    pub(super) fn membership(&mut self, now: Now, report: Report) -> Result<(), Error> {
        let leader = self.replica.leader();
        self.neighbours.hear(now.moment, &report);
        match &report {
            Report::PeerLost { peer, .. }
            | Report::PeerLeft { peer, .. }
            | Report::PeerAbsent { peer } => self.peer_silent(*peer)?,
            Report::PeerHeard { peer, birth, .. } => {
                // A restarted leader no longer leads, which Raft would be slow to notice.
                let is_anew = matches!(
                    birth,
                    rota_membership::Birth::DaemonRestarted | rota_membership::Birth::HostRestarted
                );
                if leader == Some(*peer) && is_anew {
                    self.peer_silent(*peer)?;
                }
            }
            // After a cold start, start the election without waiting for a timeout.
            Report::HearingChanged(_) if leader.is_none() => {
                let me = self.config.me;
                let rank = self.neighbours.rank_without(me, &self.replica.members());
                self.replica.step(replica::Input::LeaderLost { leader: NodeId(0), rank })?;
            }
            Report::Departed
            | Report::StillTalking(_)
            | Report::Quiet(_)
            | Report::HearingChanged(_)
            | Report::LinkChanged { .. }
            | Report::BestLinkChanged { .. }
            | Report::Overslept { .. } => {}
        }
        Ok(())
    }

    /// Starts an election at once if the lost peer was the leader.
    pub(super) fn peer_silent(&mut self, peer: NodeId) -> Result<(), Error> {
        if self.replica.leader() != Some(peer) && self.replica.role() == Role::Leader {
            return Ok(());
        }
        let rank = self.neighbours.rank_without(peer, &self.replica.members());
        self.replica.step(replica::Input::LeaderLost { leader: peer, rank })?;
        Ok(())
    }

    /// Checks which nodes respond to this leader. If too few do, the fault is the leader's, whatever the heartbeats
    /// show.
    pub(super) fn watch_followers(&mut self, now: Now) {
        if !matches!(self.replica.role(), Role::Leader | Role::Elected) || self.is_cluster_stalled()
        {
            return;
        }
        let (last, committed) = (self.replica.last_index(), self.replica.commit_index());
        // Followers cannot receive what this node does not send.
        let last = if self.replica.is_sole_voter() || self.replica.withholds_entries() {
            committed
        } else {
            last
        };
        // A node whose disk is stalled acknowledges nothing, but still applies what it receives.
        let mut followers = self.replica.followers();
        for follower in &mut followers {
            follower.has =
                follower.has.max(self.replica.received_by(follower.node).unwrap_or_default());
        }
        let log = Log { last, committed, more_patience: self.state.more_patience() };
        let (heard, members) = (self.neighbours.lives(), &self.state.view.members);
        let fallen = self.following.observe(now, heard, members, &followers, log);
        if fallen.is_empty() {
            return;
        }
        for (node, why) in fallen {
            if let Some(node) = self.state.name_of(node).cloned() {
                self.todo.push(Effect::Tale(Story::NotFollowing { node, why }));
            }
        }
        let fell = self.following.fallen();
        if !self.replica.members().is_quorum(|node| !fell.contains(&node)) {
            self.todo.push(Effect::Tale(Story::NobodyFollows));
            self.replica.step_aside();
        }
    }

    /// Starts the deadlines for outgoing requests, except to daemons that are not members yet and so accept none.
    pub(super) fn note_questions(&mut self) {
        if self.controller.is_none() {
            return;
        }
        for effect in &self.todo {
            if let Effect::Peer { to, message } = effect
                && self.state.view.members.get(to) == self.neighbours.life_of(*to).as_ref()
            {
                self.following.sent(*to, message);
            }
        }
    }

    /// Advances the controller. It does not act while lost nodes may be about to return, so that they are not fenced.
    pub(super) fn advance_controller(&mut self, now: Now, quorate: bool) {
        if !self.consistency.is_trusted() {
            return;
        }
        let members = self.replica.members();
        let regroup = self.controller.as_ref().is_some_and(|controller| {
            self.neighbours.are_regrouping(now.moment, controller.began(), &self.state, &members)
        });
        let may_act = quorate && !regroup && !self.is_in_doubt() && !self.lacks_remote_nodes();
        let stalled = self.stalled_nodes();
        if let Some(controller) = &mut self.controller {
            let armed = &self.state.watchdogs.armed;
            let mut silent = self.neighbours.silent(&self.state);
            silent.extend(armed.iter().filter(|(_, armed)| armed.is_doomed).map(|(node, _)| node));
            // A node that is catching up or does not answer Raft counts towards no majority.
            let learns = |one: &rota_replica::Follower| one.has.0 == 0 || one.takes_snapshot;
            let learners = self.replica.followers().into_iter().filter(learns).map(|one| one.node);
            controller.misses(self.neighbours.lost(&self.state));
            let behind = learners.chain(self.following.faltering()).chain(stalled);
            controller.count_without(silent, behind.collect());
            let is_stuck = |phase: &Phase| matches!(phase, Phase::Exhausted { .. });
            let stuck = self.fencing.fencer.jobs().filter(|job| is_stuck(&job.phase));
            // A watchdog still fences a node that all devices have failed for.
            let stuck = stuck.filter(|job| self.state.watchdog_of(job.target).is_none());
            controller.count_on(members, stuck.map(|job| job.target.clone()).collect());
        }
        self.with_controller(now, |controller, desk| controller.advance(may_act, desk));
    }

    pub(super) fn propose_view(&mut self, now: Now) {
        if self.controller.is_none()
            || self.proposals.waits_for(Purpose::View)
            || self.is_cluster_stalled()
        {
            return;
        }
        if self.controller.as_ref().is_some_and(|led| led.may_end_together()) {
            let goodbyes = &self.state.view.members;
            let view = self.state.view.next(BTreeMap::new(), goodbyes);
            return self.proposals.submit(now, Entry::View(view), Purpose::View);
        }
        // A node whose fencing has failed may rejoin. Otherwise, without a working device, a short outage would exclude
        // it permanently.
        let is_given_up = |phase: &Phase| matches!(phase, Phase::Exhausted { .. });
        let at_work = self.fencing.fencer.jobs().filter(|job| !is_given_up(&job.phase));
        let fenced_now = at_work.map(|job| job.target.clone()).collect();
        let members = self.replica.members();
        match self.neighbours.next(&self.state, &members, &fenced_now, &self.following) {
            Some(Next::Propose(view))
                if self.neighbours.may_return(now.moment, &self.state, &view)
                    || self.neighbours.may_trust_soon(now.moment, &self.state, &view) => {}
            Some(Next::Propose(view)) => {
                self.proposals.submit(now, Entry::View(view), Purpose::View);
            }
            Some(Next::HandOver(_)) if self.neighbours.may_be_trusted_soon(now.moment) => {}
            Some(Next::HandOver(to)) => {
                // It fails only if this node no longer leads.
                let _ = self.replica.transfer_leadership(to);
            }
            None => {}
        }
    }

    /// While the store is empty, asks all peers to have this node added to Raft.
    pub(super) fn ask_for_a_seat(&mut self, now: Now) {
        if !self.replica.members().voters.is_empty()
            || !self.retries.take_turn(Retry::AskForSeat, now.moment)
        {
            return;
        }
        let store = self.replica.store_id().0;
        for to in self.neighbours.heard() {
            let message = Message::StoreIsNew { store };
            self.todo.push(Effect::Peer { to, message });
        }
    }

    /// Makes the Raft configuration match the roster.
    pub(super) fn seat_everybody(&mut self) {
        if self.controller.is_none() {
            return;
        }
        let members = self.replica.members();
        let gone: Vec<NodeId> = members
            .voters
            .iter()
            .chain(&members.learners)
            .copied()
            .filter(|node| !self.state.roster.contains_key(node))
            .collect();
        for node in gone {
            // Refused when it would cost the majority; tried again with the next change.
            let _ = self.replica.remove_member(node);
        }
        self.fill_voters_seats();
    }

    /// Adds a node with an empty store to Raft, as a voter if the limit allows.
    pub(super) fn seat_again(&mut self, from: NodeId, store: u64) {
        let Some(without) = self.state.name_of(from).cloned() else { return };
        let store = replica::StoreId(store);
        // After a reboot, this node cannot know whether the peer continued alone before it lost its log.
        let was_together = self.state.is_member(self.config.me, self.config.life)
            && !self.state.is_witness(self.config.me);
        if was_together {
            match self.replica.go_on_without(from, store) {
                Ok(true) => self.todo.push(Effect::Tale(Story::VotesAlone { without })),
                Err(Refused::StaleStore) => return self.tell_least_store(from),
                Ok(false) | Err(_) => {}
            }
        }
        if self.controller.is_none() {
            return;
        }
        match self.replica.add_member(from, store, Seat::Voter) {
            Err(Refused::TooMany) => {
                // Refused when the learners are full too; the status then shows the node as pending.
                let _ = self.replica.add_member(from, store, Seat::Learner);
            }
            Err(Refused::StaleStore) => self.tell_least_store(from),
            // The node retries after a refusal.
            Ok(()) | Err(Refused::WouldLoseQuorum | Refused::LeaderItself) => {}
            Err(Refused::NotLeader(_)) => {}
        }
    }

    fn tell_least_store(&mut self, to: NodeId) {
        let least = self.replica.least_store(to).0;
        self.todo.push(Effect::Peer { to, message: Message::StoreIsStale { least } });
    }

    /// Raises the ID of the empty store. It derives from the clock, which is behind or was once ahead.
    pub(super) fn renumber_store(&mut self, from: NodeId, least: u64) {
        if !self.neighbours.hears(from) {
            return;
        }
        if let Err(error) = self.replica.renumber(replica::StoreId(least)) {
            let why =
                format!("could not give this node's empty Raft log store the ID {least}: {error}");
            self.todo.push(Effect::Die(why.into()));
        }
        self.retries.hurry(Retry::AskForSeat);
    }

    /// Promotes learners while there are fewer voters than the limit.
    fn fill_voters_seats(&mut self) {
        let members = self.replica.members();
        let free = VOTERS_MAX.saturating_sub(members.meant_to_vote.len());
        let is_in_view = |node: &&NodeId| self.state.view.members.contains_key(*node);
        let waiting: Vec<NodeId> = members
            .learners
            .iter()
            .filter(|node| !members.meant_to_vote.contains(node))
            .filter(is_in_view)
            .copied()
            .take(free)
            .collect();
        for node in waiting {
            if let Some(store) = members.stores.get(&node) {
                // Refused if the node's store has changed; retried with the next change.
                let _ = self.replica.add_member(node, *store, Seat::Voter);
            }
        }
    }
}
