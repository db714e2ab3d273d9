//! Tracks the in-place recovery of failed promoted instances across transitions.
//!
//! PostgreSQL's agent recognizes an in-place recovery from the notification lists, and promotes without an election. If
//! the transition is replaced halfway, the next one would list the instance as a replica. The newly started instance
//! would then lose the election, and its latest changes.

use std::collections::BTreeSet;

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_types::NodeName;

use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};
use crate::schedule::actions::{ActionKind, Actions};

/// The promoted instances that this transition recovers in place.
pub(crate) fn in_place_recoveries(
    world: &Assignment<'_>,
    acts: &Actions,
) -> BTreeSet<(Text, NodeName)> {
    let rids = world.rscs.ids();
    let found = rids.filter(|&rid| world.rscs[rid].is_primitive()).filter_map(|rid| {
        let nid = promotion_node(acts, rid)?;
        let rsc = &world.rscs[rid];
        let was_here = rsc.role == Role::Promoted && rsc.running_on.contains(&nid);
        (was_here || is_already_recovering(world, rid, nid)).then(|| recovery_key(world, rid, nid))
    });
    found.collect()
}

/// The node on which an instance is promoted again after an earlier transition began its recovery.
pub(super) fn resumed_recovery_node(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: ResourceIdx,
) -> Option<NodeIdx> {
    let is_down = world.rscs[rid].role != Role::Promoted;
    promotion_node(acts, rid).filter(|&nid| is_down && is_already_recovering(world, rid, nid))
}

fn is_already_recovering(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    !world.options.recovering.is_empty()
        && world.options.recovering.contains(&recovery_key(world, rid, nid))
}

fn recovery_key(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> (Text, NodeName) {
    (world.rscs[rid].conf_id.clone(), NodeName(world.nodes[nid].name.clone()))
}

fn promotion_node(acts: &Actions, rid: ResourceIdx) -> Option<NodeIdx> {
    let all = acts.find_all(rid, ActionKind::Promote).into_iter().map(|aid| &acts.acts[aid]);
    all.filter(|act| !act.optional && act.runnable).find_map(|act| act.node)
}
