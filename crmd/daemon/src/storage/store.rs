//! Opens the Raft store, moves unusable stores aside, and finds those that were moved.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, anyhow, ensure};
use rota_engine::entry::Member;
use rota_engine::level::LATEST;
use rota_engine::state::ClusterState;
use rota_raft::Error::{Diverged, Inconsistent};
use rota_raft::{LogStore, Replica, StoreId};
use rota_settings::{ConfigDir, Settings};
use rota_store::{BackgroundLog, LoadedLog, OpenOutcome};
use rota_types::{Incarnation, NodeName, Text};

use crate::storage::consistency;
use rota_host::clock::now;
use rota_host::files;

/// The file in a store's directory that holds its data.
pub const STORE_FILE: &str = "log.redb";

/// The directory of the Raft store that the daemon uses.
pub fn active_store_dir(state_dir: &Path) -> PathBuf {
    state_dir.join("log")
}

/// Opens the Raft store, or creates an empty one.
pub fn open(directory: &ConfigDir, settings: &Settings) -> Result<OpenOutcome<LoadedLog>> {
    let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    // A time-based id exceeds those of this node's earlier stores, unless the clock has gone back.
    let new_store_id = StoreId(u64::try_from(since_1970.as_millis()).unwrap_or(u64::MAX));
    let dir = active_store_dir(&settings.state_dir);
    if !dir.exists() {
        // Create a store key if necessary: the old key may have been lost together with the old Raft log.
        directory.ensure_store_key()?;
    }
    let opened =
        LoadedLog::open(&dir, new_store_id, directory.store_key()?.map(Into::into).as_ref())
            .with_context(|| format!("could not open the Raft log in {}", dir.display()))?;
    if let OpenOutcome::Damaged { why, moved_to, .. } = &opened {
        tracing::error!(
            "the Raft log was damaged ({why}) and was moved to {}; this node does not count towards quorum until \
             it has copied the state from the other nodes",
            moved_to.display()
        );
    }
    Ok(opened)
}

/// Opens the replica. Only the node that created the cluster bootstraps a log, and only once.
pub fn open_replica(
    directory: &ConfigDir,
    settings: &Settings,
    incarnation: Incarnation,
    opened: OpenOutcome<LoadedLog>,
    start: impl FnOnce(LoadedLog) -> Result<BackgroundLog>,
) -> Result<Replica> {
    let config = rota_raft::Config::new(settings.node_id);
    // Keep the marker outside the state directory, so that losing that cannot bootstrap a second cluster.
    let marker = directory.path().join("log-began");
    let had_a_log = marker.exists();
    let is_replaced = had_a_log && matches!(opened, OpenOutcome::Fresh(_));
    if is_replaced && has_store_set_aside(&settings.state_dir) {
        tracing::warn!(
            "this node starts with an empty Raft log, and does not count towards quorum until it has copied the \
             state from the other nodes; its previous Raft log is kept in directory {}",
            settings.state_dir.display()
        );
    } else if is_replaced {
        tracing::error!(
            "the Raft log in {0} is missing. If a disk is not mounted ('findmnt -T {0}'), mount it and restart \
             rotad. Otherwise this node copies the cluster state from the other nodes, and only then counts \
             towards quorum",
            settings.state_dir.display()
        );
    }
    let store: Box<dyn LogStore> = Box::new(start(opened.into_store())?);
    let is_empty = store.bounds().last == 0;
    let replica = if settings.founder && !had_a_log && is_empty {
        Replica::bootstrap(config, store, initial_state(settings, incarnation)?)?
    } else {
        Replica::open(config, store)?
    };
    if !had_a_log {
        files::replace(&marker, b"this node has had a log\n")?;
    }
    Ok(replica)
}

/// Whether `state_dir` holds a store that was set aside, which shows that its disk is mounted.
fn has_store_set_aside(state_dir: &Path) -> bool {
    let prefixes = ["log.damaged-", "log.diverged-", "log.forked-", super::import::KEPT_STORE];
    let is_set_aside = |name: &str| prefixes.iter().any(|prefix| name.starts_with(*prefix));
    let mut entries = std::fs::read_dir(state_dir).into_iter().flatten().flatten();
    entries.any(|entry| entry.file_name().to_str().is_some_and(is_set_aside))
}

/// The state of a new cluster with this node as its only member.
fn initial_state(settings: &Settings, incarnation: Incarnation) -> Result<Vec<u8>> {
    let member = Member {
        id: settings.node_id,
        name: NodeName::from(settings.node.as_str()),
        links: settings.links.clone(),
    };
    let cluster = settings.cluster.as_str().into();
    Ok(ClusterState::bootstrap(cluster, member, incarnation, now().wall, LATEST).encode()?)
}

/// Sets the store aside if `error` shows that its log contradicts the leader's; the next daemon
/// would fail in the same way.
///
/// # Errors
/// When the store cannot be renamed.
pub fn set_aside_on_conflict(error: &anyhow::Error, state_dir: &Path) -> Result<()> {
    let cause = match error.downcast_ref() {
        Some(rota_engine::Error::Replica(cause)) => Some(cause),
        _ => error.downcast_ref(),
    };
    let (suffix, problem) = match cause {
        Some(Diverged(_)) => (
            "forked",
            "committed changes were lost: the leader's Raft log lacks entries that are committed \
             on this node, because both of two nodes continued alone or an old disk was restored",
        ),
        Some(Inconsistent(_)) => (
            "damaged",
            "the Raft log on this node is older than what it has acknowledged, probably because \
             an old disk was restored here",
        ),
        _ => return Ok(()),
    };
    let moved_to = rota_store::set_aside_as(&active_store_dir(state_dir), suffix)?;
    tracing::error!(
        "{problem}. The Raft log was moved to {}; this node does not count towards quorum until it has copied the \
         state from the other nodes",
        moved_to.display()
    );
    Ok(())
}

/// The stores that hold committed entries which the cluster's log lacks.
pub fn forked_store_paths(state_dir: &Path) -> Vec<Text> {
    numbered_paths(state_dir, "log.forked-")
}

/// The entries of the state directory whose names are `prefix` and a number.
pub(super) fn numbered_paths(state_dir: &Path, prefix: &str) -> Vec<Text> {
    let is_match =
        |name: &str| name.strip_prefix(prefix).is_some_and(|number| number.parse::<u32>().is_ok());
    let entries = std::fs::read_dir(state_dir).into_iter().flatten().flatten();
    let stores = entries.filter(|entry| entry.file_name().to_str().is_some_and(is_match));
    let mut paths: Vec<Text> = stores.map(|it| it.path().display().to_string().into()).collect();
    paths.sort();
    paths
}

/// `rotad resync`: sets a diverged store aside, so that the next start copies the DC's state.
///
/// # Errors
/// When the replica has not diverged, or the daemon is running.
pub fn resync(config: &Path) -> Result<ExitCode> {
    let directory = ConfigDir::new(config);
    let settings = directory.base_settings()?;
    let (node, path) = (&settings.node, active_store_dir(&settings.state_dir));
    ensure!(
        consistency::is_diverged(&settings.state_dir),
        "the state on {node} has not diverged; its store is left as it is"
    );
    // Hold the store's lock, so that no daemon opens it while it is being moved.
    let _locked = open_existing(&directory, &path)?;
    let moved_to = rota_store::set_aside_as(&path, "diverged")?;
    println!(
        "The Raft log of {node} was moved to {}.\nRun 'rota cluster start' while all \
             other nodes are online: {node} then copies the state from the DC.",
        moved_to.display()
    );
    Ok(ExitCode::SUCCESS)
}

/// Loads a store that must exist, and locks it.
pub fn open_existing(directory: &ConfigDir, path: &Path) -> Result<LoadedLog> {
    let key = directory.store_key()?.map(Into::into);
    LoadedLog::open_existing(path, key.as_ref()).map_err(|error| match error {
        rota_store::Error::InUse => in_use_error(path),
        rota_store::Error::OtherKey => {
            anyhow!(
                "the Raft log is encrypted with another key than this host's store.key; run the \
                 command on the node that wrote the log"
            )
        }
        error => anyhow!(error).context("could not open the Raft log"),
    })
}

fn in_use_error(path: &Path) -> anyhow::Error {
    anyhow!("rotad is using {}; run 'rota cluster stop' first", path.display())
}
