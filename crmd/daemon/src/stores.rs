//! Raft stores that the cluster cannot use: setting them aside, finding them, and reading them.

use std::fs::{File, Permissions};
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result, anyhow, ensure};
use rota_ids::Text;
use rota_node::state::ClusterState;
use rota_replica::Error::{Diverged, Inconsistent};
use rota_settings::Directory;
use rota_store::Store;

use crate::consistency;

const STORE_FILE: &str = "log.redb";

/// The store that the daemon uses.
pub fn active(state_dir: &Path) -> PathBuf {
    state_dir.join("log")
}

/// Sets the store aside if `error` shows that its log contradicts the leader's; the next daemon
/// would fail in the same way.
///
/// # Errors
/// When the store cannot be renamed.
pub fn set_aside_after(error: &anyhow::Error, state_dir: &Path) -> Result<()> {
    let cause = match error.downcast_ref() {
        Some(rota_node::Error::Replica(cause)) => Some(cause),
        _ => error.downcast_ref(),
    };
    let (suffix, problem) = match cause {
        Some(Diverged(_)) => (
            "forked",
            "committed changes were lost: the leader's Raft log lacks entries that are committed \
             on this node, probably because a node was restored from an old disk",
        ),
        Some(Inconsistent(_)) => (
            "damaged",
            "the Raft log on this node is older than what it has acknowledged, probably because \
             an old disk was restored here",
        ),
        _ => return Ok(()),
    };
    let kept = rota_store::set_aside_as(&active(state_dir), suffix)?;
    tracing::error!(
        "{problem}. The store is kept in {}; this node resynchronises before it votes",
        kept.display()
    );
    Ok(())
}

/// The stores that hold committed entries which the cluster's log lacks.
pub fn forked(state_dir: &Path) -> Vec<Text> {
    let is_forked = |name: &str| {
        name.strip_prefix("log.forked-").is_some_and(|number| number.parse::<u32>().is_ok())
    };
    let entries = std::fs::read_dir(state_dir).into_iter().flatten().flatten();
    let stores = entries.filter(|entry| entry.file_name().to_str().is_some_and(is_forked));
    let mut paths: Vec<Text> = stores.map(|it| it.path().display().to_string().into()).collect();
    paths.sort();
    paths
}

/// `rotad resync`: sets a diverged store aside, so that the next start copies the DC's state.
///
/// # Errors
/// When the replica has not diverged, or the daemon is running.
pub fn resync(config: &Path) -> Result<ExitCode> {
    let directory = Directory::at(config);
    let settings = directory.settings()?;
    let (node, path) = (&settings.node, active(&settings.state_dir));
    ensure!(
        consistency::is_diverged(&settings.state_dir),
        "the state on {node} has not diverged; its store is left as it is"
    );
    // The lock keeps a daemon from opening the store meanwhile.
    let _locked = open(&directory, &path)?;
    let kept = rota_store::set_aside_as(&path, "diverged")?;
    println!(
        "The store of {node} is kept in {}.\nRun 'rota cluster start' while all other nodes are \
         online: {node} then copies the state from the DC.",
        kept.display()
    );
    Ok(ExitCode::SUCCESS)
}

/// `rotad export-store`: prints the CIB that a store of this host holds.
///
/// # Errors
/// When the store is in use or cannot be read.
pub fn export(config: &Path, path: &Path) -> Result<ExitCode> {
    let directory = Directory::at(config);
    let file = path.join(STORE_FILE);
    ensure!(file.is_file(), "{} is not a store: it has no {STORE_FILE}", path.display());
    // Opening a store writes to it, and this may be the only copy of some changes.
    let copy = tempfile::Builder::new().permissions(Permissions::from_mode(0o700)).tempdir()?;
    let original =
        File::open(&file).with_context(|| format!("could not read {}", file.display()))?;
    original.try_lock_shared().map_err(|_| in_use(path))?;
    std::fs::copy(&file, copy.path().join(STORE_FILE)).context("could not copy the store")?;
    let store = open(&directory, copy.path());
    let log = rota_replica::salvage(&store.with_context(|| path.display().to_string())?)?;
    let state = ClusterState::of_log(&log.snapshot, &log.entries)?;
    let xml = rota_cib::xml::write(&state.cib);
    std::io::stdout().write_all(xml.as_ref()).context("could not print the CIB")?;
    Ok(ExitCode::SUCCESS)
}

fn open(directory: &Directory, path: &Path) -> Result<Store> {
    let key = directory.store_key()?.map(Into::into);
    rota_store::open_existing(path, key.as_ref()).map_err(|error| match error {
        rota_store::Error::InUse => in_use(path),
        rota_store::Error::OtherKey => {
            anyhow!("the store is encrypted with another key; run this on the node that wrote it")
        }
        error => anyhow!(error).context("could not open the store"),
    })
}

fn in_use(path: &Path) -> anyhow::Error {
    anyhow!("rotad is using {}; run 'rota cluster stop' first", path.display())
}
