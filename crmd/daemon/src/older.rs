//! A host whose Rota is older than what its cluster writes cannot follow. It says so, is not started
//! again for it, and keeps away after a boot until somebody has upgraded it: come and gone again and
//! again, it would be fenced each time.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result};
use rota_node::entry::Proposal;
use rota_node::state::ClusterState;
use rota_replica::LogStore;
use rota_replica::record::EntryType;
use rota_settings::formats::{CONFIG, Formats, RUN, STATE};
use rota_settings::{Directory, Settings};
use rota_store::{Opened, Store};

use crate::life;

/// The exit code of a daemon that would fail the same way again: EX_CONFIG of sysexits.h.
pub const NEEDS_PEOPLE: u8 = 78;

fn directories<'a>(directory: &'a Directory, settings: &'a Settings) -> [(Formats, &'a Path); 3] {
    [(CONFIG, directory.path()), (STATE, &settings.state_dir), (RUN, &settings.run_dir)]
}

/// Checks the format versions of this host's files.
///
/// # Errors
/// When a later release has changed one of them.
pub fn check_formats(directory: &Directory, settings: &Settings) -> Result<()> {
    Ok(directories(directory, settings)
        .iter()
        .try_for_each(|(formats, path)| formats.check(path))?)
}

/// Records the format versions of this host's files.
pub fn record_formats(directory: &Directory, settings: &Settings) {
    for (formats, path) in directories(directory, settings) {
        if let Err(error) = formats.record(path) {
            tracing::warn!(%error, "could not record the format versions in {}", path.display());
        }
    }
}

/// Has the next daemon read the log before anybody hears of it.
///
/// # Errors
/// When the state directory cannot be written.
pub fn suspect(state_dir: &Path) -> Result<()> {
    life::replace(&mark(state_dir), b"the last daemon could not read what is here\n")
}

/// Whether the last daemon here met something too new for it, or sealed with another key.
pub fn is_suspected(state_dir: &Path) -> bool {
    mark(state_dir).exists()
}

/// The error says that this Rota is older than what its cluster writes.
pub fn is_meant(error: &anyhow::Error) -> bool {
    use rota_node::Error::{Entry, Level};
    let entry = error.downcast_ref().is_some_and(|e| matches!(e, Entry(_) | Level { .. }));
    let store =
        error.downcast_ref().is_some_and(|e| matches!(e, rota_store::Error::OtherFormat(_)));
    entry || store
}

/// Notes it for the next start; what the daemon ends with.
///
/// # Errors
/// When the state directory cannot be written.
pub fn give_up(state_dir: &Path, error: &anyhow::Error) -> Result<ExitCode> {
    suspect(state_dir)?;
    tracing::error!(
        "{error:#}. This host's Rota is older than its cluster's: install the version that the other \
         nodes have, then 'rota cluster start'. Until then this node stays away"
    );
    Ok(ExitCode::from(NEEDS_PEOPLE))
}

/// Reads all that the log holds for sure, before anybody hears of this node.
///
/// # Errors
/// When it is still too new; others as the store has them.
pub fn look_again(state_dir: &Path, opened: &Opened<Store>) -> Result<()> {
    if let Opened::Ready(store) = opened {
        read_all(store)?;
    }
    let mark = mark(state_dir);
    std::fs::remove_file(&mark).with_context(|| format!("removing {}", mark.display()))
}

/// Notes what level the cluster has reached.
pub fn keep_level(state_dir: &Path, level: u32) {
    if let Err(error) = life::replace(&state_dir.join(REACHED), level.to_string().as_bytes()) {
        tracing::error!("an older Rota would start here: {error:#}");
    }
}

/// Looks before anybody hears of this node whether its program, of level `own`, knows all that the cluster does.
/// (It would read the log here by older rules, and hold something else for true than the others.)
///
/// # Errors
/// When it does not.
pub fn check_level(state_dir: &Path, own: u32) -> Result<()> {
    let kept = std::fs::read_to_string(state_dir.join(REACHED)).unwrap_or_default();
    match kept.trim().parse() {
        Ok(reached) if reached > own => Err(rota_node::Error::Level { reached, own }.into()),
        _ => Ok(()),
    }
}

fn read_all(store: &impl LogStore) -> Result<()> {
    let bounds = store.bounds();
    if store.snapshot_meta().index > 0 {
        let held = rota_replica::salvage(store)?;
        if !held.snapshot.is_empty() {
            ClusterState::decode(&held.snapshot).map_err(rota_node::Error::from)?;
        }
    }
    for index in bounds.first..=bounds.last.min(store.hard_state().commit) {
        for entry in store.entries(index, index + 1, u64::MAX)? {
            let is_normal = entry.entry_type == i32::from(EntryType::Normal);
            let is_proposal = is_normal && !entry.data.is_empty();
            if is_proposal {
                Proposal::decode(&entry.data).map_err(rota_node::Error::from)?;
            }
        }
    }
    Ok(())
}

/// Where it stands what level the cluster has reached.
const REACHED: &str = "level";

fn mark(state_dir: &Path) -> PathBuf {
    state_dir.join("too-new")
}

#[cfg(test)]
mod tests {
    use rota_replica::record::{Entry, HardState};
    use rota_replica::{MemStore, Replica, StoreId};

    use super::*;

    fn log_with(data: &[u8], commit: u64) -> MemStore {
        let mut store = MemStore::new(StoreId(1));
        let entry = Entry { term: 1, index: 1, data: data.to_vec(), ..Entry::default() };
        store.append(&[entry], Some(HardState { term: 1, vote: 0, commit })).unwrap();
        store
    }

    #[test]
    fn what_no_version_before_could_read_is_found_before_anybody_hears_of_us() {
        let newer = b"\x81\xa5entry\xa7Unheard";
        let error = read_all(&log_with(newer, 1)).unwrap_err();
        assert!(is_meant(&error), "{error:#}");
        assert!(read_all(&log_with(newer, 0)).is_ok(), "it may never be committed");
        assert!(read_all(&log_with(b"", 1)).is_ok(), "a new leader's entry");
    }

    #[test]
    fn an_older_program_does_not_start_where_the_cluster_has_gone_on() {
        let dir = tempfile::tempdir().unwrap();
        check_level(dir.path(), 9).unwrap();
        keep_level(dir.path(), 10);
        check_level(dir.path(), 10).unwrap();
        let error = check_level(dir.path(), 9).unwrap_err();
        assert!(is_meant(&error), "{error:#}");
    }

    #[test]
    fn a_store_that_we_understand_is_read_with_its_snapshot() {
        let state = ClusterState::default().encode().unwrap();
        let config = rota_replica::Config::new(rota_ids::NodeId(1));
        let replica = Replica::bootstrap(config, MemStore::new(StoreId(1)), state).unwrap();
        read_all(replica.store()).unwrap();
    }
}
