//! Checks incoming messages against the store IDs and the local log.

use raft::{GetEntriesContext, StateRole};
use rota_types::NodeId;

use super::Replica;
use crate::raft_types as types;
use crate::record::{self, Envelope, MessageType};
use crate::{Error, LogStore, StoreId, validate};

impl<S: LogStore> Replica<S> {
    pub(super) fn receive(&mut self, from: NodeId, bytes: &[u8]) -> Result<(), Error> {
        let from = u64::from(from.0);
        let (envelope, message) = match validate::decode_envelope(from, self.me, bytes) {
            Ok(parts) => parts,
            Err(why) => {
                tracing::warn!(from, why = why.to_string(), "rejected a Raft message");
                self.refused_messages += 1;
                return Ok(());
            }
        };
        if envelope.to_store > self.store_id.0 && !self.configs_by_index.is_empty() {
            // An old disk was restored, and no peer will accept its store again.
            return Err(Error::Inconsistent(format!(
                "this node's disk may have been restored from a backup or snapshot: node {from} reports that this \
                 node previously had a newer Raft log"
            )));
        }
        if !self.accepts_message(from, &envelope, &message) {
            self.refused_messages += 1;
            return Ok(());
        }
        if self.quarantine_drops(&message, MessageType::TimeoutNow) {
            return Ok(());
        }
        if !self.check_generation(message.term)? {
            return Ok(());
        }
        self.check_against_log(&message)?;
        self.check_previous_entry(&message, envelope.before)?;
        if message.term >= self.raw_node.raft.term && counts_as_contact(&message) {
            self.last_contact_tick.insert(from, self.ticks);
        }
        if message.msg_type() == MessageType::HeartbeatResponse {
            self.record_follower_receipt(&message);
        }
        if let Some(message) = types::message_to_raft(message) {
            // The only errors here are responses from peers that Raft no longer tracks.
            let _ = self.raw_node.step(message);
        }
        Ok(())
    }

    /// Whether the message is between the current stores of both nodes, and is acceptable.
    fn accepts_message(
        &mut self,
        from: u64,
        envelope: &Envelope,
        message: &record::Message,
    ) -> bool {
        let empty = self.configs_by_index.is_empty();
        if envelope.to_store != self.store_id.0 && (empty || envelope.to_store != 0) {
            return false;
        }
        let theirs = StoreId(envelope.from_store);
        let seen = self.peer_store_ids.entry(from).or_insert(theirs);
        if theirs < *seen || theirs.0 == 0 {
            return false;
        }
        *seen = theirs;
        let leading = self.raw_node.raft.state == StateRole::Leader;
        if leading && self.current_config().store_id(from).is_some_and(|known| known != theirs) {
            // Replication progress is valid only for the store that reported it.
            return false;
        }
        let kind = message.msg_type;
        let is = |one: MessageType| kind == i32::from(one);
        let asks_vote = is(MessageType::RequestVote) || is(MessageType::RequestPreVote);
        if empty && (asks_vote || is(MessageType::TimeoutNow)) {
            // An empty store must not vote: the votes that this node cast before losing its disk are unknown.
            return false;
        }
        let is_vote =
            is(MessageType::RequestVoteResponse) || is(MessageType::RequestPreVoteResponse);
        if is_vote && !message.reject && !self.should_count_vote(from) {
            return false;
        }
        if leading
            && is(MessageType::AppendResponse)
            && message.index > self.raw_node.raft.raft_log.last_index()
        {
            return false;
        }
        if is(MessageType::Snapshot) && !self.snapshot_includes_self(message) {
            return false;
        }
        let is_from_leader =
            is(MessageType::Append) || is(MessageType::Heartbeat) || is(MessageType::Snapshot);
        !(is_from_leader && self.elector.is_from_lost_leader(from, message.term))
    }

    /// Whether a snapshot includes this store. An older one would give this node the vote of its lost store.
    fn snapshot_includes_self(&self, message: &record::Message) -> bool {
        let data = message.snapshot.as_ref().map(|snapshot| snapshot.data.as_slice());
        let body =
            data.and_then(|data| validate::decode_snapshot_body(data).ok()).unwrap_or_default();
        let me = body.members.iter().find(|member| member.node == self.me);
        me.is_some_and(|member| member.store == self.store_id.0)
    }

    /// Detects that either log has lost entries, which would make raft-rs panic.
    fn check_against_log(&mut self, message: &record::Message) -> Result<(), Error> {
        let log = &self.raw_node.raft.raft_log;
        let current = message.term >= self.raw_node.raft.term;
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
                let ours = self.entry_checksum(entry.index);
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
    fn check_previous_entry(
        &self,
        message: &record::Message,
        previous_crc: Option<u32>,
    ) -> Result<(), Error> {
        let log = &self.raw_node.raft.raft_log;
        let is_settled = message.term >= self.raw_node.raft.term
            && message.index <= log.committed
            && log.term(message.index).is_ok_and(|term| term == message.log_term);
        let ours = if is_settled { self.entry_checksum(message.index) } else { None };
        match (ours, previous_crc) {
            (Some(ours), Some(theirs)) if ours != theirs => Err(Error::Diverged(message.index)),
            _ => Ok(()),
        }
    }

    /// Checksum of an entry, if the log still holds it.
    pub(super) fn entry_checksum(&self, index: u64) -> Option<u32> {
        let log = &self.raw_node.raft.raft_log;
        if index < log.first_index() || index > log.last_index() {
            return None;
        }
        let context = GetEntriesContext::empty(false);
        let entry = log.slice(index, index + 1, None, context).ok()?.pop()?;
        Some(crc32fast::hash(&entry.data))
    }
}

/// Whether a message proves two-way contact. Only leader-follower traffic does: a candidate's message does not show
/// that the candidate receives ours.
fn counts_as_contact(message: &record::Message) -> bool {
    use MessageType::{Append, AppendResponse, Heartbeat, HeartbeatResponse};
    let kinds = [Append, AppendResponse, Heartbeat, HeartbeatResponse, MessageType::Snapshot];
    kinds.iter().any(|kind| message.msg_type == i32::from(*kind))
}
