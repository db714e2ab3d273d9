//! Lets one of two voters continue when the other is certainly down or has lost its log.
//!
//! With two voters, every committed entry is on both disks, so the survivor has it. With three, the others may have
//! committed entries without it, so none of this applies.

use prost::Message as _;
use raft::GetEntriesContext;
use rota_types::NodeId;

use super::Replica;
use crate::record::{
    ChangeContext, ChangeSingle, ChangeType, ConfChange, Entry, EntryType, MemberRecord, Message,
    MessageType,
};
use crate::{
    ConfChangeError, Error, LogStore, Role, StoreId, limits, raft_types as types, validate,
};

/// The terms of one recovery generation. A sole voter uses up one term at each start of its daemon.
const GENERATION_TERMS: u64 = 100_000;

impl<S: LogStore> Replica<S> {
    /// Begins a recovery generation. Call it on a new sole voter that cannot rule out that its peer has continued
    /// alone. Raft then prefers this log to the peer's, and the peer detects that its own has forked.
    pub fn begin_generation(&mut self) {
        self.enter_generation(self.generation() + 1);
    }

    /// The recovery generation of the current term.
    #[must_use]
    pub fn generation(&self) -> u64 {
        self.raw_node.raft.term / GENERATION_TERMS
    }

    /// Like [`Self::begin_generation`], with a chosen later generation.
    pub fn enter_generation(&mut self, generation: u64) {
        debug_assert!(generation > self.generation());
        self.raw_node.raft.become_follower(generation * GENERATION_TERMS, raft::INVALID_ID);
    }

    /// Sets whether a sole voter drops the messages of a later generation, in place of giving up its log.
    pub const fn ignore_later_generations(&mut self, is_ignoring: bool) {
        self.ignores_later_generations = is_ignoring;
    }

    /// Whether a message with this term may be stepped. It must wait while the committed voters are not applied yet.
    ///
    /// # Errors
    /// [`Error::Diverged`] if it shows that a peer has continued without this sole voter's entries.
    pub(super) fn check_generation(&self, term: u64) -> Result<bool, Error> {
        let raft = &self.raw_node.raft;
        match term / GENERATION_TERMS > raft.term / GENERATION_TERMS {
            true if self.applied_index < raft.raft_log.committed => Ok(false),
            true if self.is_only_voter() && self.ignores_later_generations => Ok(false),
            true if self.is_only_voter() || self.may_have_committed_alone() => {
                Err(Error::Diverged(raft.raft_log.committed))
            }
            true | false => Ok(true),
        }
    }

    /// Whether the log ends with this replica as the only voter. A crash loses the commit index of its first entries.
    fn may_have_committed_alone(&self) -> bool {
        let changes = self.unapplied_conf_changes().unwrap_or_default();
        changes.last().is_some_and(|(_, it)| {
            it.node != self.me && !adds_voter(it) && self.is_only_other_voter(it.node)
        })
    }

    /// Makes this replica the sole voter, because its only peer has returned with this empty store and needs a leader
    /// to catch up from. Returns whether it did.
    ///
    /// # Errors
    /// [`ConfChangeError::StaleStore`] when the peer is known to have had a store with this ID or a higher one.
    pub fn remove_wiped_peer(
        &mut self,
        peer: NodeId,
        store: StoreId,
    ) -> Result<bool, ConfChangeError> {
        let id = u64::from(peer.0);
        if !self.is_only_other_voter(id) {
            return Ok(false);
        }
        if !self.is_new_store(peer, store) {
            return Err(ConfChangeError::StaleStore);
        }
        // Remove the peer entirely, because its replication progress belongs to its lost store.
        Ok(self.force_exclude_voter(ChangeType::Remove, id))
    }

    /// Whether `store` is later than the store with which a member belongs to the Raft configuration.
    #[must_use]
    pub fn is_new_store(&self, member: NodeId, store: StoreId) -> bool {
        let id = u64::from(member.0);
        self.current_config().store_id(id).is_some_and(|known| store > known)
            && self.peer_store_ids.get(&id).is_none_or(|seen| store >= *seen)
    }

    /// Makes this replica the sole voter until its only peer has caught up. Returns whether it did.
    ///
    /// Two voters must never exclude each other. The caller needs confirmation that the peer is down, and must have
    /// been in contact with it since its own boot: otherwise the peer may already be a sole voter.
    pub fn become_sole_voter(&mut self, peer: NodeId) -> bool {
        let id = u64::from(peer.0);
        self.is_only_other_voter(id) && self.force_exclude_voter(ChangeType::AddLearner, id)
    }

    /// Whether Raft messages from this peer have arrived recently. For a flapping peer, they arrive before the failure
    /// detector accepts its heartbeats again.
    #[must_use]
    pub fn has_recent_contact(&self, peer: NodeId) -> bool {
        let since = self.last_contact_tick.get(&u64::from(peer.0)).map(|tick| self.ticks - tick);
        since.is_some_and(|since| since <= limits::RECENT_CONTACT_TICKS)
    }

    /// Whether the preconditions of [`Self::become_sole_voter`] hold.
    #[must_use]
    pub fn may_become_sole_voter(&self, peer: NodeId) -> bool {
        self.is_only_other_voter(u64::from(peer.0))
    }

    fn is_only_other_voter(&self, peer: u64) -> bool {
        let conf = &self.current_config().conf;
        conf.voters.len() == 2
            && conf.voters.contains(&self.me)
            && conf.voters.contains(&peer)
            && conf.voters_outgoing.is_empty()
            && self.pending_ready.is_none()
            && self.is_voter_set_certain()
    }

    fn force_exclude_voter(&mut self, change_type: ChangeType, node: u64) -> bool {
        if !self.truncate_voter_additions(node) {
            return false;
        }
        // The excluded node regains its vote only on request, not because it was caught up earlier.
        let known = self.current_config().records.get(&node).copied();
        let members =
            known.map(|known| MemberRecord { votes: false, ..known }).into_iter().collect();
        let context = ChangeContext { members };
        let changes = vec![ChangeSingle { change_type: change_type.into(), node }];
        let change =
            ConfChange { changes, context: context.encode_to_vec(), ..ConfChange::default() };
        // Apply the change directly, because no entry can be committed without the peer.
        let Ok(conf) = self.raw_node.apply_conf_change(&types::change_to_raft(&change)) else {
            return false;
        };
        self.unlogged_change = Some(change);
        let mut membership = self.current_config().clone();
        membership.conf = types::conf_from_raft(&conf);
        membership.apply_context(&context);
        self.set_config(self.applied_index, membership);
        true
    }

    /// Logs the peer's exclusion before any other decision of the sole voter, so that a replay yields the same voters.
    pub(super) fn log_forced_exclusion(&mut self) {
        let Some(change) = self.unlogged_change.take() else { return };
        if self.raw_node.propose_conf_change(Vec::new(), types::change_to_raft(&change)).is_err() {
            self.unlogged_change = Some(change);
        }
    }

    /// Whether the log has no unapplied, possibly committed change that would have let other nodes vote.
    fn is_voter_set_certain(&self) -> bool {
        // An entry that the leader has not committed is not committed anywhere.
        let is_leader = self.role() == Role::Leader;
        let is_harmless = |(index, single): &(u64, ChangeSingle)| {
            is_leader && *index > self.raw_node.raft.raft_log.committed
                || single.node != self.me && !adds_voter(single)
        };
        self.unapplied_conf_changes().is_some_and(|changes| changes.iter().all(is_harmless))
    }

    /// Truncates the log before an uncommitted entry that adds a third voter, and returns whether that succeeded. A
    /// sole voter would commit it, and the third node could then form a majority with the excluded one.
    ///
    /// Only entries of a later term replace others (Raft §5.3), so this injects an empty entry of the next term. That
    /// term has no leader, because none can be elected without this replica's vote.
    fn truncate_voter_additions(&mut self, peer: u64) -> bool {
        let changes = self.unapplied_conf_changes().unwrap_or_default();
        let Some(&(index, _)) = changes.iter().find(|(_, single)| adds_voter(single)) else {
            return true;
        };
        let Ok(log_term) = self.raw_node.raft.raft_log.term(index - 1) else { return false };
        let term = self.raw_node.raft.term + 1;
        let append = Message {
            msg_type: MessageType::Append.into(),
            from: peer,
            to: self.me,
            term,
            index: index - 1,
            log_term,
            entries: vec![Entry { index, term, ..Entry::default() }],
            ..Message::default()
        };
        let is_accepted =
            types::message_to_raft(append).is_some_and(|single| self.raw_node.step(single).is_ok());
        self.raw_node.raft.become_follower(term, raft::INVALID_ID);
        is_accepted
    }

    /// Whether to count a vote from `peer`. If an unapplied change reduces three voters to two, it may be committed
    /// and one of the two may have continued alone, so the departing voter makes no majority.
    pub(super) fn should_count_vote(&self, peer: u64) -> bool {
        let conf = &self.current_config().conf;
        let has_departure = |changes: Vec<(u64, ChangeSingle)>| {
            // An entry that moves the vote to another node leaves three voters.
            let moves_vote = |at| changes.iter().any(|(index, it)| *index == at && adds_voter(it));
            changes.iter().any(|(at, it)| [self.me, peer].contains(&it.node) && !moves_vote(*at))
        };
        conf.voters.len() != 3 || self.unapplied_conf_changes().is_some_and(|it| !has_departure(it))
    }

    /// The entries that are not applied yet; none if they cannot be read.
    pub(super) fn unapplied_entries(&self) -> Option<Vec<Entry>> {
        let log = &self.raw_node.raft.raft_log;
        let (next, end) = (self.applied_index + 1, log.last_index() + 1);
        if next >= end {
            return Some(Vec::new());
        }
        let entries = log.slice(next, end, None, GetEntriesContext::empty(false)).ok()?;
        Some(entries.into_iter().map(types::entry_from_raft).collect())
    }

    /// The unapplied configuration changes and their indexes; none if they cannot be read.
    fn unapplied_conf_changes(&self) -> Option<Vec<(u64, ChangeSingle)>> {
        let mut changes = Vec::new();
        for entry in self.unapplied_entries()? {
            if entry.entry_type == i32::from(EntryType::ConfChangeV2) {
                let (change, _) = validate::decode_conf_change(&entry.data).ok()?;
                changes.extend(change.changes.into_iter().map(|single| (entry.index, single)));
            }
        }
        Some(changes)
    }
}

fn adds_voter(change: &ChangeSingle) -> bool {
    change.change_type == i32::from(ChangeType::AddVoter)
}
