//! The records on the wire and on disk.
//!
//! Field numbers are those of `eraftpb.proto` in raft-rs, so that its schema can read a dump. The fields are plain
//! integers; the typed equivalents are in the crate root. Fields are only ever added.

/// What an entry is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum EntryType {
    /// Application data, or the empty entry that starts a term.
    Normal = 0,
    /// A legacy (V1) membership change. Rota never writes it and rejects it from peers.
    ConfChange = 1,
    /// A [`ConfChange`].
    ConfChangeV2 = 2,
}

/// One entry of the log.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Entry {
    /// An [`EntryType`].
    #[prost(enumeration = "EntryType", tag = "1")]
    pub entry_type: i32,
    /// The term of the leader that created the entry.
    #[prost(uint64, tag = "2")]
    pub term: u64,
    /// The entry's Raft log index.
    #[prost(uint64, tag = "3")]
    pub index: u64,
    /// The proposal.
    #[prost(bytes = "vec", tag = "4")]
    pub data: Vec<u8>,
    /// Unused, kept because raft has it.
    #[prost(bytes = "vec", tag = "6")]
    pub context: Vec<u8>,
}

/// The Raft state that must be durable.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub struct HardState {
    /// The newest term seen.
    #[prost(uint64, tag = "1")]
    pub term: u64,
    /// The node that this replica voted for in `term`; 0 for none.
    #[prost(uint64, tag = "2")]
    pub vote: u64,
    /// The last index known to be committed; may lag behind.
    #[prost(uint64, tag = "3")]
    pub commit: u64,
}

/// The Raft configuration.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct ConfState {
    /// The voters; during joint consensus, those of the new configuration.
    #[prost(uint64, repeated, tag = "1")]
    pub voters: Vec<u64>,
    /// Members without a vote.
    #[prost(uint64, repeated, tag = "2")]
    pub learners: Vec<u64>,
    /// The old configuration's voters. The list is non-empty only during joint consensus.
    #[prost(uint64, repeated, tag = "3")]
    pub voters_outgoing: Vec<u64>,
    /// Outgoing voters that will be learners.
    #[prost(uint64, repeated, tag = "4")]
    pub learners_next: Vec<u64>,
    /// Leave the joint state as soon as possible.
    #[prost(bool, tag = "5")]
    pub auto_leave: bool,
}

/// The log position and Raft configuration at which a snapshot was taken.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct SnapshotMeta {
    /// The membership at `index`.
    #[prost(message, optional, tag = "1")]
    pub conf_state: Option<ConfState>,
    /// The last entry included.
    #[prost(uint64, tag = "2")]
    pub index: u64,
    /// The term of the last entry that the snapshot includes.
    #[prost(uint64, tag = "3")]
    pub term: u64,
}

/// A state that replaces all entries up to an index.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct Snapshot {
    /// An encoded [`SnapshotBody`].
    #[prost(bytes = "vec", tag = "1")]
    pub data: Vec<u8>,
    /// The log position and Raft configuration at which the snapshot was taken.
    #[prost(message, optional, tag = "2")]
    pub metadata: Option<SnapshotMeta>,
}

/// The data of a snapshot.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct SnapshotBody {
    /// All current and former members.
    #[prost(message, repeated, tag = "1")]
    pub members: Vec<MemberRecord>,
    /// The caller's state.
    #[prost(bytes = "vec", tag = "2")]
    pub payload: Vec<u8>,
    /// CRC-32 of `payload`.
    #[prost(fixed32, tag = "3")]
    pub crc: u32,
}

/// Rota's record of one member, which supplements the Raft configuration.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub struct MemberRecord {
    /// The node.
    #[prost(uint64, tag = "1")]
    pub node: u64,
    /// The ID of the newest store that the node has used as a member.
    #[prost(uint64, tag = "2")]
    pub store: u64,
    /// Whether the node becomes a voter once it has caught up.
    #[prost(bool, tag = "3")]
    pub votes: bool,
}

/// The kind of membership change for one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum ChangeType {
    /// Becomes a voter.
    AddVoter = 0,
    /// The node is removed from the Raft configuration.
    Remove = 1,
    /// Becomes a learner.
    AddLearner = 2,
}

/// One part of a [`ConfChange`].
#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub struct ChangeSingle {
    /// A [`ChangeType`].
    #[prost(enumeration = "ChangeType", tag = "1")]
    pub change_type: i32,
    /// The node.
    #[prost(uint64, tag = "2")]
    pub node: u64,
}

/// A change of membership, the data of a [`EntryType::ConfChangeV2`] entry.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct ConfChange {
    /// 0 is raft's "auto": simple when one node changes, joint when several do.
    #[prost(int32, tag = "1")]
    pub transition: i32,
    /// The per-node changes. An empty list means: leave joint consensus.
    #[prost(message, repeated, tag = "2")]
    pub changes: Vec<ChangeSingle>,
    /// An encoded [`ChangeContext`].
    #[prost(bytes = "vec", tag = "3")]
    pub context: Vec<u8>,
}

/// Rota's own data, attached to a Raft configuration change.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct ChangeContext {
    /// The member records that the configuration change adds or updates.
    #[prost(message, repeated, tag = "1")]
    pub members: Vec<MemberRecord>,
}

/// The kinds of message that travel between replicas. raft's other kinds are local, or are not
/// used: proposals and read requests go to the leader by the caller's own means.
#[derive(Clone, Copy, Debug, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum MessageType {
    /// Raft's zero value, a local kind; refused on the wire.
    Hup = 0,
    /// Entries from the leader.
    Append = 3,
    /// The answer to `Append` and `Snapshot`.
    AppendResponse = 4,
    /// A candidate asks for a vote.
    RequestVote = 5,
    /// The response to `RequestVote`.
    RequestVoteResponse = 6,
    /// A snapshot, which the leader sends instead of log entries.
    Snapshot = 7,
    /// The leader's heartbeat.
    Heartbeat = 8,
    /// The response to `Heartbeat`.
    HeartbeatResponse = 9,
    /// Leadership is handed over: campaign now.
    TimeoutNow = 14,
    /// A pre-vote request.
    RequestPreVote = 17,
    /// The response to `RequestPreVote`.
    RequestPreVoteResponse = 18,
}

/// One message between replicas, see raft's `eraftpb.proto` for the fields.
#[derive(Clone, PartialEq, prost::Message)]
#[expect(missing_docs, reason = "the fields are raft's, described in its eraftpb.proto")]
pub struct Message {
    #[prost(enumeration = "MessageType", tag = "1")]
    pub msg_type: i32,
    #[prost(uint64, tag = "2")]
    pub to: u64,
    #[prost(uint64, tag = "3")]
    pub from: u64,
    #[prost(uint64, tag = "4")]
    pub term: u64,
    #[prost(uint64, tag = "5")]
    pub log_term: u64,
    #[prost(uint64, tag = "6")]
    pub index: u64,
    #[prost(message, repeated, tag = "7")]
    pub entries: Vec<Entry>,
    #[prost(uint64, tag = "8")]
    pub commit: u64,
    #[prost(uint64, tag = "15")]
    pub commit_term: u64,
    #[prost(message, optional, tag = "9")]
    pub snapshot: Option<Snapshot>,
    #[prost(uint64, tag = "13")]
    pub request_snapshot: u64,
    #[prost(bool, tag = "10")]
    pub reject: bool,
    #[prost(uint64, tag = "11")]
    pub reject_hint: u64,
    #[prost(bytes = "vec", tag = "12")]
    pub context: Vec<u8>,
    #[prost(int64, tag = "16")]
    pub priority: i64,
}

/// A Raft message with the store IDs of its sender and receiver.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Envelope {
    /// The message.
    #[prost(message, optional, tag = "1")]
    pub message: Option<Message>,
    /// The sender's store.
    #[prost(uint64, tag = "2")]
    pub from_store: u64,
    /// The receiver's store as the sender knows it; 0 if unknown.
    #[prost(uint64, tag = "3")]
    pub to_store: u64,
    /// The checksum of the entry that precedes an append. Raft compares only its index and term, but a term can be
    /// reused after a majority was restored from a backup.
    #[prost(fixed32, optional, tag = "4")]
    pub before: Option<u32>,
}
