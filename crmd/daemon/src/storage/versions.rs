//! Keeps a node out of the cluster while its release is too old for the stored data. If it joined
//! and exited repeatedly, it would be fenced each time.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result};
use rota_engine::entry::Proposal;
use rota_engine::state::ClusterState;
use rota_raft::LogStore;
use rota_raft::record::EntryType;
use rota_settings::formats::{CONFIG, Formats, RUN, STATE};
use rota_settings::{ConfigDir, Settings};
use rota_store::{LoadedLog, OpenOutcome};

use crate::exit_codes::NEEDS_OPERATOR;
use rota_host::files;

fn versioned_directories<'a>(
    directory: &'a ConfigDir,
    settings: &'a Settings,
) -> [(Formats, &'a Path); 3] {
    [(CONFIG, directory.path()), (STATE, &settings.state_dir), (RUN, &settings.run_dir)]
}

/// Checks the format versions of this host's files.
///
/// # Errors
/// If a newer release has changed one of the on-disk formats.
pub fn check_formats(directory: &ConfigDir, settings: &Settings) -> Result<()> {
    Ok(versioned_directories(directory, settings)
        .iter()
        .try_for_each(|(formats, path)| formats.check(path))?)
}

/// Records the format versions of this host's files.
pub fn record_formats(directory: &ConfigDir, settings: &Settings) {
    for (formats, path) in versioned_directories(directory, settings) {
        if let Err(error) = formats.record(path) {
            tracing::warn!(%error, "could not write the version numbers of Rota's on-disk formats to {}", path.display());
        }
    }
}

/// Makes the next daemon verify the Raft log before it sends heartbeats.
pub fn mark_unreadable(state_dir: &Path) -> Result<()> {
    files::replace(&unreadable_marker(state_dir), b"the last daemon could not read what is here\n")
}

/// Whether the previous daemon found data that was too new, or encrypted with another key.
pub fn is_marked_unreadable(state_dir: &Path) -> bool {
    unreadable_marker(state_dir).exists()
}

/// Whether the error means that the data was written by a newer release.
pub fn is_too_new(error: &anyhow::Error) -> bool {
    use rota_engine::Error::{Entry, Level};
    let entry = error.downcast_ref().is_some_and(|e| matches!(e, Entry(_) | Level { .. }));
    let store =
        error.downcast_ref().is_some_and(|e| matches!(e, rota_store::Error::OtherFormat(_)));
    entry || store
}

/// Logs that the stored data is from a newer release, marks the store as unreadable, and returns the exit code.
pub fn report_too_new(state_dir: &Path, error: &anyhow::Error) -> Result<ExitCode> {
    mark_unreadable(state_dir)?;
    tracing::error!(
        "{error:#}. Rota on this host is older than the cluster's: install the version of the \
         other nodes, then run 'rota cluster start'"
    );
    Ok(ExitCode::from(NEEDS_OPERATOR))
}

/// Decodes all committed Raft data and, on success, removes the file that marks the store as unreadable.
pub fn verify_readable(state_dir: &Path, opened: &OpenOutcome<LoadedLog>) -> Result<()> {
    if let OpenOutcome::Ready(store) = opened {
        decode_committed(store.content())?;
    }
    let marker = unreadable_marker(state_dir);
    std::fs::remove_file(&marker).with_context(|| format!("could not remove {}", marker.display()))
}

/// Records the cluster's feature level.
pub fn record_level(state_dir: &Path, level: u32) {
    if let Err(error) = files::replace(&state_dir.join(LEVEL_FILE), level.to_string().as_bytes()) {
        tracing::error!(
            "could not save the cluster's feature level on disk, so 'rotad check' cannot warn if a release that \
             is too old is installed: {error:#}"
        );
    }
}

/// Fails if the cluster's feature level is above `supported`: this release would apply the log
/// differently.
pub fn check_level(state_dir: &Path, supported: u32) -> Result<()> {
    let stored = std::fs::read_to_string(state_dir.join(LEVEL_FILE)).unwrap_or_default();
    match stored.trim().parse() {
        Ok(feature_level) if feature_level > supported => {
            Err(rota_engine::Error::Level { feature_level, own: supported }.into())
        }
        _ => Ok(()),
    }
}

fn decode_committed(store: &impl LogStore) -> Result<()> {
    let bounds = store.bounds();
    if store.snapshot_meta().index > 0 {
        let salvaged = rota_raft::salvage(store)?;
        if !salvaged.snapshot.is_empty() {
            ClusterState::decode(&salvaged.snapshot).map_err(rota_engine::Error::from)?;
        }
    }
    for index in bounds.first..=bounds.last.min(store.hard_state().commit) {
        for entry in store.entries(index, index + 1, u64::MAX)? {
            let is_normal = entry.entry_type == i32::from(EntryType::Normal);
            let is_proposal = is_normal && !entry.data.is_empty();
            if is_proposal {
                Proposal::decode(&entry.data).map_err(rota_engine::Error::from)?;
            }
        }
    }
    Ok(())
}

const LEVEL_FILE: &str = "level";

fn unreadable_marker(state_dir: &Path) -> PathBuf {
    state_dir.join("too-new")
}

#[cfg(test)]
mod tests {
    use rota_raft::record::{Entry, HardState};
    use rota_raft::{MemStore, Replica, StoreId};

    use super::*;

    fn log_with(data: &[u8], commit: u64) -> MemStore {
        let mut store = MemStore::new(StoreId(1));
        let entry = Entry { term: 1, index: 1, data: data.to_vec(), ..Entry::default() };
        store.append(&[entry], Some(HardState { term: 1, vote: 0, commit })).unwrap();
        store
    }

    #[test]
    fn a_committed_entry_of_a_newer_release_is_detected() {
        let newer = b"\x81\xa5entry\xa7Unheard";
        let error = decode_committed(&log_with(newer, 1)).unwrap_err();
        assert!(is_too_new(&error), "{error:#}");
        assert!(decode_committed(&log_with(newer, 0)).is_ok(), "it may never be committed");
        assert!(decode_committed(&log_with(b"", 1)).is_ok(), "a new leader's entry");
    }

    #[test]
    fn a_release_below_the_feature_level_does_not_start() {
        let dir = tempfile::tempdir().unwrap();
        check_level(dir.path(), 9).unwrap();
        record_level(dir.path(), 10);
        check_level(dir.path(), 10).unwrap();
        let error = check_level(dir.path(), 9).unwrap_err();
        assert!(is_too_new(&error), "{error:#}");
    }

    #[test]
    fn a_store_of_this_release_is_read_with_its_snapshot() {
        let state = ClusterState::default().encode().unwrap();
        let config = rota_raft::Config::new(rota_types::NodeId(1));
        let replica = Replica::bootstrap(config, MemStore::new(StoreId(1)), state).unwrap();
        decode_committed(replica.store()).unwrap();
    }
}
