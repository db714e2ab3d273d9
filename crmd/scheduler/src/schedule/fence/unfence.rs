//! Unfencing actions and their orderings.

use rota_execution::transition::FenceAction;

use crate::assign::Assignment;
use crate::model::{NodeIdx, NodeType, Requires, ResourceIdx};
use crate::nvset_resolver::get;
use crate::schedule::actions::{
    ActionDetails, ActionIdx, ActionKind, ActionReason, Actions, Dependency, edge, new_action,
};

/// Creates unfencing actions for the nodes that need one before probes and starts.
pub(super) fn schedule_unfencing(world: &Assignment<'_>, acts: &mut Actions) {
    if !world.props.fencing_enabled {
        return;
    }
    if !world.rscs.ids().any(|rid| world.rscs[rid].is_primitive() && provides_unfencing(world, rid))
    {
        return;
    }
    for (nid, node) in world.nodes.enumerate() {
        let is_unfenced = node
            .attributes
            .get("#node-unfenced")
            .is_some_and(|v| rota_cib::value::lenient_integer(v).unwrap_or(0) > 0);
        let repeat_reason =
            acts.drift.nodes_to_unfence.iter().find(|(n, _)| *n == nid).map(|(_, reason)| *reason);
        let wanted = world.presence[nid].is_online_clean()
            && !node.pending
            && !world.presence[nid].shutdown
            && node.kind != NodeType::Ping
            && !(node.is_native_remote && node.kind == NodeType::Guest)
            && (!is_unfenced || repeat_reason.is_some())
            && !acts.fence_by_node.contains_key(&nid);
        if !wanted {
            continue;
        }
        let mut act = new_action(None, ActionKind::Fence, Some(nid));
        // A node is first unfenced only when a probe or start there needs it.
        act.optional = !is_unfenced || repeat_reason.is_none();
        act.reason = repeat_reason
            .filter(|_| is_unfenced)
            .map(|reason| ActionReason::Described(reason.into()));
        act.details = Some(Box::new(ActionDetails {
            fence: Some(FenceAction::On),
            ..ActionDetails::default()
        }));
        let aid = acts.add(act);
        acts.fence_by_node.insert(nid, aid);
        order_around_unfencing(world, acts, nid, aid);
    }
}

/// Orders a node's actions around its unfencing, and requires the unfencing if a probe or start needs it.
fn order_around_unfencing(
    world: &Assignment<'_>,
    acts: &mut Actions,
    nid: NodeIdx,
    aid: ActionIdx,
) {
    for other in acts.by_node.get(&nid).cloned().unwrap_or_default() {
        let Some(rid) = acts.acts[other].rid else { continue };
        let verb = acts.acts[other].kind;
        if world.rscs[rid].meta.requires != Requires::Unfencing && !provides_unfencing(world, rid) {
            continue;
        }
        let probes = acts.acts[other].details.as_ref().is_some_and(|e| e.is_probe);
        match verb {
            // A resource that started before the unfencing is restarted.
            ActionKind::Start => {
                acts.order(
                    aid,
                    other,
                    edge::BLOCKS_THEN | edge::IMPLIES_THEN | edge::IMPLIES_FIRST,
                );
            }
            ActionKind::Stop if provides_unfencing(world, rid) => {}
            ActionKind::Stop => acts.order(other, aid, edge::ORDER),
            ActionKind::Monitor if probes => {
                acts.order(aid, other, edge::BLOCKS_THEN | edge::IMPLIES_FIRST | edge::NO_REASON);
            }
            // A recurring monitor is already ordered after the start.
            ActionKind::Monitor => {
                acts.order(aid, other, edge::BLOCKS_THEN | edge::NO_REASON | edge::NOT_IN_GRAPH)
            }
            ActionKind::Promote => acts.order(aid, other, edge::BLOCKS_THEN | edge::NO_REASON),
            _ => continue,
        }
        let wanted = verb == ActionKind::Start || probes && !acts.acts[other].optional;
        if wanted && acts.acts[aid].optional {
            let reason = acts.format_reason(world, other, Dependency::RequiredBy);
            acts.acts[aid].optional = false;
            acts.acts[aid].reason = Some(reason);
        }
    }
}

/// Whether a resource is a fence device that provides unfencing.
pub(crate) fn provides_unfencing(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    world.is_fence_device(rid)
        && get(&world.rscs[rid].meta.pairs, "provides").is_some_and(|v| v == "unfencing")
}
