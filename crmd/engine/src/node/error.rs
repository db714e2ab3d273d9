//! Fatal errors of the node state machine.

use rota_raft as replica;

/// A fatal error: the daemon has to restart.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An operation on the Raft log failed.
    #[error("an operation on the Raft log failed")]
    Replica(#[from] replica::Error),
    /// The log holds something that this version cannot read.
    #[error(
        "the Raft log has an entry that this release cannot read; the other nodes may run a newer one"
    )]
    Entry(#[from] crate::protocol::entry::CodecError),
    /// This release does not support the cluster's feature level, so its state would diverge.
    #[error(
        "the cluster is at feature level {feature_level}, but this release supports only level {own}; \
         install the Rota release that the other nodes run"
    )]
    Level {
        /// The cluster's feature level.
        feature_level: u32,
        /// The highest feature level that this release supports.
        own: u32,
    },
    /// This replica has an old store, and cannot continue with it.
    #[error(transparent)]
    Import(#[from] crate::import::ImportExit),
}
