//! Warnings about the disks that hold the Raft logs.

use super::warning::Warning;
use crate::consensus::lost_logs::newest_copy;
use crate::consensus::stall::StalledDisk;
use crate::sight::Sight;

/// Stalled, slow and repaired disks, on all reachable nodes.
pub(super) fn warnings(sight: &Sight) -> Vec<Warning> {
    let mut warnings = Vec::from_iter(
        sight.stall.iter().map(|stall| Warning::CommitsStalled { stall: stall.clone() }),
    );
    for (node, status) in &sight.replicas {
        let Some(name) = sight.state.name_of(*node) else { continue };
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

/// How to get the configuration back, if no reachable node has a Raft log.
pub(super) fn all_logs_lost(sight: &Sight) -> Option<Warning> {
    let (_, holder, saved) = newest_copy(&sight.replicas)?;
    let lost = sight.replicas.values().filter_map(|status| status.disk.lost_log.as_ref());
    let nodes = lost.map(|it| it.node.clone()).collect();
    Some(Warning::AllLogsLost { nodes, holder: holder.clone(), path: saved.path.clone() })
}
