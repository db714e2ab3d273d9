//! The leader's tasks: configuration changes, snapshots, read barriers and the lease.

use raft::{ProgressState, ReadState, SnapshotStatus, StateRole};
use rota_ids::NodeId;

use super::{Replica, make_snapshot};
use crate::members::{self, Standing, Wish};
use crate::raft_types as types;
use crate::{
    Effect, Error, Follower, LogIndex, LogStore, NotLeader, Refused, Role, Seat, StoreId, limits,
};

impl<S: LogStore> Replica<S> {
    /// Adds a node as a learner and, with [`Seat::Voter`], promotes it once it has caught up. A member with a newer
    /// store is removed first. This also changes an existing member's [`Seat`].
    ///
    /// The request is dropped when the leadership ends: check [`Effect::Members`] and repeat it.
    ///
    /// # Errors
    /// See [`Refused`].
    pub fn add_member(&mut self, node: NodeId, store: StoreId, seat: Seat) -> Result<(), Refused> {
        self.leading()?;
        let id = u64::from(node.0);
        let roll = self.roll();
        if id == self.me && (store != self.store_id || seat == Seat::Learner) {
            return Err(Refused::LeaderItself);
        }
        let known = roll.store_of(id);
        let seen = self.seen_stores.get(&id).is_some_and(|seen| store < *seen);
        let stale =
            seen || known.is_some_and(|known| store < known || (store == known && !roll.has(id)));
        if stale || store.0 == 0 {
            return Err(Refused::StaleStore);
        }
        let voters = roll.people.values().filter(|p| p.votes && p.node != id && roll.has(p.node));
        let voters_full = seat == Seat::Voter && voters.count() >= limits::VOTERS_MAX;
        let present = roll.people.keys().filter(|peer| **peer != id && roll.has(**peer));
        if voters_full || present.count() >= limits::MEMBERS_MAX {
            return Err(Refused::TooMany);
        }
        let replaces = roll.has(id) && known != Some(store);
        if replaces && !members::keeps_quorum(roll, id, |peer| self.is_heard(peer)) {
            return Err(Refused::WouldLoseQuorum);
        }
        self.wishes.insert(id, Wish::Be { store, seat });
        Ok(())
    }

    /// The lowest acceptable ID for a new store of this node. The ID that it chose may be too low, because it derives
    /// from the node's clock.
    #[must_use]
    pub fn least_store(&self, node: NodeId) -> StoreId {
        let id = u64::from(node.0);
        let seen = self.seen_stores.get(&id).copied().max(self.roll().store_of(id));
        StoreId(seen.map_or(1, |seen| seen.0.saturating_add(1)))
    }

    /// Raises the ID of an empty store. A store with a log is unchanged.
    ///
    /// # Errors
    /// The disk's.
    pub fn renumber(&mut self, store: StoreId) -> Result<(), Error> {
        if self.rolls.is_empty() && store > self.store_id {
            self.raw.mut_store().store.renumber(store)?;
            self.store_id = store;
        }
        Ok(())
    }

    /// Removes a node. It can return only with a newer, empty store.
    ///
    /// # Errors
    /// See [`Refused`].
    pub fn remove_member(&mut self, node: NodeId) -> Result<(), Refused> {
        self.leading()?;
        let id = u64::from(node.0);
        if id == self.me {
            return Err(Refused::LeaderItself);
        }
        if !members::keeps_quorum(self.roll(), id, |peer| self.is_heard(peer)) {
            return Err(Refused::WouldLoseQuorum);
        }
        self.wishes.insert(id, Wish::BeGone);
        Ok(())
    }

    /// Hands the leadership over to that voter. Proposals are refused until it is done or, after
    /// one election time, given up.
    ///
    /// # Errors
    /// When this replica does not lead.
    pub fn transfer_leadership(&mut self, to: NodeId) -> Result<(), NotLeader> {
        self.leading()?;
        self.raw.transfer_leader(u64::from(to.0));
        Ok(())
    }

    /// Asks for proof that this replica still leads (ReadIndex, Raft §6.4): the answer is
    /// [`Effect::ReadReady`] or [`Effect::ReadLost`]. `token` must not be in use.
    ///
    /// # Errors
    /// When this replica is not [`Role::Leader`].
    pub fn read_barrier(&mut self, token: u64) -> Result<(), NotLeader> {
        if self.role() != Role::Leader {
            return Err(NotLeader { leader: self.leader() });
        }
        self.reads.insert(token);
        self.raw.read_index(token.to_be_bytes().to_vec());
        Ok(())
    }

    /// Whether, within `lease_ticks`, this leader had contact with a majority, or this follower with its leader. For a
    /// guarantee, use `read_barrier`.
    #[must_use]
    pub fn is_quorate(&self) -> bool {
        match self.role() {
            Role::Leader => self.roll().is_quorum(|node| self.is_heard(node)),
            Role::Follower => {
                self.leader().is_some_and(|leader| self.is_heard(u64::from(leader.0)))
                    && self.leads_to_something()
            }
            Role::Candidate | Role::Elected => false,
        }
    }

    /// Expires all contacts, after a long time without ticks.
    pub fn forget_contacts(&mut self) {
        self.ticks += self.lease_ticks() + 1;
    }

    /// Whether the leader has committed in its term, or is still new. Across a one-way link failure, a leader without a
    /// majority would otherwise be followed forever.
    fn leads_to_something(&self) -> bool {
        let (term, since) = self.follows_since;
        let is_new = term != self.raw.raft.term
            || self.ticks - since < limits::LEADS_WITHIN_TICKS + self.extension.lease;
        is_new || self.raw.raft.commit_to_current_term()
    }

    /// Whether the log has grown enough for [`Replica::compact`] to be worth it.
    #[must_use]
    pub fn wants_compaction(&self) -> bool {
        let since = self.applied.saturating_sub(self.store().snapshot_meta().index);
        since >= self.config.compact_entries || self.bytes_since_snapshot >= limits::COMPACT_BYTES
    }

    /// Replaces the log up to `upto`, which was handed out, by the caller's state at that entry.
    /// `keep_entries` older entries stay for followers that are a little late. Flush afterwards.
    /// Where there is a snapshot at that entry already it stays.
    ///
    /// # Errors
    /// [`Error::Inconsistent`] if `upto` was not handed out or is older than the last snapshot
    /// (nothing was changed); the disk's.
    pub fn compact(&mut self, upto: LogIndex, snapshot: Vec<u8>) -> Result<(), Error> {
        let index = upto.0;
        let old = self.store().snapshot_meta().index;
        if index == old && old > 0 {
            self.serve_who_waits();
            return Ok(());
        }
        let roll = self.rolls.range(..=index).next_back().map(|(_, roll)| roll);
        let (Some(roll), true) = (roll, index > old && index <= self.applied) else {
            return Err(Error::Inconsistent(format!(
                "could not compact the Raft log: no snapshot of the cluster state can be taken at entry {index}"
            )));
        };
        let term = self.store().term(index)?;
        let made = make_snapshot(index, term, roll, snapshot);
        let bounds = self.store().bounds();
        // Keep few entries if they are large; lagging followers get the snapshot.
        let is_large = self.bytes_since_snapshot >= limits::COMPACT_BYTES;
        let few = self.config.keep_entries.min(limits::CAUGHT_UP_ENTRIES);
        let keep = if is_large { few } else { self.config.keep_entries };
        let first = (index + 1).saturating_sub(keep).max(bounds.first);
        if self.saved.commit < index {
            let hard = types::hard_from_raft(&self.raw.raft.hard_state());
            self.save(&[], hard)?;
        }
        let store = &mut self.raw.mut_store().store;
        store.compact(&made, first)?;
        store.begin_sync()?;
        let in_force = self.rolls.range(..=index).next_back().map_or(0, |(at, _)| *at);
        self.rolls = self.rolls.split_off(&in_force);
        self.bytes_since_snapshot = 0;
        self.serve_who_waits();
        Ok(())
    }

    /// Reports a change of leader, term or role.
    pub(super) fn tell_role(&mut self, out: &mut Vec<Effect>) {
        let now = (self.leader(), self.term(), self.role());
        if self.told != Some(now) {
            self.told = Some(now);
            let (leader, term, role) = now;
            out.push(Effect::Role { leader, term, role });
        }
    }

    /// Resumes replication to the followers that waited for a snapshot.
    fn serve_who_waits(&mut self) {
        for peer in std::mem::take(&mut self.waiting) {
            if self.raw.raft.state == StateRole::Leader && self.raw.raft.prs().get(peer).is_some() {
                self.raw.raft.send_append(peer);
            }
        }
    }

    /// The leader's view of the other voters and learners; empty on other replicas.
    #[must_use]
    pub fn followers(&self) -> Vec<Follower> {
        let raft = &self.raw.raft;
        if raft.state != StateRole::Leader {
            return Vec::new();
        }
        let others = raft.prs().iter().filter(|(node, _)| **node != self.me);
        let follower = |(node, progress): (&u64, &raft::Progress)| {
            Some(Follower {
                node: members::node_id(*node)?,
                has: LogIndex(progress.matched),
                answered: self.heard.get(node).copied(),
                takes_snapshot: progress.state == ProgressState::Snapshot,
            })
        };
        let mut found: Vec<Follower> = others.filter_map(follower).collect();
        found.sort_by_key(|follower| follower.node);
        found
    }

    /// Steps down because this replica cannot replicate, and suspends its campaigns for a while. It might otherwise win
    /// again with the longest log.
    pub fn step_aside(&mut self) {
        let raft = &mut self.raw.raft;
        if raft.state == StateRole::Leader {
            let term = raft.term;
            raft.become_follower(term, raft::INVALID_ID);
            self.elector.hold_back(self.extension.election);
        }
    }

    /// Suspends campaigns for [`limits::STAND_BACK_TICKS`], but still votes. A sole voter ignores this.
    pub fn stand_back(&mut self) {
        if self.is_alone() {
            return;
        }
        let raft = &mut self.raw.raft;
        if raft.state != StateRole::Follower {
            let term = raft.term;
            raft.become_follower(term, raft::INVALID_ID);
        }
        self.elector.stand_back();
    }

    /// Whether this replica is the only voter.
    pub(super) fn is_alone(&self) -> bool {
        let conf = &self.roll().conf;
        conf.voters == [self.me] && conf.voters_outgoing.is_empty()
    }

    pub(super) fn is_heard(&self, node: u64) -> bool {
        let lease = self.lease_ticks();
        node == self.me || self.heard.get(&node).is_some_and(|tick| self.ticks - tick <= lease)
    }

    /// Proposes the next change of membership, one at a time (Raft §4.1).
    pub(super) fn drive_members(&mut self) {
        if self.begun.is_some() {
            return;
        }
        if self.raw.raft.state != StateRole::Leader {
            self.wishes.clear();
            return;
        }
        if self.role() != Role::Leader || self.raw.raft.has_pending_conf() {
            return;
        }
        if self.unwritten.is_some() {
            return self.write_who_is_left_out();
        }
        let mut wishes = std::mem::take(&mut self.wishes);
        let change =
            members::next_change(self.me, self.roll(), &mut wishes, |node| self.standing(node));
        self.wishes = wishes;
        if let Some(change) = change {
            // Refused only while leadership is handed over; asked again at the next flush.
            let _ = self.raw.propose_conf_change(Vec::new(), types::change_to_raft(&change));
        }
    }

    fn standing(&self, node: u64) -> Standing {
        let reachable = self.is_heard(node);
        let committed = self.raw.raft.raft_log.committed;
        // A learner that cannot write must not get a vote: with two nodes it would block every commit.
        let received = members::node_id(node).and_then(|node| self.received_by(node));
        let last_change = self.rolls.keys().next_back().copied();
        let needed = received.map(|index| index.0).max(last_change).unwrap_or(1);
        let caught_up = self.raw.raft.prs().get(node).is_some_and(|progress| {
            // Do not use the progress state, which may stay at "probe" until the next entry.
            progress.matched >= needed && progress.matched + limits::CAUGHT_UP_ENTRIES >= committed
        });
        Standing { caught_up: caught_up && reachable }
    }

    /// raft-rs cannot lead a membership without itself.
    pub(super) fn step_down_if_removed(&mut self) {
        let raft = &mut self.raw.raft;
        if raft.state == StateRole::Leader && !raft.promotable() {
            let term = raft.term;
            raft.become_follower(term, raft::INVALID_ID);
        }
    }

    pub(super) fn peer_unreachable(&mut self, peer: u64) {
        self.raw.report_unreachable(peer);
        if self.transfers.abort(peer) {
            self.raw.report_snapshot(peer, SnapshotStatus::Failure);
        }
    }

    /// raft-rs would wait indefinitely for the acknowledgement of a lost snapshot.
    pub(super) fn retry_snapshots(&mut self) {
        let mut transfers = std::mem::take(&mut self.transfers);
        let (leads, progress) = (self.leading().is_ok(), self.raw.raft.prs());
        transfers
            .retain(|peer, index| leads && progress.get(peer).is_some_and(|it| it.matched < index));
        let lost =
            transfers.tick(self.config.snapshot_retry_ticks.into(), |peer| self.is_heard(peer));
        self.transfers = transfers;
        for peer in lost {
            self.raw.report_snapshot(peer, SnapshotStatus::Failure);
        }
    }

    pub(super) fn answer_reads(&mut self, states: Vec<ReadState>, out: &mut Vec<Effect>) {
        for state in states {
            let token = state.request_ctx.as_slice().try_into().map(u64::from_be_bytes);
            if let Ok(token) = token
                && self.reads.remove(&token)
            {
                out.push(Effect::ReadReady { token, index: LogIndex(state.index) });
            }
        }
        if self.raw.raft.state != StateRole::Leader {
            let lost = std::mem::take(&mut self.reads);
            out.extend(lost.into_iter().map(|token| Effect::ReadLost { token }));
        }
    }
}
