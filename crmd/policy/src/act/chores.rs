//! Housekeeping actions: clearing failures, deleting history and lifting shutdown locks.

use crate::act::actions::{ActionReason, Actions, Aid, Verb, blank, edge};
use crate::asked::LiveRule;
use crate::assign::Assignment;
use crate::model::{Chore, Nid, Rid};

/// Creates the housekeeping actions.
pub(crate) fn run(world: &Assignment<'_>, acts: &mut Actions) {
    for chore in world.chores.iter().cloned().chain(std::mem::take(&mut acts.compared.chores)) {
        match chore {
            Chore::ClearFailures { rid, nid, why } => {
                if !world.presence[nid].online || world.presence[nid].unclean {
                    continue;
                }
                // Failures of an unmanaged resource are kept for the administrator. An inactive surplus instance only
                // holds the record for its clone.
                let rsc = &world.rscs[rid];
                let is_spare = rsc.orphan && rsc.parent.is_some() && rsc.running_on.is_empty();
                let is_ours =
                    rsc.is_managed() || (is_spare && rsc.meta.managed && !rsc.maintenance);
                if !is_ours {
                    continue;
                }
                clear(world, acts, rid, nid, why);
            }
            // The history of a failed orphan is kept for the administrator.
            Chore::DeleteHistory { rid, nid } => {
                if !(world.rscs[rid].orphan && world.rscs[rid].has_failed())
                    && world.presence[nid].is_sound()
                    && acts.find(rid, Verb::Delete, Some(nid)).is_none()
                {
                    // Delete no history until the resource has stopped everywhere.
                    let delete = simple(acts, rid, nid, Verb::Delete);
                    for stop in acts.all(rid, Verb::Stop) {
                        let here = acts.acts[stop].node == Some(nid);
                        let kind = if here { edge::NEEDS | edge::QUIET } else { edge::ORDER };
                        acts.order(stop, delete, kind);
                    }
                    for start in acts.all(rid, Verb::Start) {
                        acts.order(delete, start, edge::ORDER);
                    }
                }
            }
            Chore::LiftLock { rid, nid } => {
                // The lock is in the CIB, so the node need not be online.
                let lift = simple(acts, rid, nid, Verb::LiftLock);
                // Lifting the lock deletes the history on that node, so it must precede a new start.
                if let Some(start) = acts.find(rid, Verb::Start, Some(nid)) {
                    acts.order(lift, start, edge::ORDER);
                }
            }
        }
    }
    removed(world, acts);
}

/// Clears a resource's failures on a node, after its stop there and before any start.
fn clear(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, nid: Nid, why: &str) {
    let aid = simple(acts, rid, nid, Verb::ClearFailures);
    acts.acts[aid].reason = Some(ActionReason::Described(why.into()));
    for start in acts.all(rid, Verb::Start) {
        acts.order(aid, start, edge::ORDER);
    }
    for stop in acts.all(rid, Verb::Stop) {
        // A failed start may be the only evidence that an orphan is active. Clearing it first can lose the stop.
        if world.rscs[rid].orphan && !world.asked.applies(LiveRule::CompleteRecovery) {
            acts.order(aid, stop, edge::ORDER);
        } else if acts.acts[stop].node == Some(nid) {
            acts.order(stop, aid, edge::ORDER);
        }
    }
}

/// Deletes the history of removed resources after they stop. Failures are kept for the administrator.
fn removed(world: &Assignment<'_>, acts: &mut Actions) {
    for rid in world.rscs.ids() {
        let rsc = &world.rscs[rid];
        if !(rsc.orphan || rsc.meta.remove_after_stop)
            || !rsc.is_primitive()
            || (rsc.orphan && rsc.parent.is_some())
            || rsc.has_failed()
        {
            continue;
        }
        for stop in acts.all(rid, Verb::Stop) {
            let Some(nid) = acts.acts[stop].node else { continue };
            if acts.acts[stop].optional || !world.can_run(nid) || !rsc.is_managed() {
                continue;
            }
            // Anonymous instances share one history per node, which the next instance there needs.
            let alike = world
                .instance_owner(rid)
                .filter(|_| rsc.anonymous)
                .map(|clone| world.leaves(clone));
            if alike
                .into_iter()
                .flatten()
                .any(|other| other != rid && world.choice[other].assigned == Some(nid))
            {
                continue;
            }
            let delete = simple(acts, rid, nid, Verb::Delete);
            for other in acts.all(rid, Verb::Stop) {
                let kind = if other == stop { edge::NEEDS | edge::QUIET } else { edge::ORDER };
                acts.order(other, delete, kind);
            }
            for start in acts.all(rid, Verb::Start) {
                acts.order(delete, start, edge::ORDER);
            }
        }
    }
}

fn simple(acts: &mut Actions, rid: Rid, nid: Nid, verb: Verb) -> Aid {
    let mut act = blank(Some(rid), verb, Some(nid));
    act.optional = false;
    let aid = acts.add(act);
    acts.of_node.entry(nid).or_default().push(aid);
    aid
}
