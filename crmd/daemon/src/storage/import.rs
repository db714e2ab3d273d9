//! The files' part in the import of a store that an earlier release wrote; [`rota_engine::import`] has the rest.

use std::fs::{self, DirBuilder, File};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use rota_engine::import::{self, KnownVersions};
use rota_host::files;
use rota_monitoring::{HistoryQuery, HistoryStore};
use rota_raft::LogStore;
use rota_status::history::{HistoryEvent, Record, RecordPosition};

use super::saved_configs::SavedConfigurations;
use super::store::{STORE_FILE, active_store_dir};

/// The directory in which the store of the earlier release is kept.
pub const KEPT_STORE: &str = "log.before-import";

/// How long an import waits for the history, which opens in the background.
const HISTORY_TIMEOUT: Duration = Duration::from_secs(10);

/// If the store needs an import, keeps a copy of it and returns the index of its snapshot.
///
/// # Errors
/// Fails if the copy cannot be written, because the import would then replace the only one.
pub fn keep_old_store(state_dir: &Path, store: &impl LogStore) -> Result<Option<u64>> {
    let index = store.snapshot_meta().index;
    if index == 0 {
        return Ok(None);
    }
    let log = rota_raft::salvage(store)?;
    if !import::is_original(&log.snapshot, &log.entries).map_err(rota_engine::Error::from)? {
        return Ok(None);
    }
    let kept = state_dir.join(KEPT_STORE);
    copy_store(&active_store_dir(state_dir), &kept).with_context(|| {
        format!("could not copy the Raft log to {} before its import", kept.display())
    })?;
    tracing::info!(
        "the Raft log is from an earlier release and is imported; a copy is kept in {}",
        kept.display()
    );
    Ok(Some(index))
}

fn copy_store(from: &Path, to: &Path) -> Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(to)?;
    files::replace_durably(&to.join(STORE_FILE), &fs::read(from.join(STORE_FILE))?)?;
    Ok(File::open(to.join(".."))?.sync_all()?)
}

/// Deletes the store in use, of which [`keep_old_store`] has made a copy. The next start copies the leader's state.
pub fn discard_old_store(state_dir: &Path) -> Result<()> {
    // A rename comes first, so that a crash leaves no half of a store.
    let moved = rota_store::set_aside_as(&active_store_dir(state_dir), "discarded")?;
    fs::remove_dir_all(&moved).with_context(|| format!("could not delete {}", moved.display()))
}

/// The versions of the configuration that the earlier release has recorded after the log entry `after`.
pub fn known_versions(
    after: u64,
    history: &OnceLock<HistoryStore>,
    saved: &SavedConfigurations,
) -> KnownVersions {
    let deadline = Instant::now() + HISTORY_TIMEOUT;
    while history.get().is_none() && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(10));
    }
    let query = HistoryQuery { from: RecordPosition { entry: after + 1, part: 0 }, newest: None };
    // The versions serve only as a check, so a history that cannot be read does not prevent the import.
    let records = history.get().and_then(|it| it.read(query).ok()).unwrap_or_default();
    let changes =
        records.iter().filter_map(|(position, record)| match Record::decode(record)?.what {
            HistoryEvent::Configured(change) => Some((position.entry, change.to)),
            _ => None,
        });
    let saved = saved.newest().and_then(|copy| {
        let version = import::replay(&copy.encoded_state, &[]).ok()?.cib.header.version;
        Some((copy.log_position.index.0, (version.admin_epoch, version.epoch)))
    });
    changes.chain(saved).collect()
}
