//! The leader's tasks: configuration changes, snapshots, read barriers and the lease.

use raft::{ProgressState, ReadState, SnapshotStatus, StateRole};
use rota_types::NodeId;

use super::{Replica, make_snapshot};
use crate::members::{self, CatchUpStatus, MemberRequest};
use crate::raft_types as types;
use crate::{
    ConfChangeError, Effect, Error, Follower, LogIndex, LogStore, MemberRole, NotLeader, Role,
    StoreId, limits,
};

impl<S: LogStore> Replica<S> {
    /// Adds a node as a learner and, with [`MemberRole::Voter`], promotes it once it has caught up. A member with a newer
    /// store is removed first. This also changes an existing member's [`MemberRole`].
    ///
    /// The request is dropped when the leadership ends: check [`Effect::Members`] and repeat it.
    ///
    /// # Errors
    /// See [`ConfChangeError`].
    pub fn add_member(
        &mut self,
        node: NodeId,
        store: StoreId,
        role: MemberRole,
    ) -> Result<(), ConfChangeError> {
        self.require_leader()?;
        let id = u64::from(node.0);
        let membership = self.current_config();
        if id == self.me && (store != self.store_id || role == MemberRole::Learner) {
            return Err(ConfChangeError::LeaderItself);
        }
        let known = membership.store_id(id);
        let seen = self.peer_store_ids.get(&id).is_some_and(|seen| store < *seen);
        let stale = seen
            || known
                .is_some_and(|known| store < known || (store == known && !membership.contains(id)));
        if stale || store.0 == 0 {
            return Err(ConfChangeError::StaleStore);
        }
        let voters = membership
            .records
            .values()
            .filter(|p| p.votes && p.node != id && membership.contains(p.node));
        let voters_full = role == MemberRole::Voter && voters.count() >= limits::VOTERS_MAX;
        let present =
            membership.records.keys().filter(|peer| **peer != id && membership.contains(**peer));
        if voters_full || present.count() >= limits::MEMBERS_MAX {
            return Err(ConfChangeError::TooMany);
        }
        let replaces = membership.contains(id) && known != Some(store);
        if replaces
            && !members::keeps_quorum(membership, id, |peer| self.has_contact_within_lease(peer))
        {
            return Err(ConfChangeError::WouldLoseQuorum);
        }
        self.requested_changes.insert(id, MemberRequest::AddOrUpdate { store, role });
        Ok(())
    }

    /// The lowest acceptable ID for a new store of `node`. A node derives its store ID from its clock, so its own
    /// choice may be too low.
    #[must_use]
    pub fn min_store_id(&self, node: NodeId) -> StoreId {
        let id = u64::from(node.0);
        let seen = self.peer_store_ids.get(&id).copied().max(self.current_config().store_id(id));
        StoreId(seen.map_or(1, |seen| seen.0.saturating_add(1)))
    }

    /// Raises the ID of an empty store. A store with a log is unchanged.
    ///
    /// # Errors
    /// Fails if the store cannot be written.
    pub fn raise_store_id(&mut self, store: StoreId) -> Result<(), Error> {
        if self.configs_by_index.is_empty() && store > self.store_id {
            self.raw_node.mut_store().store.renumber(store)?;
            self.store_id = store;
        }
        Ok(())
    }

    /// Removes a node. It can return only with a newer, empty store.
    ///
    /// # Errors
    /// See [`ConfChangeError`].
    pub fn remove_member(&mut self, node: NodeId) -> Result<(), ConfChangeError> {
        self.require_leader()?;
        let id = u64::from(node.0);
        if id == self.me {
            return Err(ConfChangeError::LeaderItself);
        }
        if !members::keeps_quorum(self.current_config(), id, |peer| {
            self.has_contact_within_lease(peer)
        }) {
            return Err(ConfChangeError::WouldLoseQuorum);
        }
        self.requested_changes.insert(id, MemberRequest::Remove);
        Ok(())
    }

    /// Transfers leadership to the voter `to`. Proposals are refused until the transfer completes, or is abandoned
    /// after one election timeout.
    ///
    /// # Errors
    /// When this replica does not lead.
    pub fn transfer_leadership(&mut self, to: NodeId) -> Result<(), NotLeader> {
        self.require_leader()?;
        self.raw_node.transfer_leader(u64::from(to.0));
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
        self.pending_reads.insert(token);
        self.raw_node.read_index(token.to_be_bytes().to_vec());
        Ok(())
    }

    /// Whether, within `lease_ticks`, this leader had contact with a majority, or this follower with its leader. For a
    /// guarantee, use `read_barrier`.
    #[must_use]
    pub fn is_quorate(&self) -> bool {
        match self.role() {
            Role::Leader => {
                self.current_config().is_quorum(|node| self.has_contact_within_lease(node))
            }
            Role::Follower => {
                self.leader()
                    .is_some_and(|leader| self.has_contact_within_lease(u64::from(leader.0)))
                    && self.leader_makes_progress()
            }
            Role::Candidate | Role::Elected => false,
        }
    }

    /// Expires the last contact with every peer. Call it after a long time without ticks.
    pub fn expire_contacts(&mut self) {
        self.ticks += self.lease_ticks() + 1;
    }

    /// Whether the leader has committed in its term, or is still new. Across a one-way link failure, a leader without a
    /// majority would otherwise be followed forever.
    fn leader_makes_progress(&self) -> bool {
        let (term, since) = self.term_and_start_tick;
        let is_new = term != self.raw_node.raft.term
            || self.ticks - since
                < limits::FIRST_COMMIT_TIMEOUT_TICKS + self.timeout_extension.lease_ticks;
        is_new || self.raw_node.raft.commit_to_current_term()
    }

    /// Whether the log has grown enough for [`Replica::compact`] to be worth it.
    #[must_use]
    pub fn wants_compaction(&self) -> bool {
        let since = self.applied_index.saturating_sub(self.store().snapshot_meta().index);
        since >= self.config.compact_entries || self.bytes_since_snapshot >= limits::COMPACT_BYTES
    }

    /// Replaces the log up to the applied entry `upto` with a snapshot of the caller's state at that entry.
    /// `keep_entries` older entries are kept for lagging followers. An existing snapshot at `upto` is kept. Flush
    /// afterwards.
    ///
    /// # Errors
    /// [`Error::Inconsistent`] if `upto` is not applied yet or precedes the last snapshot (nothing was changed), or a
    /// disk error.
    pub fn compact(&mut self, upto: LogIndex, snapshot: Vec<u8>) -> Result<(), Error> {
        let index = upto.0;
        let old = self.store().snapshot_meta().index;
        if index == old && old > 0 {
            self.resume_snapshot_waiters();
            return Ok(());
        }
        let membership =
            self.configs_by_index.range(..=index).next_back().map(|(_, membership)| membership);
        let (Some(membership), true) = (membership, index > old && index <= self.applied_index)
        else {
            return Err(Error::Inconsistent(format!(
                "could not compact the Raft log: no snapshot of the cluster state can be taken at entry {index}"
            )));
        };
        let term = self.store().term(index)?;
        let new_snapshot = make_snapshot(index, term, membership, snapshot);
        let bounds = self.store().bounds();
        // Keep few entries if they are large; lagging followers get the snapshot.
        let is_large = self.bytes_since_snapshot >= limits::COMPACT_BYTES;
        let few = self.config.keep_entries.min(limits::CAUGHT_UP_ENTRIES);
        let keep = if is_large { few } else { self.config.keep_entries };
        let first = (index + 1).saturating_sub(keep).max(bounds.first);
        if self.saved_hard_state.commit < index {
            let hard = types::hard_from_raft(&self.raw_node.raft.hard_state());
            self.save(&[], hard)?;
        }
        let store = &mut self.raw_node.mut_store().store;
        store.compact(&new_snapshot, first)?;
        store.begin_sync()?;
        let in_force = self.configs_by_index.range(..=index).next_back().map_or(0, |(at, _)| *at);
        self.configs_by_index = self.configs_by_index.split_off(&in_force);
        self.bytes_since_snapshot = 0;
        self.resume_snapshot_waiters();
        Ok(())
    }

    /// Reports a change of leader, term or role.
    pub(super) fn report_role_change(&mut self, out: &mut Vec<Effect>) {
        let now = (self.leader(), self.term(), self.role());
        if self.last_reported_role != Some(now) {
            self.last_reported_role = Some(now);
            let (leader, term, role) = now;
            out.push(Effect::Role { leader, term, role });
        }
    }

    /// Resumes replication to the followers that waited for a snapshot.
    fn resume_snapshot_waiters(&mut self) {
        for peer in std::mem::take(&mut self.awaiting_snapshot) {
            if self.raw_node.raft.state == StateRole::Leader
                && self.raw_node.raft.prs().get(peer).is_some()
            {
                self.raw_node.raft.send_append(peer);
            }
        }
    }

    /// The leader's view of the other voters and learners; empty on other replicas.
    #[must_use]
    pub fn followers(&self) -> Vec<Follower> {
        let raft = &self.raw_node.raft;
        if raft.state != StateRole::Leader {
            return Vec::new();
        }
        let others = raft.prs().iter().filter(|(node, _)| **node != self.me);
        let follower = |(node, progress): (&u64, &raft::Progress)| {
            Some(Follower {
                node: members::node_id(*node)?,
                has: LogIndex(progress.matched),
                answered: self.last_contact_tick.get(node).copied(),
                takes_snapshot: progress.state == ProgressState::Snapshot,
            })
        };
        let mut found: Vec<Follower> = others.filter_map(follower).collect();
        found.sort_by_key(|follower| follower.node);
        found
    }

    /// Steps down because this replica cannot replicate, and suspends its campaigns for a while. It might otherwise win
    /// again with the longest log.
    pub fn step_down(&mut self) {
        let raft = &mut self.raw_node.raft;
        if raft.state == StateRole::Leader {
            let term = raft.term;
            raft.become_follower(term, raft::INVALID_ID);
            self.elector.suspend_after_step_down(self.timeout_extension.election_ticks);
        }
    }

    /// Suspends campaigns for [`limits::CAMPAIGN_PAUSE_TICKS`], but still votes. A sole voter ignores this.
    pub fn suspend_campaigns(&mut self) {
        if self.is_only_voter() {
            return;
        }
        let raft = &mut self.raw_node.raft;
        if raft.state != StateRole::Follower {
            let term = raft.term;
            raft.become_follower(term, raft::INVALID_ID);
        }
        self.elector.suspend_briefly();
    }

    /// Whether this replica is the only voter.
    pub(super) fn is_only_voter(&self) -> bool {
        let conf = &self.current_config().conf;
        conf.voters == [self.me] && conf.voters_outgoing.is_empty()
    }

    pub(super) fn has_contact_within_lease(&self, node: u64) -> bool {
        let lease = self.lease_ticks();
        node == self.me
            || self.last_contact_tick.get(&node).is_some_and(|tick| self.ticks - tick <= lease)
    }

    /// Proposes the next change of membership, one at a time (Raft §4.1).
    pub(super) fn propose_next_conf_change(&mut self) {
        if self.pending_ready.is_some() {
            return;
        }
        if self.raw_node.raft.state != StateRole::Leader {
            self.requested_changes.clear();
            return;
        }
        if self.role() != Role::Leader || self.raw_node.raft.has_pending_conf() {
            return;
        }
        if self.unlogged_change.is_some() {
            return self.log_forced_exclusion();
        }
        let mut requests = std::mem::take(&mut self.requested_changes);
        let change =
            members::next_conf_change(self.me, self.current_config(), &mut requests, |node| {
                self.catch_up_status(node)
            });
        self.requested_changes = requests;
        if let Some(change) = change {
            // The proposal fails only during a leadership transfer; the next flush retries it.
            let _ = self.raw_node.propose_conf_change(Vec::new(), types::change_to_raft(&change));
        }
    }

    pub(super) fn catch_up_status(&self, node: u64) -> CatchUpStatus {
        let reachable = self.has_contact_within_lease(node);
        let committed = self.raw_node.raft.raft_log.committed;
        // A learner that cannot write must not get a vote: with two nodes it would block every commit.
        let received = members::node_id(node).and_then(|node| self.follower_received_index(node));
        let last_change = self.configs_by_index.keys().next_back().copied();
        let needed = received.map(|index| index.0).max(last_change).unwrap_or(1);
        let caught_up = self.raw_node.raft.prs().get(node).is_some_and(|progress| {
            // Do not use the progress state, which may stay at "probe" until the next entry.
            progress.matched >= needed && progress.matched + limits::CAUGHT_UP_ENTRIES >= committed
        });
        CatchUpStatus { caught_up: caught_up && reachable }
    }

    /// Steps down if this leader is no longer a voter, which raft-rs does not support.
    pub(super) fn step_down_if_removed(&mut self) {
        let raft = &mut self.raw_node.raft;
        if raft.state == StateRole::Leader && !raft.promotable() {
            let term = raft.term;
            raft.become_follower(term, raft::INVALID_ID);
        }
    }

    pub(super) fn peer_unreachable(&mut self, peer: u64) {
        self.raw_node.report_unreachable(peer);
        if self.transfers.abort(peer) {
            self.raw_node.report_snapshot(peer, SnapshotStatus::Failure);
        }
    }

    /// Reports timed-out snapshots as failed; raft-rs would otherwise wait for their acknowledgement forever.
    pub(super) fn retry_snapshots(&mut self) {
        let mut transfers = std::mem::take(&mut self.transfers);
        let (is_leader, progress) = (self.require_leader().is_ok(), self.raw_node.raft.prs());
        transfers.retain(|peer, index| {
            is_leader && progress.get(peer).is_some_and(|it| it.matched < index)
        });
        let lost = transfers.tick(self.config.snapshot_retry_ticks.into(), |peer| {
            self.has_contact_within_lease(peer)
        });
        self.transfers = transfers;
        for peer in lost {
            self.raw_node.report_snapshot(peer, SnapshotStatus::Failure);
        }
    }

    pub(super) fn answer_reads(&mut self, states: Vec<ReadState>, out: &mut Vec<Effect>) {
        for state in states {
            let token = state.request_ctx.as_slice().try_into().map(u64::from_be_bytes);
            if let Ok(token) = token
                && self.pending_reads.remove(&token)
            {
                out.push(Effect::ReadReady { token, index: LogIndex(state.index) });
            }
        }
        if self.raw_node.raft.state != StateRole::Leader {
            let lost = std::mem::take(&mut self.pending_reads);
            out.extend(lost.into_iter().map(|token| Effect::ReadLost { token }));
        }
    }
}
