//! Orders the stops of deleted resources as the configuration did that still had them.

use rota_types::{OpKind, strip_instance_suffix};
use rustc_hash::FxHashMap;

use crate::assign::Assignment;
use crate::model::ResourceIdx;
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, edge};

/// Adds the orderings. They make no action required, so a deletion stops nothing that is still configured.
pub(super) fn apply(world: &Assignment<'_>, acts: &mut Actions) {
    if world.retained_orderings.is_empty() {
        return;
    }
    let mut instances: FxHashMap<&str, Vec<ResourceIdx>> = FxHashMap::default();
    for (rid, rsc) in world.rscs.enumerate().filter(|(_, it)| it.is_primitive()) {
        instances.entry(strip_instance_suffix(&rsc.conf_id)).or_default().push(rid);
    }
    for ordering in &world.retained_orderings {
        let find = |ids: &[rota_cib::Text], action: &str| -> Vec<ActionIdx> {
            let Some(kind) = ActionKind::from_kind(OpKind::from_name(action)) else {
                return Vec::new();
            };
            let all = ids.iter().filter_map(|id| instances.get(id.as_str())).flatten();
            all.flat_map(|&rid| acts.find_all(rid, kind)).collect()
        };
        let thens = find(&ordering.then, &ordering.then_action);
        for first in find(&ordering.first, &ordering.first_action) {
            for &then in &thens {
                // A plain edge gives way if the present configuration has the opposite order.
                acts.order(first, then, edge::ORDER);
                if ordering.is_mandatory {
                    acts.order(first, then, edge::BLOCKS_IF_REQUIRED | edge::NOT_IN_GRAPH);
                }
            }
        }
    }
}
