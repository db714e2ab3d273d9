//! Warnings about the disks that hold the Raft logs.

use super::warning::Warning;
use crate::consensus::lost_logs::newest_copy;
use crate::consensus::stall::StalledDisk;
use crate::status_snapshot::StatusSnapshot;

/// Warnings for stalled or slow disks and repaired Raft logs, on all reachable nodes.
pub(super) fn warnings(snapshot: &StatusSnapshot) -> Vec<Warning> {
    let mut warnings = Vec::from_iter(
        snapshot.commit_stall.iter().map(|stall| Warning::CommitsStalled { stall: stall.clone() }),
    );
    for (node, status) in &snapshot.replicas {
        let Some(name) = snapshot.state.name_of(*node) else { continue };
        let disk = &status.disk;
        if status.disk_stalled || disk.error.is_some() {
            let stalled = StalledDisk { node: name.clone(), error: disk.error.clone() };
            warnings.push(Warning::DiskStalled { disk: stalled });
        } else if let Some(error) = &disk.repaired {
            warnings.push(Warning::LogRepaired { node: name.clone(), error: error.clone() });
        } else if let Some(seconds) = disk.slow_sync_s {
            warnings.push(Warning::DiskSlow { node: name.clone(), seconds });
        }
    }
    warnings
}

/// A warning that explains how to restore the configuration, if no reachable node has a Raft log.
pub(super) fn all_logs_lost_warning(snapshot: &StatusSnapshot) -> Option<Warning> {
    let (_, holder, saved) = newest_copy(&snapshot.replicas)?;
    let lost = snapshot.replicas.values().filter_map(|status| status.disk.lost_log.as_ref());
    let nodes = lost.map(|it| it.node.clone()).collect();
    Some(Warning::AllLogsLost { nodes, holder: holder.clone(), path: saved.path.clone() })
}
