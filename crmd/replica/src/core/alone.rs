//! Two that vote, and one is gone: dead for certain, or without its log.
//!
//! Whatever was ever committed had to be on both disks, and is on the one that is left. With three, two others
//! may have agreed on something without it: then nothing is done here.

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
    /// The other one of two that vote has come back with this new, empty store. This replica votes alone
    /// from now on, so that somebody leads who can let it learn. Whether that was done.
    ///
    /// # Errors
    /// [`Refused::StaleStore`] when a store of this number, or a larger one, is known of the other one.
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

    /// This replica votes alone until the other one of two that vote has caught up. Whether that was done.
    ///
    /// Two may not do this to each other. So the caller needs a proof that the other one has ended, and must
    /// have been together with it since its own host was started: else that one may have done the same before.
    pub fn vote_alone(&mut self, other: NodeId) -> bool {
        let id = u64::from(other.0);
        self.is_one_of_two_with(id) && self.leave_out(ChangeType::AddLearner, id)
    }

    /// Whether letters of this peer have arrived of late: heartbeats of one that was lost repeatedly count only
    /// after a while.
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
        // It is given a vote again by whoever decides that, and not for having caught up long ago.
        let known = self.roll().people.get(&node).copied();
        let people = known.map(|known| Person { votes: false, ..known }).into_iter().collect();
        let context = ChangeContext { people };
        let changes = vec![ChangeSingle { change_type: change_type.into(), node }];
        let change =
            ConfChange { changes, context: context.encode_to_vec(), ..ConfChange::default() };
        // Not by an entry: nobody could commit it.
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

    /// Writes down who was left out, before anything else that this replica decides alone: whoever reads the
    /// log again must come to the same voters.
    pub(super) fn write_who_is_left_out(&mut self) {
        let Some(change) = self.unwritten.take() else { return };
        if self.raw.propose_conf_change(Vec::new(), types::change_to_raft(&change)).is_err() {
            self.unwritten = Some(change);
        }
    }

    /// Whether the log holds no change that may have been committed and by which others could have voted since.
    fn knows_who_votes(&self) -> bool {
        // What a leader has not committed, nobody has.
        let leads = self.role() == Role::Leader;
        let is_harmless = |(index, one): &(u64, ChangeSingle)| {
            leads && *index > self.raw.raft.raft_log.committed
                || one.node != self.me && !gives_vote(one)
        };
        self.changes_to_come().is_some_and(|changes| changes.iter().all(is_harmless))
    }

    /// Ends the log before a vote that this leader was about to give to a third. Alone it would commit that; and
    /// the third, having read so far, would be two of three with the one that is left out. Whether that was done.
    ///
    /// Entries are replaced only by those of a later term (Raft §5.3), so it takes an empty one of the next term
    /// as if from a leader. That term has none, for nobody wins it without this replica's vote.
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

    /// Whether a vote of `other` for this replica is to be counted. Where three vote and the log goes on to make them
    /// two, that may be committed, and one of the two may have gone on alone: the third makes no majority any more.
    pub(super) fn counts_vote_of(&self, other: u64) -> bool {
        let conf = &self.roll().conf;
        let leaves = |(_, one): &(u64, ChangeSingle)| {
            [self.me, other].contains(&one.node) && !gives_vote(one)
        };
        conf.voters.len() != 3
            || self.changes_to_come().is_some_and(|changes| !changes.iter().any(leaves))
    }

    /// The changes of members that are in the log and not applied, with their indexes; none if they cannot be read.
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
