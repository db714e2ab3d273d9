//! Implicit colocations.

use rota_cib::Text;

use crate::model::{BlockedPrimaryEffect, Coloc, ResourceKind, WorkingSet};
use crate::score::INF;

/// Adds the implicit colocations that keep group members, and the parts of a bundle replica, together.
pub(super) fn add_colocations(world: &mut WorkingSet<'_>) {
    let colocation = |id, dependent, primary| Coloc {
        id: Text::new_static(id),
        dependent,
        primary,
        score: INF,
        dependent_role: None,
        primary_role: None,
        node_attribute: None,
        influence: true,
        // Do not block starts: orderings cover group members, and a replica's IP may start before its container.
        on_blocked_primary: BlockedPrimaryEffect::NoEffect,
    };
    for &(dependent, primary) in &world.implicit_colocations {
        world.constraints.add_colocation(colocation("#ip-with-container", dependent, primary));
    }
    for node in world.nodes.iter() {
        // A guest's connection must run with its container. For a replica this is only a preference, which also draws
        // the container to nodes that can run the connection.
        if let (Some(dependent), Some(primary)) = (node.connection, node.container) {
            let score = if world.in_bundle(dependent) { 10_000 } else { INF };
            let coloc = colocation("#resource-with-container", dependent, primary);
            world.constraints.add_colocation(Coloc {
                score,
                on_blocked_primary: BlockedPrimaryEffect::StopDependent,
                ..coloc
            });
        }
    }
    for group in
        world.rscs.iter().filter(|r| matches!(r.kind, ResourceKind::Group { colocated: true, .. }))
    {
        for pair in group.children.windows(2) {
            let influence = world.rscs[pair[1]].meta.critical;
            world.constraints.add_colocation(Coloc {
                influence,
                ..colocation("#group-members", pair[1], pair[0])
            });
        }
    }
}
