//! Which instance of a clone whose instances are alike is meant on a node.

use rustc_hash::FxHashMap;

use crate::assign::Assignment;
use crate::model::{Nid, Rid};

/// For each anonymous clone: which instance a node has, or knows, or will have.
///
/// A node may know an instance that is one too many, because all others run elsewhere. Nothing more is
/// looked for there then, unless a second promoted one might be found.
pub(super) fn instance_places(world: &Assignment<'_>) -> FxHashMap<(Rid, Nid), Rid> {
    let mut map = FxHashMap::default();
    for (rid, rsc) in world.rscs.each() {
        if !rsc.is_clone() || rsc.unique {
            continue;
        }
        let counts = |&&child: &&Rid| !(rsc.promotable && world.rscs[child].orphan);
        for &child in rsc.children.iter().filter(counts) {
            for leaf in world.leaves(child) {
                for &nid in &world.rscs[leaf].known_on {
                    map.entry((rid, nid)).or_insert(child);
                }
            }
        }
        for &child in &rsc.children {
            if let Some(nid) = world.choice[child].assigned {
                map.entry((rid, nid)).or_insert(child);
            }
        }
        for &child in &rsc.children {
            for &nid in &world.rscs[child].running_on {
                map.insert((rid, nid), child);
            }
        }
    }
    map
}
