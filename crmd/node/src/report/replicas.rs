//! Warnings about upgrades and about the health of the replicas.

use rota_ids::Text;

use crate::sight::Sight;

/// Diverged replicas, lost changes, and an unfinished upgrade.
pub(super) fn warnings(sight: &Sight) -> Vec<Text> {
    let mut warnings = Vec::new();
    for (node, status) in &sight.replicas {
        let Some(name) = sight.state.name_of(*node) else { continue };
        if status.diverged {
            warnings.push(format!(
                "the state on {name} has diverged from the cluster's, so {name} cannot become DC. \
                 To repair it, run there: 'rota cluster stop', 'rota cluster resync', 'rota \
                 cluster start'"
            ));
        }
        warnings.extend(status.forked_stores.iter().map(|store| {
            format!(
                "committed changes were lost, probably because a node was restored from an old \
                 disk. The surviving copy is {store} on {name}: print its configuration there with \
                 'rota cluster export-store {store}', reapply what is missing, then delete or \
                 rename that directory"
            )
        }));
    }
    warnings.extend(upgrade(sight));
    warnings.into_iter().map(Text::from).collect()
}

fn upgrade(sight: &Sight) -> Option<String> {
    let (nodes, level) = (&sight.state.roster, sight.state.level());
    let newest = nodes.keys().filter_map(|node| sight.supported_level(*node)).max()?;
    let behind = nodes.values().filter(|node| sight.supported_level(node.id) != Some(newest));
    let behind: Vec<&str> = behind.map(|node| node.name.as_str()).collect();
    (level < newest).then(|| match behind.is_empty() {
        true => format!(
            "the upgrade is not finalized: the cluster is at feature level {level}, without the \
             fixes of level {newest}. Run 'rota upgrade finalize' once you no longer need a rollback"
        ),
        false => format!(
            "upgrade in progress; offline or on an older release: {}. The cluster stays at feature \
             level {level} until all nodes are upgraded and you run 'rota upgrade finalize'",
            behind.join(", ")
        ),
    })
}
