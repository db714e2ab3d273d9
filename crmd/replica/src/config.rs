//! What goes into a replica and what comes out.

use rota_ids::{NodeId, Term};

use crate::{Members, limits};

/// A log index, counted from 1. Index 0 precedes all entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogIndex(pub u64);

impl std::fmt::Display for LogIndex {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// Where a proposal was put. It is committed if and only if an entry with this index *and* this
/// term is: another term at that index means that it was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position {
    /// Term of the leader that took it.
    pub term: Term,
    /// Its log index.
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
    /// How long one contact counts for [`crate::Replica::is_quorate`].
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
    /// Leads, but has committed nothing of its term yet: it may not act.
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
        /// [`Input::Received`] there.
        message: Vec<u8>,
    },
    /// Replace the state. This is the first effect after an open, unless the store is empty.
    Restore {
        /// The last entry that the state includes.
        at: Position,
        /// What was given to [`crate::Replica::compact`] or [`crate::Replica::bootstrap`].
        snapshot: Vec<u8>,
    },
    /// Apply this entry. Each comes once per open, in order of index; indexes have gaps where the
    /// log holds raft's own entries.
    Committed {
        /// Its position.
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
    /// All entries up to `index` have been handed out and none later was committed before the
    /// barrier was asked for.
    ReadReady {
        /// As given to [`crate::Replica::read_barrier`].
        token: u64,
        /// The commit index at that time.
        index: LogIndex,
    },
    /// The barrier will not be answered: this replica no longer leads. Ask the new leader.
    ReadLost {
        /// As given to [`crate::Replica::read_barrier`].
        token: u64,
    },
}
