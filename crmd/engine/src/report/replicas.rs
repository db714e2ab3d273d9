//! Warnings about upgrades and about the health of the replicas.

use super::warning::Warning;
use crate::status_snapshot::StatusSnapshot;

/// Warnings for diverged replicas, lost changes and an unfinished upgrade.
pub(super) fn warnings(snapshot: &StatusSnapshot) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for (node, status) in &snapshot.replicas {
        let Some(name) = snapshot.state.name_of(*node) else { continue };
        if status.is_importing {
            warnings.push(Warning::PeerImporting { node: name.clone() });
        } else if status.diverged {
            warnings.push(Warning::StateDiverged { node: name.clone() });
        }
        warnings.extend(
            status
                .forked_stores
                .iter()
                .map(|store| Warning::CommitsLost { node: name.clone(), store: store.clone() }),
        );
        let units = status.unmasked_units.iter().cloned();
        warnings.extend(units.map(|unit| Warning::UnmaskedUnit { node: name.clone(), unit }));
        let files = status.set_aside_writes.iter().cloned();
        warnings.extend(files.map(|file| Warning::WritesSetAside { node: name.clone(), file }));
    }
    warnings.extend(upgrade_warning(snapshot));
    warnings
}

fn upgrade_warning(snapshot: &StatusSnapshot) -> Option<Warning> {
    let (nodes, level) = (&snapshot.state.roster, snapshot.state.feature_level);
    let newest = nodes.keys().filter_map(|node| snapshot.supported_level(*node)).max()?;
    let behind = nodes.values().filter(|node| snapshot.supported_level(node.id) != Some(newest));
    let behind: Vec<_> = behind.map(|node| node.name.clone()).collect();
    (level < newest).then_some(match behind.is_empty() {
        true => Warning::UpgradeNotFinalized { level, newest },
        false => Warning::UpgradeInProgress { level, outdated_nodes: behind },
    })
}
