//! Errors that end a node.

use rota_replica as replica;

/// A fatal error: the daemon has to restart.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The log failed.
    #[error("the replicated log failed")]
    Replica(#[from] replica::Error),
    /// The log holds something that this version cannot read.
    #[error("the log holds an entry that this version cannot read; is it older than its peers?")]
    Entry(#[from] crate::protocol::entry::CodecError),
    /// The cluster does what this version does not know: its state would be another one.
    #[error(
        "the cluster does what Rota knows since level {reached}, and this version has level {own}"
    )]
    Level {
        /// What all nodes have understood together.
        reached: u32,
        /// What this one understands.
        own: u32,
    },
}
