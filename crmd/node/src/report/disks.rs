//! Warnings about the disks that hold the Raft logs.

use rota_ids::Text;

use crate::consensus::lost_logs::newest_copy;
use crate::consensus::stall::StalledDisk;
use crate::sight::Sight;

/// Stalled, slow and repaired disks, on all reachable nodes.
pub(super) fn warnings(sight: &Sight) -> Vec<Text> {
    let mut warnings = Vec::from_iter(sight.stall.iter().map(|stall| {
        format!(
            "{stall}. No resource is started, moved or recovered meanwhile. Repair the disks or free \
             some space; the cluster then resumes by itself"
        )
    }));
    for (node, status) in &sight.replicas {
        let Some(name) = sight.state.name_of(*node) else { continue };
        let disk = &status.disk;
        if status.disk_stalled || disk.error.is_some() {
            let stalled = StalledDisk { node: name.clone(), error: disk.error.clone() };
            warnings.push(format!(
                "the Raft log on {name} cannot be written: {}. The node stays a member, but its \
                 vote does not count until the disk works again",
                stalled.cause()
            ));
        } else if let Some(error) = &disk.repaired {
            warnings.push(format!(
                "the Raft log on {name} was rewritten after an error within the last hour ({error}). \
                 Nothing was lost; check the disk"
            ));
        } else if let Some(seconds) = disk.slow_sync_s {
            warnings.push(format!(
                "the disk of {name} is slow: a sync of the Raft log took {seconds} s within the last minute"
            ));
        }
    }
    warnings.into_iter().map(Text::from).collect()
}

/// How to get the configuration back, if no reachable node has a Raft log.
pub(super) fn all_logs_lost(sight: &Sight) -> Option<Text> {
    let (_, holder, saved) = newest_copy(&sight.replicas)?;
    let lost = sight.replicas.values().filter_map(|status| status.disk.lost_log.as_ref());
    let names: Vec<&str> = lost.map(|it| it.node.as_str()).collect();
    Some(Text::from(format!(
        "no reachable node ({}) has a Raft log. The newest saved configuration is {} on {holder}. Start the \
         cluster on all nodes; if none has a Raft log, run on {holder}: rota cluster restore",
        names.join(", "),
        saved.path
    )))
}
