//! The errors of a store.

/// Why a store was not opened, read or written.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An I/O error, which says nothing about the data. It is never a reason to set a store aside.
    #[error("disk I/O failed: {0}")]
    Disk(#[from] std::io::Error),
    /// Another process has the store open.
    #[error("the Raft log is in use by another process")]
    InUse,
    /// The content is corrupt.
    #[error("store is damaged: {0}")]
    Damaged(String),
    /// The store was written by a Rota version whose format this one cannot read. It was left unchanged.
    #[error(
        "the Raft log was written by another version of Rota ({0}) and is left unchanged; \
         install that version or a later one"
    )]
    OtherFormat(String),
    /// The store is intact, but encrypted with another key. It was left unchanged.
    #[error(
        "the Raft log is encrypted with a key that this host does not have, and is left \
         unchanged. Restore the file store.key in the directory of rotad.toml. Alternatively, if \
         the other nodes have quorum, rename the Raft log's directory; this node then copies the \
         cluster state from the others"
    )]
    OtherKey,
    /// There are [`crate::limits::DAMAGED_STORES_MAX`] damaged stores already.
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

impl From<Error> for rota_raft::StoreError {
    fn from(error: Error) -> Self {
        match error {
            Error::Damaged(why) => rota_raft::StoreError::Damaged(why),
            Error::Disk(io) => rota_raft::StoreError::Disk(io.to_string()),
            Error::InUse | Error::OtherFormat(_) | Error::OtherKey | Error::TooManyDamaged => {
                rota_raft::StoreError::Disk(error.to_string())
            }
        }
    }
}
