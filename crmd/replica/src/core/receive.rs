//! Checks incoming messages against the store IDs and the local log.

use raft::{GetEntriesContext, StateRole};
use rota_ids::NodeId;

use super::Replica;
use crate::raft_types as types;
use crate::record::{self, Envelope, MessageType};
use crate::{Error, LogStore, StoreId, check};

impl<S: LogStore> Replica<S> {
    pub(super) fn receive(&mut self, from: NodeId, bytes: &[u8]) -> Result<(), Error> {
        let from = u64::from(from.0);
        let (envelope, message) = match check::decode(from, self.me, bytes) {
            Ok(parts) => parts,
            Err(why) => {
                tracing::warn!(from, why = why.to_string(), "rejected a Raft message");
                self.refused += 1;
                return Ok(());
            }
        };
        if envelope.to_store > self.store_id.0 && !self.rolls.is_empty() {
            // An old disk was restored, and no peer will accept its store again.
            return Err(Error::Inconsistent(format!(
                "this node's disk may have been restored from a backup or snapshot: node {from} reports that this \
                 node previously had a newer Raft log"
            )));
        }
        if !self.is_for_us(from, &envelope, &message) {
            self.refused += 1;
            return Ok(());
        }
        if self.quarantine_drops(&message, MessageType::TimeoutNow) {
            return Ok(());
        }
        self.check_against_log(&message)?;
        self.check_what_is_before(&message, envelope.before)?;
        if message.term >= self.raw.raft.term && counts_as_contact(&message) {
            self.heard.insert(from, self.ticks);
        }
        if message.msg_type() == MessageType::HeartbeatResponse {
            self.note_received(&message);
        }
        if let Some(message) = types::message_to_raft(message) {
            // The only errors here are responses from peers that Raft no longer tracks.
            let _ = self.raw.step(message);
        }
        Ok(())
    }

    /// Whether the message is between the current stores of both nodes, and is acceptable.
    fn is_for_us(&mut self, from: u64, envelope: &Envelope, message: &record::Message) -> bool {
        let empty = self.rolls.is_empty();
        if envelope.to_store != self.store_id.0 && (empty || envelope.to_store != 0) {
            return false;
        }
        let theirs = StoreId(envelope.from_store);
        let seen = self.seen_stores.entry(from).or_insert(theirs);
        if theirs < *seen || theirs.0 == 0 {
            return false;
        }
        *seen = theirs;
        let leading = self.raw.raft.state == StateRole::Leader;
        if leading && self.roll().store_of(from).is_some_and(|known| known != theirs) {
            // Replication progress is valid only for the store that reported it.
            return false;
        }
        let kind = message.msg_type;
        let is = |one: MessageType| kind == i32::from(one);
        let asks_vote = is(MessageType::RequestVote) || is(MessageType::RequestPreVote);
        if empty && (asks_vote || is(MessageType::TimeoutNow)) {
            // This node's votes from before it lost its disk are unknown.
            return false;
        }
        let is_vote =
            is(MessageType::RequestVoteResponse) || is(MessageType::RequestPreVoteResponse);
        if is_vote && !message.reject && !self.counts_vote_of(from) {
            return false;
        }
        if leading
            && is(MessageType::AppendResponse)
            && message.index > self.raw.raft.raft_log.last_index()
        {
            return false;
        }
        if is(MessageType::Snapshot) && !self.is_our_snapshot(message) {
            return false;
        }
        let leads =
            is(MessageType::Append) || is(MessageType::Heartbeat) || is(MessageType::Snapshot);
        !(leads && self.elector.is_ghost(from, message.term))
    }

    /// Whether a snapshot includes this store. An older one would give this node the vote of its lost store.
    fn is_our_snapshot(&self, message: &record::Message) -> bool {
        let data = message.snapshot.as_ref().map(|snapshot| snapshot.data.as_slice());
        let body = data.and_then(|data| check::body(data).ok()).unwrap_or_default();
        let me = body.people.iter().find(|person| person.node == self.me);
        me.is_some_and(|person| person.store == self.store_id.0)
    }

    /// Detects that either log has lost entries, which would make raft-rs panic.
    fn check_against_log(&mut self, message: &record::Message) -> Result<(), Error> {
        let log = &self.raw.raft.raft_log;
        let current = message.term >= self.raw.raft.term;
        if current && message.msg_type == i32::from(MessageType::Heartbeat) {
            return match message.commit <= log.last_index() {
                true => Ok(()),
                false => Err(Error::Inconsistent(format!(
                    "this node has lost Raft log entries: the leader expects entry {}, but this \
                     node's Raft log ends at entry {}",
                    message.commit,
                    log.last_index()
                ))),
            };
        }
        for entry in &message.entries {
            let held = entry.index <= log.committed && entry.index >= log.first_index();
            // An unreadable entry is no conflict; the store reports that failure itself.
            let is_ours = || {
                let ours = self.print_of(entry.index);
                log.term(entry.index).map_or(true, |term| term == entry.term)
                    && ours.is_none_or(|ours| ours == crc32fast::hash(&entry.data))
            };
            if current && held && !is_ours() {
                return Err(Error::Diverged(entry.index));
            }
        }
        Ok(())
    }

    /// Checks that the entry before an append equals the leader's; see [`Envelope::before`].
    fn check_what_is_before(
        &self,
        message: &record::Message,
        before: Option<u32>,
    ) -> Result<(), Error> {
        let log = &self.raw.raft.raft_log;
        let is_settled = message.term >= self.raw.raft.term
            && message.index <= log.committed
            && log.term(message.index).is_ok_and(|term| term == message.log_term);
        let ours = if is_settled { self.print_of(message.index) } else { None };
        match (ours, before) {
            (Some(ours), Some(theirs)) if ours != theirs => Err(Error::Diverged(message.index)),
            _ => Ok(()),
        }
    }

    /// Checksum of an entry, if the log still holds it.
    pub(super) fn print_of(&self, index: u64) -> Option<u32> {
        let log = &self.raw.raft.raft_log;
        if index < log.first_index() || index > log.last_index() {
            return None;
        }
        let context = GetEntriesContext::empty(false);
        let entry = log.slice(index, index + 1, None, context).ok()?.pop()?;
        Some(crc32fast::hash(&entry.data))
    }
}

/// Only traffic between a leader and its followers counts: a candidate's message does not show that it receives ours.
fn counts_as_contact(message: &record::Message) -> bool {
    use MessageType::{Append, AppendResponse, Heartbeat, HeartbeatResponse};
    let kinds = [Append, AppendResponse, Heartbeat, HeartbeatResponse, MessageType::Snapshot];
    kinds.iter().any(|kind| message.msg_type == i32::from(*kind))
}
