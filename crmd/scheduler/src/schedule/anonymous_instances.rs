//! Selects the instance that represents an anonymous clone on a node.

use rustc_hash::FxHashMap;

use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};

/// Maps each anonymous clone and node to the instance that is active, known or assigned there.
///
/// The instance whose state is known may be beyond `clone-max`, if all others run elsewhere. The node is then not
/// probed again, unless the probe could find a second promoted instance.
pub(super) fn instances_by_node(
    world: &Assignment<'_>,
) -> FxHashMap<(ResourceIdx, NodeIdx), ResourceIdx> {
    let mut map = FxHashMap::default();
    for (rid, rsc) in world.rscs.enumerate() {
        if !rsc.is_clone() || rsc.unique {
            continue;
        }
        let counts = |&&child: &&ResourceIdx| !(rsc.promotable && world.rscs[child].orphan);
        for &child in rsc.children.iter().filter(counts) {
            for leaf in world.leaves(child) {
                for &nid in &world.rscs[leaf].known_on {
                    map.entry((rid, nid)).or_insert(child);
                }
            }
        }
        for &child in &rsc.children {
            if let Some(nid) = world.placement[child].assigned {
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
