//! Validates messages from peers. They are authenticated, but raft-rs panics on input that it considers impossible, so
//! such input is rejected here.

use prost::Message as _;

use crate::limits;
use crate::record::{
    ChangeContext, ChangeType, ConfChange, ConfState, Entry, EntryType, Envelope, Message,
    MessageType, SnapshotBody,
};

/// Why a Raft message, entry or snapshot is invalid.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ValidationError {
    #[error("a Raft message from a peer was dropped: it exceeds the size limit")]
    MessageTooLarge,
    #[error("a Raft message has a malformed envelope")]
    MalformedEnvelope,
    #[error("a Raft envelope contains no message")]
    EmptyEnvelope,
    #[error("a Raft message from a peer is invalid: it has the wrong sender or receiver id")]
    WrongAddress,
    #[error("a Raft message has an unknown type")]
    UnknownMessageType,
    #[error("a Raft message from a peer is invalid: its type is never sent between nodes")]
    LocalMessageType,
    #[error("a Raft message from a peer was dropped: it uses a feature that Rota does not support")]
    UnsupportedFeature,
    #[error("a Raft message from a peer is malformed: its type must not carry log entries")]
    UnexpectedEntries,
    #[error(
        "a Raft message from a peer is malformed: it does not say where its entries belong in the log"
    )]
    MissingLogPosition,
    #[error(
        "a Raft message from a peer was dropped as malformed: its log entries are out of order"
    )]
    EntriesOutOfOrder,
    #[error("a Raft message from a peer is malformed: its election term numbers are inconsistent")]
    InconsistentTerms,
    #[error("a Raft log entry from a peer was rejected: it has an unknown type")]
    UnknownEntryType,
    #[error("could not decode a Raft membership change")]
    MalformedChange,
    #[error("could not decode the context of a Raft membership change")]
    MalformedChangeContext,
    #[error("a membership change from a peer was rejected: it is unsupported or too large")]
    UnsupportedChange,
    #[error("a Raft log entry from a peer was rejected: it contains an invalid membership change")]
    InvalidChange,
    #[error("a Raft snapshot message contains no snapshot")]
    MissingSnapshot,
    #[error("the Raft snapshot has no metadata")]
    MissingSnapshotMetadata,
    #[error("the Raft snapshot has no membership")]
    MissingSnapshotMembership,
    #[error("the Raft snapshot (a copy of the cluster state) cannot be used: it is empty")]
    EmptySnapshot,
    #[error("the Raft snapshot has a malformed body")]
    MalformedSnapshot,
    #[error("the Raft snapshot (a copy of the cluster state) is corrupt: it has a wrong checksum")]
    SnapshotChecksum,
    #[error("the Raft member list is invalid: it contains an invalid or duplicate node id")]
    InvalidMemberId,
    #[error(
        "the Raft member list is invalid: it has no voting node, or lists a node as both voting and non-voting"
    )]
    InvalidVoters,
    #[error(
        "the Raft member list is invalid: it contains an inconsistent, unfinished membership change"
    )]
    InvalidJointConfiguration,
}

/// Decodes an envelope, and runs the checks that need no local state.
pub(crate) fn decode_envelope(
    from: u64,
    me: u64,
    bytes: &[u8],
) -> Result<(Envelope, Message), ValidationError> {
    if bytes.len() > limits::MESSAGE_BYTES_MAX {
        return Err(ValidationError::MessageTooLarge);
    }
    let mut envelope = Envelope::decode(bytes).map_err(|_| ValidationError::MalformedEnvelope)?;
    let message = envelope.message.take().ok_or(ValidationError::EmptyEnvelope)?;
    if message.from != from || message.to != me || from == me {
        return Err(ValidationError::WrongAddress);
    }
    check_message(&message)?;
    Ok((envelope, message))
}

fn check_message(message: &Message) -> Result<(), ValidationError> {
    let kind =
        MessageType::try_from(message.msg_type).map_err(|_| ValidationError::UnknownMessageType)?;
    // raft-rs treats a message with term 0 as a local one.
    if kind == MessageType::Hup || message.term == 0 {
        return Err(ValidationError::LocalMessageType);
    }
    if message.request_snapshot != 0 || message.priority != 0 {
        return Err(ValidationError::UnsupportedFeature);
    }
    match kind {
        MessageType::Append => check_entries(message),
        MessageType::Snapshot => check_snapshot(message),
        MessageType::Hup
        | MessageType::AppendResponse
        | MessageType::RequestVote
        | MessageType::RequestVoteResponse
        | MessageType::Heartbeat
        | MessageType::HeartbeatResponse
        | MessageType::TimeoutNow
        | MessageType::RequestPreVote
        | MessageType::RequestPreVoteResponse => match message.entries.is_empty() {
            true => Ok(()),
            false => Err(ValidationError::UnexpectedEntries),
        },
    }
}

fn check_entries(message: &Message) -> Result<(), ValidationError> {
    let (mut index, mut term) = (message.index, message.log_term);
    // Only index 0 has term 0. raft-rs reports term 0 for missing entries, and would see a false match.
    if (index == 0) != (term == 0) {
        return Err(ValidationError::MissingLogPosition);
    }
    for entry in &message.entries {
        if Some(entry.index) != index.checked_add(1) || entry.term < term {
            return Err(ValidationError::EntriesOutOfOrder);
        }
        (index, term) = (entry.index, entry.term);
        check_entry(entry)?;
    }
    match term <= message.term {
        true => Ok(()),
        false => Err(ValidationError::InconsistentTerms),
    }
}

fn check_entry(entry: &Entry) -> Result<(), ValidationError> {
    match EntryType::try_from(entry.entry_type) {
        Ok(EntryType::Normal) => Ok(()),
        Ok(EntryType::ConfChangeV2) => decode_conf_change(&entry.data).map(|_| ()),
        Ok(EntryType::ConfChange) | Err(_) => Err(ValidationError::UnknownEntryType),
    }
}

/// Decodes and checks a change of membership.
pub(crate) fn decode_conf_change(
    data: &[u8],
) -> Result<(ConfChange, ChangeContext), ValidationError> {
    let change = ConfChange::decode(data).map_err(|_| ValidationError::MalformedChange)?;
    let context = ChangeContext::decode(change.context.as_slice())
        .map_err(|_| ValidationError::MalformedChangeContext)?;
    if change.transition != 0 || change.changes.len() > limits::MEMBERS_MAX {
        return Err(ValidationError::UnsupportedChange);
    }
    for single in &change.changes {
        if ChangeType::try_from(single.change_type).is_err() || !is_valid_node_id(single.node) {
            return Err(ValidationError::InvalidChange);
        }
    }
    Ok((change, context))
}

fn check_snapshot(message: &Message) -> Result<(), ValidationError> {
    let snapshot = message.snapshot.as_ref().ok_or(ValidationError::MissingSnapshot)?;
    let meta = snapshot.metadata.as_ref().ok_or(ValidationError::MissingSnapshotMetadata)?;
    let conf = meta.conf_state.as_ref().ok_or(ValidationError::MissingSnapshotMembership)?;
    if meta.index == 0 || meta.term == 0 || meta.term > message.term {
        return Err(ValidationError::EmptySnapshot);
    }
    check_conf(conf)?;
    decode_snapshot_body(&snapshot.data).map(|_| ())
}

/// Decodes and checks the data of a snapshot.
pub(crate) fn decode_snapshot_body(data: &[u8]) -> Result<SnapshotBody, ValidationError> {
    let body = SnapshotBody::decode(data).map_err(|_| ValidationError::MalformedSnapshot)?;
    match crc32fast::hash(&body.payload) == body.crc {
        true => Ok(body),
        false => Err(ValidationError::SnapshotChecksum),
    }
}

/// Checks a Raft configuration. raft-rs panics on an invalid one.
pub(crate) fn check_conf(conf: &ConfState) -> Result<(), ValidationError> {
    let all = [&conf.voters, &conf.learners, &conf.voters_outgoing, &conf.learners_next];
    for set in all {
        let mut sorted = set.clone();
        sorted.sort_unstable();
        sorted.dedup();
        if sorted.len() != set.len() || !set.iter().all(|id| is_valid_node_id(*id)) {
            return Err(ValidationError::InvalidMemberId);
        }
    }
    let joint = !conf.voters_outgoing.is_empty();
    let voters = |id: &u64| conf.voters.contains(id) || conf.voters_outgoing.contains(id);
    if conf.voters.is_empty() || conf.learners.iter().any(voters) {
        return Err(ValidationError::InvalidVoters);
    }
    let next = |id: &u64| conf.voters_outgoing.contains(id) && !conf.voters.contains(id);
    if !conf.learners_next.iter().all(next) || (conf.auto_leave && !joint) {
        return Err(ValidationError::InvalidJointConfiguration);
    }
    Ok(())
}

fn is_valid_node_id(id: u64) -> bool {
    id != 0 && u32::try_from(id).is_ok()
}
