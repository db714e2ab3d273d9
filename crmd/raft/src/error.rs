//! The errors of a replica.

use rota_types::NodeId;

use crate::StoreError;

/// A fatal error. Drop the replica and exit; the peers recover.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The disk failed. What was being written may or may not be there.
    #[error("could not read or write the Raft log on disk")]
    Store(#[from] StoreError),
    /// The store contradicts itself. Nothing was changed; it must be set aside.
    #[error("the Raft log on disk is inconsistent: {0}")]
    Inconsistent(String),
    /// A leader sent a different entry for an index that is committed here. Nothing was changed.
    #[error(
        "this node's copy of the cluster state conflicts with the DC's: their Raft logs differ at entry {0}"
    )]
    Diverged(u64),
    /// raft-rs rejected its own state. The memory state is undefined; the disk is as last synced.
    #[error("the Raft library reported an error: {0}")]
    Raft(String),
    /// `bootstrap` was called on a store that already holds a log. Nothing was changed.
    #[error("cannot create a new Raft log: the existing log is not empty")]
    NotEmpty,
}

/// This replica is not the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this node cannot handle the request, because it is not the DC (the Raft leader)")]
pub struct NotLeader {
    /// The leader, if known.
    pub leader: Option<NodeId>,
}

/// Why a proposal was refused. It will never be in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// This replica is not the leader; send the proposal to the leader.
    #[error(transparent)]
    NotLeader(#[from] NotLeader),
    /// Too many entries are uncommitted, or a leadership transfer is in progress. Try again.
    #[error("the Raft leader is busy with pending changes or a leadership transfer; try again")]
    Busy,
    /// Larger than [`crate::limits::PROPOSAL_BYTES_MAX`], or empty.
    #[error(
        "the change cannot be written to the Raft log, because it is empty or exceeds the size limit"
    )]
    Size,
}

/// Why a configuration change was refused. Nothing was changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConfChangeError {
    /// This replica is not the leader; request the change from the leader.
    #[error(transparent)]
    NotLeader(#[from] NotLeader),
    /// The node has already used this store ID or a higher one. A node that was removed or lost its disk must return
    /// with a newer, empty store.
    #[error(
        "the node cannot rejoin with its outdated Raft log; stop the node, run 'rota cluster \
         resync' there, and start it again"
    )]
    StaleStore,
    /// The leader does not remove itself: transfer leadership first.
    #[error(
        "the node cannot be removed from the cluster while it is the DC; stop the cluster on that node first"
    )]
    LeaderItself,
    /// Without the removed node, the reachable voters would not form a majority.
    #[error("the node cannot be removed: the remaining reachable nodes would not have quorum")]
    WouldLoseQuorum,
    /// See [`crate::limits::VOTERS_MAX`] and [`crate::limits::MEMBERS_MAX`].
    #[error("the node cannot be added: the cluster would have too many members")]
    TooMany,
}
