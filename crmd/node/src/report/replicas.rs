//! Warnings about upgrades and about the health of the replicas.

use super::warning::Warning;
use crate::sight::Sight;

/// Diverged replicas, lost changes, and an unfinished upgrade.
pub(super) fn warnings(sight: &Sight) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for (node, status) in &sight.replicas {
        let Some(name) = sight.state.name_of(*node) else { continue };
        if status.diverged {
            warnings.push(Warning::StateDiverged { node: name.clone() });
        }
        warnings.extend(
            status
                .forked_stores
                .iter()
                .map(|store| Warning::CommitsLost { node: name.clone(), store: store.clone() }),
        );
    }
    warnings.extend(upgrade(sight));
    warnings
}

fn upgrade(sight: &Sight) -> Option<Warning> {
    let (nodes, level) = (&sight.state.roster, sight.state.level());
    let newest = nodes.keys().filter_map(|node| sight.supported_level(*node)).max()?;
    let behind = nodes.values().filter(|node| sight.supported_level(node.id) != Some(newest));
    let behind: Vec<_> = behind.map(|node| node.name.clone()).collect();
    (level < newest).then(|| match behind.is_empty() {
        true => Warning::UpgradeNotFinalized { level, newest },
        false => Warning::UpgradeInProgress { level, outdated_nodes: behind },
    })
}
