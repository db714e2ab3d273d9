//! Lets one of two voters continue when the other is certainly down or has lost its log.
//!
//! With two voters, every committed entry is on both disks, so the survivor has it. With three, the others may have
//! committed entries without it, so none of this applies.

use prost::Message as _;
use raft::GetEntriesContext;
use rota_ids::NodeId;

use super::Replica;
use crate::record::{
    ChangeContext, ChangeSingle, ChangeType, ConfChange, Entry, EntryType, Message, MessageType,
    Person,
};
use crate::{LogStore, Refused, Role, StoreId, check, limits, raft_types as types};

impl<S: LogStore> Replica<S> {
    /// Makes this replica the sole voter, because its only peer has returned with this empty store and needs a leader
    /// to catch up from. Returns whether it did.
    ///
    /// # Errors
    /// [`Refused::StaleStore`] when the peer is known to have had a store with this ID or a higher one.
    pub fn go_on_without(&mut self, other: NodeId, store: StoreId) -> Result<bool, Refused> {
        let id = u64::from(other.0);
        if !self.is_one_of_two_with(id) {
            return Ok(false);
        }
        let is_new = self.roll().store_of(id).is_some_and(|known| store > known)
            && self.seen_stores.get(&id).is_none_or(|seen| store >= *seen);
        if !is_new {
            return Err(Refused::StaleStore);
        }
        // Its progress was that of the lost store.
        Ok(self.leave_out(ChangeType::Remove, id))
    }

    /// Makes this replica the sole voter until its only peer has caught up. Returns whether it did.
    ///
    /// Both voters must never do this to each other. The caller needs confirmation that the peer is down, and must have
    /// been in contact with it since its own boot: otherwise the peer may already have done the same.
    pub fn vote_alone(&mut self, other: NodeId) -> bool {
        let id = u64::from(other.0);
        self.is_one_of_two_with(id) && self.leave_out(ChangeType::AddLearner, id)
    }

    /// Whether Raft messages from this peer have arrived recently. After repeated losses they arrive before its
    /// heartbeats count again.
    #[must_use]
    pub fn hears_letters_of(&self, peer: NodeId) -> bool {
        let since = self.heard.get(&u64::from(peer.0)).map(|tick| self.ticks - tick);
        since.is_some_and(|since| since <= limits::LETTERS_COME_WITHIN_TICKS)
    }

    /// Whether [`Self::vote_alone`] would do it.
    #[must_use]
    pub fn may_vote_alone(&self, other: NodeId) -> bool {
        self.is_one_of_two_with(u64::from(other.0))
    }

    fn is_one_of_two_with(&self, other: u64) -> bool {
        let conf = &self.roll().conf;
        conf.voters.len() == 2
            && conf.voters.contains(&self.me)
            && conf.voters.contains(&other)
            && conf.voters_outgoing.is_empty()
            && self.begun.is_none()
            && self.knows_who_votes()
    }

    fn leave_out(&mut self, change_type: ChangeType, node: u64) -> bool {
        if !self.take_back_votes(node) {
            return false;
        }
        // It regains its vote only on request, not because it was caught up earlier.
        let known = self.roll().people.get(&node).copied();
        let people = known.map(|known| Person { votes: false, ..known }).into_iter().collect();
        let context = ChangeContext { people };
        let changes = vec![ChangeSingle { change_type: change_type.into(), node }];
        let change =
            ConfChange { changes, context: context.encode_to_vec(), ..ConfChange::default() };
        // Apply it directly, because an entry could not be committed.
        let Ok(conf) = self.raw.apply_conf_change(&types::change_to_raft(&change)) else {
            return false;
        };
        self.unwritten = Some(change);
        let mut roll = self.roll().clone();
        roll.conf = types::conf_from_raft(&conf);
        roll.learn(&context);
        self.adopt(self.applied, roll);
        true
    }

    /// Logs the removal before any other decision of the sole voter, so that a replay arrives at the same voters.
    pub(super) fn write_who_is_left_out(&mut self) {
        let Some(change) = self.unwritten.take() else { return };
        if self.raw.propose_conf_change(Vec::new(), types::change_to_raft(&change)).is_err() {
            self.unwritten = Some(change);
        }
    }

    /// Whether the log has no unapplied, possibly committed change that would have let other nodes vote.
    fn knows_who_votes(&self) -> bool {
        // An entry that the leader has not committed is not committed anywhere.
        let leads = self.role() == Role::Leader;
        let is_harmless = |(index, one): &(u64, ChangeSingle)| {
            leads && *index > self.raw.raft.raft_log.committed
                || one.node != self.me && !gives_vote(one)
        };
        self.changes_to_come().is_some_and(|changes| changes.iter().all(is_harmless))
    }

    /// Truncates the log before an uncommitted entry that adds a third voter, and returns whether that succeeded. A
    /// sole voter would commit it, and the third node could then form a majority with the excluded one.
    ///
    /// Only entries of a later term replace others (Raft §5.3), so this injects an empty entry of the next term. That
    /// term has no leader, because none can be elected without this replica's vote.
    fn take_back_votes(&mut self, other: u64) -> bool {
        let changes = self.changes_to_come().unwrap_or_default();
        let Some(&(index, _)) = changes.iter().find(|(_, one)| gives_vote(one)) else {
            return true;
        };
        let Ok(log_term) = self.raw.raft.raft_log.term(index - 1) else { return false };
        let term = self.raw.raft.term + 1;
        let append = Message {
            msg_type: MessageType::Append.into(),
            from: other,
            to: self.me,
            term,
            index: index - 1,
            log_term,
            entries: vec![Entry { index, term, ..Entry::default() }],
            ..Message::default()
        };
        let is_taken = types::message_to_raft(append).is_some_and(|one| self.raw.step(one).is_ok());
        self.raw.raft.become_follower(term, raft::INVALID_ID);
        is_taken
    }

    /// Whether to count a vote from `other`. If an unapplied change reduces three voters to two, it may be committed
    /// and one of the two may have continued alone, so the departing voter makes no majority.
    pub(super) fn counts_vote_of(&self, other: u64) -> bool {
        let conf = &self.roll().conf;
        let leaves = |(_, one): &(u64, ChangeSingle)| {
            [self.me, other].contains(&one.node) && !gives_vote(one)
        };
        conf.voters.len() != 3
            || self.changes_to_come().is_some_and(|changes| !changes.iter().any(leaves))
    }

    /// The unapplied configuration changes and their indexes; none if they cannot be read.
    fn changes_to_come(&self) -> Option<Vec<(u64, ChangeSingle)>> {
        let log = &self.raw.raft.raft_log;
        let (next, end) = (self.applied + 1, log.last_index() + 1);
        if next >= end {
            return Some(Vec::new());
        }
        let entries = log.slice(next, end, None, GetEntriesContext::empty(false)).ok()?;
        let mut changes = Vec::new();
        for entry in entries.into_iter().map(types::entry_from_raft) {
            if entry.entry_type == i32::from(EntryType::ConfChangeV2) {
                let (change, _) = check::conf_change(&entry.data).ok()?;
                changes.extend(change.changes.into_iter().map(|one| (entry.index, one)));
            }
        }
        Some(changes)
    }
}

fn gives_vote(change: &ChangeSingle) -> bool {
    change.change_type == i32::from(ChangeType::AddVoter)
}
