//! Actions that fencing implies, and actions that wait for it.

use crate::assign::Assignment;
use crate::model::{NodeIdx, NodeType, Requires, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, edge};
use crate::schedule::probe::{is_state_known, needs_probe};

/// Turns stops and demotes on a fenced node into pseudo-actions that follow the fencing, if they require it.
pub(super) fn imply_stops(
    world: &Assignment<'_>,
    acts: &mut Actions,
    nid: NodeIdx,
    fence: ActionIdx,
) {
    for aid in acts.by_node.get(&nid).cloned().unwrap_or_default() {
        let act = &acts.acts[aid];
        let Some(rid) = act.rid else { continue };
        match act.kind {
            ActionKind::Stop | ActionKind::Demote => {
                let act = &mut acts.acts[aid];
                act.pseudo = true;
                act.runnable = true;
                act.optional = false;
                let stops = act.kind == ActionKind::Stop;
                let awaits_fencing = stop_awaits_fencing(world, rid, nid);
                let ordering = if awaits_fencing { edge::ORDER } else { edge::NOT_IN_GRAPH };
                acts.order(
                    fence,
                    aid,
                    edge::IMPLIES_THEN | edge::BLOCKS_THEN | edge::NO_REASON | ordering,
                );
                // Stops on other nodes also follow the fencing, unless the resource failed there and is being
                // recovered. So does the stop of its group or clone.
                for stop in acts
                    .find_all(rid, ActionKind::Stop)
                    .into_iter()
                    .filter(|_| stops && awaits_fencing)
                {
                    let failed = &world.rscs[rid].must_stop_on;
                    let is_recovering =
                        |n: NodeIdx| failed.contains(&n) && world.placement[rid].will_run();
                    let waits =
                        |n: NodeIdx| !acts.fence_by_node.contains_key(&n) && !is_recovering(n);
                    if acts.acts[stop].node.is_some_and(waits) {
                        acts.order(fence, stop, edge::ORDER);
                    }
                }
                let collective =
                    if stops && awaits_fencing { outermost_collective(world, rid) } else { None };
                for stop in
                    collective.map(|r| acts.find_all(r, ActionKind::Stop)).into_iter().flatten()
                {
                    acts.order(fence, stop, edge::ORDER);
                }
                let notifies =
                    rota_cib::options::NOTIFY.get_or_default(&world.rscs[rid].meta.pairs);
                if stops && (notifies || world.rscs[rid].notify) {
                    crate::schedule::notify::notify_peers_of_fencing(world, acts, rid, fence);
                }
            }
            // A remote or guest node that comes back is monitored again.
            ActionKind::Monitor if act.interval_ms > 0 && world.nodes[nid].is_remote() => {}
            ActionKind::Cancel | ActionKind::Delete | ActionKind::Monitor => {
                acts.acts[aid].runnable = false;
            }
            _ => {}
        }
    }
}

/// Whether a resource counts as stopped on a node only once that node is fenced.
fn stop_awaits_fencing(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let (rsc, node) = (&world.rscs[rid], &world.nodes[nid]);
    // The resources behind a connection or inside a container may require fencing.
    let hosts_resources = rsc.remote_node.is_some() || !rsc.contained.is_empty();
    // An online node still runs its resources, for example after a failed stop.
    let is_lost = !node.status.online && node.kind != NodeType::Guest;
    let may_skip_fencing = matches!(rsc.meta.requires, Requires::Nothing | Requires::Quorum)
        && is_lost
        && !hosts_resources
        && !rsc.promotable;
    !may_skip_fencing && !world.is_fence_device(rid)
}

/// The outermost clone or group that contains a resource.
pub(super) fn outermost_collective(
    world: &Assignment<'_>,
    rid: ResourceIdx,
) -> Option<ResourceIdx> {
    let parent = |rid: ResourceIdx| world.rscs[rid].parent.filter(|&p| !world.rscs[p].is_bundle());
    let first = parent(rid)?;
    Some(parent(first).unwrap_or(first))
}

/// Orders promotions after the fencing, and starts according to each resource's `requires`.
pub(super) fn order_starts_after_fencing(
    world: &Assignment<'_>,
    acts: &mut Actions,
    nid: NodeIdx,
    fence: ActionIdx,
) {
    for rid in world.rscs.ids() {
        let rsc = &world.rscs[rid];
        // Among thousands of compute hosts one is often lost, and its fence device may be dead.
        if !rsc.is_primitive() || world.nodes[nid].is_native_remote && !may_run_on(world, rid, nid)
        {
            continue;
        }
        let start_waits = match rsc.meta.requires {
            Requires::Fencing | Requires::Unfencing => true,
            Requires::Quorum => {
                // As in Pacemaker, a member of a cloned group counts only its own history.
                let in_group = rsc.parent.is_some_and(|parent| world.rscs[parent].is_group());
                let is_known =
                    rsc.known_on.contains(&nid) || !in_group && is_state_known(world, rid, nid);
                !is_known && world.placement[rid].scores[nid].is_candidate
            }
            Requires::Nothing => false,
        };
        let promotion_waits = world.props.fencing_enabled;
        for (verb, waits) in
            [(ActionKind::Start, start_waits), (ActionKind::Promote, promotion_waits)]
        {
            for aid in acts.find_all(rid, verb).into_iter().filter(|_| waits) {
                acts.order(fence, aid, edge::BLOCKS_THEN);
            }
        }
    }
}

/// Whether a resource or another instance of its clone is active on a node, or has to be probed there.
fn may_run_on(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let owner = world.instance_owner(rid).unwrap_or(rid);
    world.nodes[nid].running.iter().any(|&it| world.instance_owner(it).unwrap_or(it) == owner)
        || world.nodes[nid].discovery_enabled && needs_probe(world, rid, nid)
}
