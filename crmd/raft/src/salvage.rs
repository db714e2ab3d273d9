//! Reads one copy of the log, for a cluster that has permanently lost its majority.

use rota_types::Term;

use crate::core::decode_snapshot;
use crate::record::EntryType;
use crate::{Effect, Error, LogIndex, LogStore};

/// The application data recovered from a Raft store: the last snapshot and the later entries.
#[derive(Debug)]
pub struct SalvagedLog {
    /// The last snapshot.
    pub snapshot: Vec<u8>,
    /// The entries after the snapshot, in order.
    pub entries: Vec<Vec<u8>>,
    /// The last index.
    pub last: LogIndex,
    /// The last term that this copy knows of.
    pub term: Term,
}

/// Reads all entries of a store without changing it. Uncommitted ones are included, because without the peers they
/// cannot be told from committed ones.
///
/// # Errors
/// [`Error::Inconsistent`] if the store has no snapshot, or a disk error.
pub fn salvage<S: LogStore>(store: &S) -> Result<SalvagedLog, Error> {
    let meta = store.snapshot_meta();
    if meta.index == 0 {
        return Err(Error::Inconsistent(
            "the Raft log on disk cannot be used: it contains no cluster state".to_owned(),
        ));
    }
    let (_, effect) = decode_snapshot(store.snapshot()?)?;
    let Effect::Restore { snapshot, .. } = effect else {
        return Err(Error::Inconsistent(
            "the Raft snapshot cannot be used: it contains no cluster state".to_owned(),
        ));
    };
    let mut entries = Vec::new();
    let (mut next, last) = ((meta.index + 1).max(store.bounds().first), store.bounds().last);
    while next <= last {
        let batch = store.entries(next, last + 1, u64::MAX)?;
        next += batch.len() as u64;
        let is_data = |entry: &crate::record::Entry| {
            entry.entry_type != i32::from(EntryType::ConfChangeV2) && !entry.data.is_empty()
        };
        entries.extend(batch.into_iter().filter(is_data).map(|entry| entry.data));
    }
    let term = Term(store.hard_state().term);
    Ok(SalvagedLog { snapshot, entries, last: LogIndex(last.max(meta.index)), term })
}
