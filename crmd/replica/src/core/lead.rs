//! What a leader is asked for and does by itself: members, snapshots, barriers, the lease.

use raft::{ProgressState, ReadState, SnapshotStatus, StateRole};
use rota_ids::NodeId;

use super::{Replica, make_snapshot};
use crate::members::{self, Standing, Wish};
use crate::raft_types as types;
use crate::{
    Effect, Error, Follower, LogIndex, LogStore, NotLeader, Refused, Role, Seat, StoreId, limits,
};

impl<S: LogStore> Replica<S> {
    /// Brings a node in: it learns first and, with [`Seat::Voter`], votes when it has caught up. A
    /// member that comes with a newer store is taken out first. Also changes a member's seat.
    ///
    /// Forgotten when the leadership ends: look at [`Effect::Members`] and ask again.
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

    /// The smallest number that a new, empty store of this node may have: larger than all that were
    /// seen of it. Its clock may run behind, and with it the number that it chose.
    #[must_use]
    pub fn least_store(&self, node: NodeId) -> StoreId {
        let id = u64::from(node.0);
        let seen = self.seen_stores.get(&id).copied().max(self.roll().store_of(id));
        StoreId(seen.map_or(1, |seen| seen.0.saturating_add(1)))
    }

    /// Gives the empty store of a newcomer another number. Nothing happens to one that holds a log.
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

    /// Takes a node out. It may come back only with a newer, empty store.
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

    /// Whether this replica may believe to be with the majority: the leader has heard it, a
    /// follower has heard the leader, within `lease_ticks`. Not a proof; see `read_barrier`.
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

    /// No ticks were given for a long time: whoever was heard before that has to be heard again.
    pub fn forget_contacts(&mut self) {
        self.ticks += self.lease_ticks() + 1;
    }

    /// Whether the leader that this replica follows has agreed on anything with a majority, or may yet. (The
    /// words of one that had no majority arrived on a line that was cut the other way, and it was followed for
    /// ever.)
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
        // Of large entries few are kept: who is behind gets the snapshot.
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

    /// Says who leads, when that has changed.
    pub(super) fn tell_role(&mut self, out: &mut Vec<Effect>) {
        let now = (self.leader(), self.term(), self.role());
        if self.told != Some(now) {
            self.told = Some(now);
            let (leader, term, role) = now;
            out.push(Effect::Role { leader, term, role });
        }
    }

    /// Goes on with those that could not be served without a snapshot.
    fn serve_who_waits(&mut self) {
        for peer in std::mem::take(&mut self.waiting) {
            if self.raw.raft.state == StateRole::Leader && self.raw.raft.prs().get(peer).is_some() {
                self.raw.raft.send_append(peer);
            }
        }
    }

    /// What a leader knows of the others that have a seat; nothing when this replica does not lead.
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

    /// Gives the leadership up, since what this replica sends does not reach the others, and does
    /// not campaign for a while: its log may well be the longest, and nobody has it.
    pub fn step_aside(&mut self) {
        let raft = &mut self.raw.raft;
        if raft.state == StateRole::Leader {
            let term = raft.term;
            raft.become_follower(term, raft::INVALID_ID);
            self.elector.hold_back(self.extension.election);
        }
    }

    /// Leaves it to others to lead for [`limits::STAND_BACK_TICKS`]; votes for them all the same.
    /// Whoever votes alone leads.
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

    /// Nobody else votes.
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
            // Not its state: it may stay in "probe" until there is a next entry.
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
