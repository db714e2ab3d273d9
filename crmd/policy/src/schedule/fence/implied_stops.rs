//! Actions that fencing implies, and actions that wait for it.

use crate::assign::Assignment;
use crate::model::{NodeIdx, Requires, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, edge};

/// Turns stops and demotes on a fenced node into pseudo-actions that follow the fencing.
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
                // The implied stop of a fence device need not wait for the fencing.
                let is_device = world.is_fence_device(rid);
                let device = if is_device { edge::NOT_IN_GRAPH } else { edge::ORDER };
                acts.order(
                    fence,
                    aid,
                    edge::IMPLIES_THEN | edge::BLOCKS_THEN | edge::NO_REASON | device,
                );
                // Stops on other nodes also follow the fencing, unless the resource failed there and is being
                // recovered. So does the stop of its group or clone.
                for stop in
                    acts.find_all(rid, ActionKind::Stop).into_iter().filter(|_| stops && !is_device)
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
                    if stops && !is_device { outermost_collective(world, rid) } else { None };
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

/// The outermost clone or group that contains a resource.
pub(super) fn outermost_collective(
    world: &Assignment<'_>,
    rid: ResourceIdx,
) -> Option<ResourceIdx> {
    let parent = |rid: ResourceIdx| world.rscs[rid].parent.filter(|&p| !world.rscs[p].is_bundle());
    let first = parent(rid)?;
    Some(parent(first).unwrap_or(first))
}

/// Orders starts and promotions after the fencing, according to each resource's `requires`.
pub(super) fn order_starts_after_fencing(
    world: &Assignment<'_>,
    acts: &mut Actions,
    nid: NodeIdx,
    fence: ActionIdx,
) {
    for rid in world.rscs.ids() {
        let rsc = &world.rscs[rid];
        if !rsc.is_primitive() {
            continue;
        }
        let waits = match rsc.meta.requires {
            // Unrelated resources do not wait for a remote node: among thousands, one is often lost and unfenceable.
            _ if world.nodes[nid].is_native_remote && !may_run_on(world, rid, nid) => false,
            Requires::Fencing | Requires::Unfencing => true,
            Requires::Quorum => {
                !rsc.known_on.contains(&nid) && world.placement[rid].scores[nid].is_candidate
            }
            Requires::Nothing => false,
        };
        if !waits {
            continue;
        }
        for verb in [ActionKind::Start, ActionKind::Promote] {
            for aid in acts.find_all(rid, verb) {
                if rsc.meta.requires != Requires::Quorum || verb == ActionKind::Start {
                    acts.order(fence, aid, edge::BLOCKS_THEN);
                }
            }
        }
    }
}

/// Whether a resource or another instance of its clone is active on a node, or has to be probed there.
fn may_run_on(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let owner = world.instance_owner(rid).unwrap_or(rid);
    world.nodes[nid].running.iter().any(|&it| world.instance_owner(it).unwrap_or(it) == owner)
        || world.nodes[nid].discovery_enabled
            && crate::schedule::probe::needs_probe(world, rid, nid)
}
