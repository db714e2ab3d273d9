//! What can fail, and whether the store is to blame.

/// Why a store was not opened, read or written.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The operating system refused or failed. Nothing is known about the data; try again or let
    /// the daemon die. Never a reason to set a store aside.
    #[error("disk I/O failed: {0}")]
    Disk(#[from] std::io::Error),
    /// Another process has it open.
    #[error("the Raft log is in use by another process")]
    InUse,
    /// What is there cannot be what was written.
    #[error("store is damaged: {0}")]
    Damaged(String),
    /// Another version of Rota wrote it, and this one cannot read it. It was left as it is.
    #[error(
        "the Raft log was written by another version of Rota ({0}) and is left unchanged; \
         install that version or a later one"
    )]
    OtherFormat(String),
    /// It is whole, and sealed with another key than the one at hand. It was left as it is.
    #[error(
        "the Raft log is encrypted with a key that this host does not have, and is left \
         unchanged. Restore the file store.key in the directory of rotad.toml. Alternatively, if \
         the other nodes have quorum, rename the Raft log's directory; this node then copies the \
         cluster state from the others"
    )]
    OtherKey,
    /// There are [`crate::limits::DAMAGED_MAX`] damaged stores already.
    #[error(
        "cannot replace the damaged Raft log: too many damaged logs are already kept in the \
         state directory. Check the disk for faults, then delete the log.damaged-* directories"
    )]
    TooManyDamaged,
}

impl Error {
    pub(crate) fn damaged(why: impl std::fmt::Display) -> Self {
        Error::Damaged(why.to_string())
    }
}

impl From<Error> for rota_replica::StoreError {
    fn from(error: Error) -> Self {
        match error {
            Error::Damaged(why) => rota_replica::StoreError::Damaged(why),
            Error::Disk(io) => rota_replica::StoreError::Disk(io.to_string()),
            Error::InUse | Error::OtherFormat(_) | Error::OtherKey | Error::TooManyDamaged => {
                rota_replica::StoreError::Disk(error.to_string())
            }
        }
    }
}
