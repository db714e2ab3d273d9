//! Implicit colocations.

use rota_cib::Text;

use crate::model::{Coloc, HoldsBack, Kind, World};
use crate::score::INF;

/// Members of a group stay together, and so do the parts of a replica.
pub(super) fn add(world: &mut World<'_>) {
    let tie = |id, dependent, primary| Coloc {
        id: Text::new_static(id),
        dependent,
        primary,
        score: INF,
        dependent_role: None,
        primary_role: None,
        attribute: None,
        influence: true,
        // Orderings already cover group members, and a replica's IP address may start before its container.
        holds_back: HoldsBack::Nothing,
    };
    for &(dependent, primary) in &world.implied {
        world.constraints.colocate(tie("#ip-with-container", dependent, primary));
    }
    for node in world.nodes.iter() {
        // A guest's connection must run with its container. For a replica this is only a preference, which also draws
        // the container to nodes that can run the connection.
        if let (Some(dependent), Some(primary)) = (node.connection, node.container) {
            let score = if world.in_bundle(dependent) { 10_000 } else { INF };
            let coloc = tie("#resource-with-container", dependent, primary);
            world.constraints.colocate(Coloc { score, holds_back: HoldsBack::All, ..coloc });
        }
    }
    for group in world.rscs.iter().filter(|r| matches!(r.kind, Kind::Group { colocated: true, .. }))
    {
        for two in group.children.windows(2) {
            let influence = world.rscs[two[1]].meta.critical;
            world
                .constraints
                .colocate(Coloc { influence, ..tie("#group-members", two[1], two[0]) });
        }
    }
}
