//! The configuration, inputs and effects of a Raft replica.

use rota_types::{NodeId, Term};

use crate::{Members, limits};

/// A log index, counted from 1. Index 0 precedes all entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogIndex(pub u64);

impl std::fmt::Display for LogIndex {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// A proposal's term and index in the Raft log. The proposal is committed if and only if an entry with this index *and*
/// this term is: another term at that index means that it was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position {
    /// The term of the leader that accepted the proposal.
    pub term: Term,
    /// The entry's Raft log index.
    pub index: LogIndex,
}

/// How a replica behaves. Times are ticks of [`limits::TICK_MS`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// This node.
    pub me: NodeId,
    /// Seeds the deterministic election timer; must differ between nodes.
    pub seed: u64,
    /// See [`limits::ELECTION_TICKS`].
    pub election_ticks: u32,
    /// See [`limits::HEARTBEAT_TICKS`].
    pub heartbeat_ticks: u32,
    /// For how many ticks a peer's message counts as contact in [`crate::Replica::is_quorate`].
    pub lease_ticks: u32,
    /// See [`limits::SNAPSHOT_RETRY_TICKS`].
    pub snapshot_retry_ticks: u32,
    /// See [`limits::KEEP_ENTRIES`].
    pub keep_entries: u64,
    /// See [`limits::COMPACT_ENTRIES`].
    pub compact_entries: u64,
}

impl Config {
    /// The defaults of [`limits`] for the node `me`.
    #[must_use]
    pub fn new(me: NodeId) -> Self {
        Config {
            me,
            seed: u64::from(me.0),
            election_ticks: limits::ELECTION_TICKS,
            heartbeat_ticks: limits::HEARTBEAT_TICKS,
            lease_ticks: limits::ELECTION_TICKS,
            snapshot_retry_ticks: limits::SNAPSHOT_RETRY_TICKS,
            keep_entries: limits::KEEP_ENTRIES,
            compact_entries: limits::COMPACT_ENTRIES,
        }
    }
}

/// An input of a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// [`limits::TICK_MS`] have passed.
    Tick,
    /// Bytes of an [`Effect::Send`] of another replica have arrived. `from` is the authenticated
    /// sender, not what the bytes claim.
    Received {
        /// The sender.
        from: NodeId,
        /// The message.
        message: Vec<u8>,
    },
    /// The failure detector has declared `leader` lost. Every node that lost it gets this input. `rank` staggers the
    /// survivors' campaigns; the best candidate has rank 0.
    LeaderLost {
        /// The lost node; ignored if this replica already follows another. If no leader is known, any value signals
        /// that an election can succeed.
        leader: NodeId,
        /// This node's position among those that will campaign.
        rank: u32,
    },
    /// A message to this peer could not be delivered.
    PeerUnreachable(NodeId),
}

/// A replica's Raft role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Follows, with or without a known leader.
    Follower,
    /// In the pre-vote or the election.
    Candidate,
    /// Has won the election, but may not act as leader until it commits an entry of its own term.
    Elected,
    /// Leads and knows everything that was committed before.
    Leader,
}

/// An output of a replica. Effects must be executed in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a message. It may be lost, duplicated or reordered.
    Send {
        /// The recipient.
        to: NodeId,
        /// The encoded message, to be passed to the recipient as [`Input::Received`].
        message: Vec<u8>,
    },
    /// Replace the application state with a snapshot. This is the first effect after opening a non-empty store.
    Restore {
        /// The last entry that the state includes.
        at: Position,
        /// The serialized state that was passed to [`crate::Replica::compact`] or [`crate::Replica::bootstrap`].
        snapshot: Vec<u8>,
    },
    /// Apply this committed entry. An open replica delivers each entry once, in index order; Raft's internal entries
    /// are skipped.
    Committed {
        /// The entry's term and index.
        at: Position,
        /// What was proposed.
        data: Vec<u8>,
    },
    /// A new member needs a snapshot taken after it joined: call [`crate::Replica::compact`] with the current state.
    /// Repeated until that is done.
    SnapshotWanted,
    /// Leader, term or own role have changed.
    Role {
        /// The leader, if known.
        leader: Option<NodeId>,
        /// The current term.
        term: Term,
        /// This replica's role; [`Role::Leader`] only after all earlier commits were handed out.
        role: Role,
    },
    /// The membership that is now in force.
    Members(Members),
    /// A read barrier has completed: all entries up to `index` were delivered, and no later entry was committed before
    /// the barrier was requested.
    ReadReady {
        /// As given to [`crate::Replica::read_barrier`].
        token: u64,
        /// The commit index when the read barrier was requested.
        index: LogIndex,
    },
    /// The barrier will not be answered: this replica no longer leads. Ask the new leader.
    ReadLost {
        /// As given to [`crate::Replica::read_barrier`].
        token: u64,
    },
}
