//! Colocations that nobody wrote down.

use rota_cib::Text;

use crate::model::{Coloc, Kind, World};
use crate::score::INF;

/// Members of a group stay together, and so do the parts of a replica.
pub(super) fn add(world: &mut World<'_>) {
    for (dependent, primary) in world.implied.clone() {
        let coloc = Coloc {
            id: Text::new_static("#ip-with-container"),
            dependent,
            primary,
            score: INF,
            dependent_role: None,
            primary_role: None,
            attribute: None,
            influence: true,
        };
        world.constraints.colocate(coloc);
    }
    for nid in world.nodes.ids() {
        // A guest's connection goes where the guest is. That of a replica would like to, and so
        // a replica would rather be where its connection can be.
        if let (Some(dependent), Some(primary)) =
            (world.nodes[nid].connection, world.nodes[nid].container)
        {
            let inside = world.in_bundle(dependent);
            let coloc = Coloc {
                id: Text::new_static("#resource-with-container"),
                dependent,
                primary,
                score: if inside { 10_000 } else { INF },
                dependent_role: None,
                primary_role: None,
                attribute: None,
                influence: true,
            };
            world.constraints.colocate(coloc);
        }
    }
    for rid in world.rscs.ids() {
        let Kind::Group { colocated: true, .. } = world.rscs[rid].kind else {
            continue;
        };
        for two in world.rscs[rid].children.clone().windows(2) {
            let influence = world.rscs[two[1]].meta.critical;
            world.constraints.colocate(Coloc {
                id: Text::new_static("#group-members"),
                dependent: two[1],
                primary: two[0],
                score: INF,
                dependent_role: None,
                primary_role: None,
                attribute: None,
                influence,
            });
        }
    }
}
