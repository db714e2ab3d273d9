//! Actions that fencing implies, and actions that wait for it.

use crate::act::actions::{Actions, Aid, Verb, edge};
use crate::assign::Assignment;
use crate::model::{Nid, Requires, Rid};

/// Turns stops and demotes on a fenced node into pseudo-actions that follow the fencing.
pub(super) fn implied(world: &Assignment<'_>, acts: &mut Actions, nid: Nid, fence: Aid) {
    for aid in acts.of_node.get(&nid).cloned().unwrap_or_default() {
        let act = &acts.acts[aid];
        let Some(rid) = act.rid else { continue };
        match act.verb {
            Verb::Stop | Verb::Demote => {
                let act = &mut acts.acts[aid];
                act.pseudo = true;
                act.runnable = true;
                act.optional = false;
                let stops = act.verb == Verb::Stop;
                // The implied stop of a fence device need not wait for the fencing.
                let free = world.is_fencing(rid);
                let device = if free { edge::VOID } else { edge::ORDER };
                acts.order(fence, aid, edge::FORCES | edge::NEEDS | edge::QUIET | device);
                // Stops on other nodes also follow the fencing, unless the resource failed there and is being
                // recovered. So does the stop of its group or clone.
                for stop in acts.all(rid, Verb::Stop).into_iter().filter(|_| stops && !free) {
                    let failed = &world.rscs[rid].stops_for_failure;
                    let hurries = |n: Nid| failed.contains(&n) && world.choice[rid].is_to_run();
                    let waits = |n: Nid| !acts.fences.contains_key(&n) && !hurries(n);
                    if acts.acts[stop].node.is_some_and(waits) {
                        acts.order(fence, stop, edge::ORDER);
                    }
                }
                let whole = if stops && !free { whole(world, rid) } else { None };
                for stop in whole.map(|r| acts.all(r, Verb::Stop)).into_iter().flatten() {
                    acts.order(fence, stop, edge::ORDER);
                }
                let asks = rota_cib::options::NOTIFY.of(&world.rscs[rid].meta.pairs);
                if stops && (asks || world.rscs[rid].notify) {
                    crate::act::notify::fenced(world, acts, rid, fence);
                }
            }
            // A remote or guest node that comes back is monitored again.
            Verb::Monitor if act.interval > 0 && world.nodes[nid].is_remote() => {}
            Verb::Cancel | Verb::Delete | Verb::Monitor => {
                acts.acts[aid].runnable = false;
            }
            _ => {}
        }
    }
}

/// The outermost clone or group that contains a resource.
pub(super) fn whole(world: &Assignment<'_>, rid: Rid) -> Option<Rid> {
    let parent = |rid: Rid| world.rscs[rid].parent.filter(|&p| !world.rscs[p].is_bundle());
    let first = parent(rid)?;
    Some(parent(first).unwrap_or(first))
}

/// Orders starts and promotions after the fencing, according to each resource's `requires`.
pub(super) fn starts_wait(world: &Assignment<'_>, acts: &mut Actions, nid: Nid, fence: Aid) {
    for rid in world.rscs.ids() {
        let rsc = &world.rscs[rid];
        if !rsc.is_primitive() {
            continue;
        }
        let waits = match rsc.meta.requires {
            // Among thousands of compute hosts one is often lost, and its fence device may be dead.
            _ if world.nodes[nid].is_enrolled && !may_run_on(world, rid, nid) => false,
            Requires::Fencing | Requires::Unfencing => true,
            Requires::Quorum => {
                !rsc.known_on.contains(&nid) && world.choice[rid].allowed[nid].present
            }
            Requires::Nothing => false,
        };
        if !waits {
            continue;
        }
        for verb in [Verb::Start, Verb::Promote] {
            for aid in acts.all(rid, verb) {
                if rsc.meta.requires != Requires::Quorum || verb == Verb::Start {
                    acts.order(fence, aid, edge::NEEDS);
                }
            }
        }
    }
}

/// Whether a resource or another instance of its clone is active on a node, or has to be probed there.
fn may_run_on(world: &Assignment<'_>, rid: Rid, nid: Nid) -> bool {
    let owner = world.instance_owner(rid).unwrap_or(rid);
    world.nodes[nid].running.iter().any(|&it| world.instance_owner(it).unwrap_or(it) == owner)
        || world.nodes[nid].discovery && crate::act::probe::is_wanted(world, rid, nid)
}
