//! `rotad recover`: after a majority is permanently lost, continues with this node alone, from its
//! Raft log.

use std::fs::File;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use nix::errno::Errno;
use nix::fcntl::{AT_FDCWD, RenameFlags, renameat2};
use rota_engine::import;
use rota_engine::report::removed_node_settings;
use rota_engine::state::{ClusterState, RemovedNode};
use rota_raft::{LogIndex, LogStore as _, Replica, SalvagedLog};
use rota_settings::{ConfigDir, DaemonLiveness, Member, Settings};
use rota_types::Term;

use crate::config;
use crate::peer::exclusion;
use crate::storage::saved_configs::SavedConfigurations;
use crate::storage::store;
use rota_host::clock::now;

/// How many times each peer is checked for a running daemon. One attempt could miss a restarting daemon.
const PROBE_ATTEMPTS: u32 = 3;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The command's flags.
#[derive(Clone, Copy, Debug)]
pub struct RecoverOptions {
    /// Recover, instead of showing what would be lost.
    pub confirmed: bool,
    /// Recover even if other nodes are running.
    pub force: bool,
}

/// Previews or performs the recovery. Fails if rotad is running on any node, or the store is
/// unreadable.
pub fn run(config: &Path, options: RecoverOptions) -> Result<ExitCode> {
    let directory = ConfigDir::new(config);
    let settings = directory.base_settings()?;
    finish_interrupted_recovery(&settings.state_dir)?;
    let opened = store::open(&directory, &settings).map_err(|error| match error.downcast_ref() {
        Some(rota_store::Error::InUse) => {
            anyhow!("rotad is running on this host; run 'rota cluster stop' first")
        }
        _ => error,
    });
    let store = opened?.into_store();
    let salvaged = match store.content().snapshot_meta().index {
        0 => from_saved_configuration(&directory)?,
        _ => rota_raft::salvage(store.content()).context("could not read the Raft log")?,
    };
    drop(store);
    let (me, at) = (settings.node_id, now().wall);
    let current = import::replay(&salvaged.snapshot, &salvaged.entries)?;
    let (state, removed) = current.clone().recover_single_node(me, at);
    if !options.force {
        ensure_peers_stopped(&removed)?;
    }
    if state.is_witness(me) {
        println!(
            "{} is a witness: it only votes and runs no resources, so all resources stay stopped \
             until another host has joined.\n",
            settings.node
        );
    }
    if state.remotes().len() > 0 {
        println!(
            "Remote and guest nodes may still run resources, which start elsewhere only after those nodes have been \
             probed or fenced. Remote nodes that were added after this host's configuration are unknown to it: power \
             them off first.\n"
        );
    }
    if !options.confirmed {
        // Show the version before the nodes are removed, so that hosts can be compared.

        println!("{}", render_preview(&settings.node, &current, &removed));
        return Ok(ExitCode::FAILURE);
    }
    let backup =
        bootstrap_log(&directory, &settings, state.encode()?, (salvaged.last, salvaged.term))?;
    directory.write_roster(&config::build_roster(state.roster.values()))?;
    exclusion::clear_marker(&settings.state_dir)?;
    println!(
        "{} is the cluster's only node now. The old Raft log is kept in {}.\nStart the cluster with 'rota cluster \
         start', and add nodes with 'rota cluster token'.",
        settings.node,
        backup.display()
    );
    if let Some(lost) = attribute_restore_hint(&removed) {
        println!("\n{lost}");
    }
    Ok(ExitCode::SUCCESS)
}

fn from_saved_configuration(directory: &ConfigDir) -> Result<SalvagedLog> {
    let saved = SavedConfigurations::from_directory(directory)?.newest().context(
        "cannot recover the cluster here: this host has no usable Raft log; run 'rota cluster \
         recover' on another surviving host",
    )?;
    println!(
        "This host has no usable Raft log, so the recovery uses {}. Prefer a host that still has its \
         Raft log.\n",
        saved.path.display()
    );
    let end = rota_engine::beyond_lost_log(saved.log_position);
    let state = import::replay(&saved.encoded_state, &[])?.resume_with_members(
        Default::default(),
        end.index.0,
        now().wall,
    );
    let snapshot = state.map_err(|why| anyhow!("{why}"))?.encode()?;
    Ok(SalvagedLog { snapshot, entries: Vec::new(), last: end.index, term: end.term })
}

fn render_preview(node_name: &str, state: &ClusterState, removed: &[RemovedNode]) -> String {
    let names: Vec<&str> = removed.iter().map(|removed| removed.member.name.as_str()).collect();
    let header = &state.cib.header;
    let version = header.version;
    let written = header.other.iter().find(|(name, _)| name == "cib-last-written");
    let written = written.map(|(_, date)| format!(" (last changed {date})")).unwrap_or_default();
    let lost =
        attribute_restore_hint(removed).map(|lost| format!("{lost}\n\n")).unwrap_or_default();
    format!(
        "{node_name} would continue alone, with configuration {}.{}.{}{written}. Nodes to be removed: \
         {}.\n\nIf several hosts survive, recover the one with the highest configuration \
         version. The others must be powered off and stay off: two of them could form a \
         majority, start the resources and fence this host. To bring one back, run 'rota cluster \
         destroy' there, then 'rota cluster join'.\n\n{lost}To proceed: rota cluster recover \
         --yes",
        version.admin_epoch,
        version.epoch,
        version.num_updates,
        if names.is_empty() { "none".to_owned() } else { names.join(", ") },
    )
}

/// Fails if rotad runs on any other node. Recovering a removed or isolated host would create a second cluster.
fn ensure_peers_stopped(removed: &[RemovedNode]) -> Result<()> {
    let others = config::build_roster(removed.iter().map(|removed| &removed.member)).members;
    let running: Vec<&str> = std::thread::scope(|scope| {
        let probes: Vec<_> =
            others.iter().map(|other| (other, scope.spawn(|| is_daemon_running(other)))).collect();
        let running = probes.into_iter().filter_map(|(other, probe)| {
            probe.join().unwrap_or(false).then_some(other.name.as_str())
        });
        running.collect()
    });
    let Some(first) = running.first() else { return Ok(()) };
    bail!(
        "recovery is refused, because the cluster is still running: rotad answers on {}. A second cluster would \
         run the same resources twice.\n- To rejoin the running cluster: run 'rota cluster destroy' here and \
         'rota cluster token' on {first}, then join with that token.\n- To recover anyway: first run 'rota \
         cluster stop' on {first}.\n- If that daemon belongs to another cluster: use --force",
        running.join(", ")
    )
}

fn is_daemon_running(member: &Member) -> bool {
    (0..PROBE_ATTEMPTS).any(|attempt| {
        if attempt > 0 {
            std::thread::sleep(POLL_INTERVAL);
        }
        member.probe_daemon() == DaemonLiveness::Runs
    })
}

/// The commands that restore the attributes of the removed nodes.
fn attribute_restore_hint(removed: &[RemovedNode]) -> Option<String> {
    removed_node_settings::removal_notice(
        removed.iter().filter_map(|removed| removed.entry.as_ref()),
    )
}

/// Completes a swap of Raft stores that a power cut interrupted. Opening a missing store would create an empty one.
fn finish_interrupted_recovery(state_dir: &Path) -> Result<()> {
    let (log, new) = (state_dir.join("log"), state_dir.join("recovering/log"));
    if !log.exists() && new.exists() {
        std::fs::rename(&new, &log)?;
    }
    if !log.exists() {
        bail!(
            "there is no Raft log in {0}. If a disk is not mounted ('findmnt -T {0}'), mount it; \
             otherwise try another surviving host",
            state_dir.display()
        );
    }
    Ok(())
}

/// Replaces the store with one that starts from `state`, and returns where the old one is kept. The
/// old one stays in place until the new one is complete.
fn bootstrap_log(
    directory: &ConfigDir,
    settings: &Settings,
    state: Vec<u8>,
    old: (LogIndex, Term),
) -> Result<PathBuf> {
    let staging = settings.state_dir.join("recovering");
    match std::fs::remove_dir_all(&staging) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    let store =
        store::open(directory, &Settings { state_dir: staging.clone(), ..settings.clone() })?;
    let config = rota_raft::Config::new(settings.node_id);
    drop(Replica::bootstrap_after(
        config,
        store.into_store().start(|| {}, |_| {})?,
        state,
        old.0,
        old.1,
    )?);
    let log = settings.state_dir.join("log");
    let backup = swap_stores(&log, &staging.join("log"))?;
    std::fs::remove_dir(&staging)?;
    Ok(backup)
}

/// Swaps the Raft stores, atomically if possible, because a daemon that finds no store creates an empty one.
fn swap_stores(log: &Path, new: &Path) -> Result<PathBuf> {
    let backup = rota_store::next_backup_path(log, "before-recovery")?;
    std::fs::rename(new, &backup)?;
    match renameat2(AT_FDCWD, log, AT_FDCWD, &backup, RenameFlags::RENAME_EXCHANGE) {
        Ok(()) => {}
        // Fall back to plain renames where `RENAME_EXCHANGE` is unsupported (ZFS before 2.2, NFS).
        Err(Errno::EINVAL | Errno::ENOSYS | Errno::EOPNOTSUPP) => {
            std::fs::rename(&backup, new)?;
            std::fs::rename(log, &backup)?;
            std::fs::rename(new, log)?;
        }
        Err(error) => return Err(error).context("could not replace the Raft log"),
    }
    File::open(log.parent().unwrap_or(log))?.sync_all()?;
    Ok(backup)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_interrupted_recovery_keeps_the_new_log() {
        let dir = tempfile::tempdir().unwrap();
        let state = dir.path();
        assert!(finish_interrupted_recovery(state).is_err());
        assert!(!state.join("log").exists(), "no empty log is begun");
        std::fs::create_dir_all(state.join("recovering/log")).unwrap();
        std::fs::create_dir(state.join("log.before-recovery-1")).unwrap();
        finish_interrupted_recovery(state).unwrap();
        assert!(state.join("log").exists());
    }

    #[test]
    fn replacing_the_log_is_atomic() {
        let dir = tempfile::tempdir().unwrap();
        let (log, new) = (dir.path().join("log"), dir.path().join("new"));
        std::fs::create_dir(&log).unwrap();
        let ended = std::sync::atomic::AtomicBool::new(false);
        let is_over = || ended.load(std::sync::atomic::Ordering::SeqCst);
        let missed = std::thread::scope(|scope| {
            let probes = scope.spawn(|| {
                std::iter::repeat(()).take_while(|()| !is_over()).any(|()| !log.exists())
            });
            for n in 1..=20 {
                std::fs::create_dir(&new).unwrap();
                std::fs::write(new.join(n.to_string()), "").unwrap();
                let backup = swap_stores(&log, &new).unwrap();
                assert!(log.join(n.to_string()).exists() && !new.exists());
                std::fs::remove_dir_all(backup).unwrap();
            }
            ended.store(true, std::sync::atomic::Ordering::SeqCst);
            probes.join().unwrap()
        });
        assert!(!missed, "a daemon that starts now begins an empty one");
    }
}
