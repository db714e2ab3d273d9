//! Opens the stores of clusters below the lowest feature level that this release runs.
//!
//! [`fold`] reads an old snapshot and the entries after it. It reproduces what users own exactly, and what runs where
//! only as an upper bound, so two folds of one log may differ. The running cluster therefore never continues from its
//! own fold: [`replica`] keeps the Raft log, which settles what was committed, and then takes the leader's state.

mod first_release;
mod fold;
mod replica;
mod services;

use crate::protocol::entry::{CodecError, Entry, Proposal};
use crate::state::ClusterState;
use fold::Fold;
pub(crate) use replica::{Import, ImportWait};
pub use replica::{ImportExit, KnownVersions};

/// The ways to upgrade a cluster that runs below the lowest supported feature level.
pub const WAYS_FORWARD: &str = "Either upgrade every node to 0.4.0 and run 'rota upgrade finalize' first, or enable \
     maintenance mode, stop every daemon, install this release, start the daemons, and end maintenance mode";

/// The state after a snapshot and the log entries that follow it, whichever release wrote them.
///
/// # Errors
/// Fails if the snapshot or an entry cannot be decoded.
pub fn replay(snapshot: &[u8], entries: &[Vec<u8>]) -> Result<ClusterState, CodecError> {
    let (mut state, mut entries) = (ClusterState::decode(snapshot)?, entries.iter());
    if state.needs_import() {
        let mut fold = Fold::new(state, snapshot)?;
        state = loop {
            let Some(entry) = entries.next() else { break fold.to_current_state() };
            match Proposal::decode(entry)? {
                Proposal { entry: Entry::Import(imported), .. } => {
                    break ClusterState::decode(&imported)?;
                }
                proposal => fold.apply(&proposal),
            }
        };
    }
    for entry in entries {
        state.apply(&Proposal::decode(entry)?);
    }
    Ok(state)
}

/// Whether a store needs an import that has not begun to change it.
///
/// # Errors
/// Fails if the snapshot cannot be decoded.
pub fn is_original(snapshot: &[u8], entries: &[Vec<u8>]) -> Result<bool, CodecError> {
    let is_import =
        |it: &Vec<u8>| Proposal::decode(it).is_ok_and(|it| matches!(it.entry, Entry::Import(_)));
    Ok(ClusterState::decode(snapshot)?.needs_import() && !entries.iter().any(is_import))
}
