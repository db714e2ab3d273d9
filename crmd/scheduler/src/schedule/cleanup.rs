//! Housekeeping actions: clearing failures, deleting history and lifting shutdown locks.

use crate::assign::Assignment;
use crate::model::{HistoryCleanup, NodeIdx, ResourceIdx};
use crate::options::LiveRule;
use crate::schedule::actions::{ActionIdx, ActionKind, ActionReason, Actions, edge, new_action};

/// Creates the housekeeping actions.
pub(crate) fn create_cleanups(world: &Assignment<'_>, acts: &mut Actions) {
    for cleanup in world.cleanups.iter().cloned().chain(std::mem::take(&mut acts.drift.cleanups)) {
        match cleanup {
            HistoryCleanup::ClearFailures { rid, nid, reason } => {
                if !world.presence[nid].online || world.presence[nid].unclean {
                    continue;
                }
                // Failures of an unmanaged resource are kept for the administrator. An inactive surplus instance only
                // holds the record for its clone.
                let rsc = &world.rscs[rid];
                let is_surplus = rsc.orphan && rsc.parent.is_some() && rsc.running_on.is_empty();
                let is_managed =
                    rsc.is_managed() || (is_surplus && rsc.meta.managed && !rsc.maintenance);
                if !is_managed {
                    continue;
                }
                clear_failures(world, acts, rid, nid, reason);
            }
            // The history of a failed orphan is kept for the administrator.
            HistoryCleanup::DeleteHistory { rid, nid } => {
                if !(world.rscs[rid].orphan && world.rscs[rid].has_failed())
                    && world.presence[nid].is_online_clean()
                    && acts.find(rid, ActionKind::Delete, Some(nid)).is_none()
                {
                    // Delete no history until the resource has stopped everywhere.
                    let delete = add_required_action(acts, rid, nid, ActionKind::Delete);
                    for stop in acts.find_all(rid, ActionKind::Stop) {
                        let here = acts.acts[stop].node == Some(nid);
                        let kind =
                            if here { edge::BLOCKS_THEN | edge::NO_REASON } else { edge::ORDER };
                        acts.order(stop, delete, kind);
                    }
                    for start in acts.find_all(rid, ActionKind::Start) {
                        acts.order(delete, start, edge::ORDER);
                    }
                }
            }
            HistoryCleanup::ClearShutdownLock { rid, nid } => {
                // The lock is in the CIB, so the node need not be online.
                let lift = add_required_action(acts, rid, nid, ActionKind::ClearShutdownLock);
                // Lifting the lock deletes the history on that node, so it must precede a new start.
                if let Some(start) = acts.find(rid, ActionKind::Start, Some(nid)) {
                    acts.order(lift, start, edge::ORDER);
                }
            }
        }
    }
    delete_orphan_history(world, acts);
}

/// Clears a resource's failures on a node, after its stop there and before any start.
fn clear_failures(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
    reason: &str,
) {
    let aid = add_required_action(acts, rid, nid, ActionKind::ClearFailures);
    acts.acts[aid].reason = Some(ActionReason::Described(reason.into()));
    for start in acts.find_all(rid, ActionKind::Start) {
        acts.order(aid, start, edge::ORDER);
    }
    for stop in acts.find_all(rid, ActionKind::Stop) {
        // A failed start may be the only evidence that an orphan is active. Clearing it first can lose the stop.
        if world.rscs[rid].orphan && !world.options.applies(LiveRule::CompleteRecovery) {
            acts.order(aid, stop, edge::ORDER);
        } else if acts.acts[stop].node == Some(nid) {
            acts.order(stop, aid, edge::ORDER);
        }
    }
}

/// Deletes the history of removed resources after they stop. Failures are kept for the administrator.
fn delete_orphan_history(world: &Assignment<'_>, acts: &mut Actions) {
    for rid in world.rscs.ids() {
        let rsc = &world.rscs[rid];
        if !(rsc.orphan || rsc.meta.remove_after_stop)
            || !rsc.is_primitive()
            || (rsc.orphan && rsc.parent.is_some())
            || rsc.has_failed()
        {
            continue;
        }
        for stop in acts.find_all(rid, ActionKind::Stop) {
            let Some(nid) = acts.acts[stop].node else { continue };
            if acts.acts[stop].optional || !world.can_run(nid) || !rsc.is_managed() {
                continue;
            }
            // Anonymous instances share one history per node, which the next instance there needs.
            let siblings = world
                .instance_owner(rid)
                .filter(|_| rsc.anonymous)
                .map(|clone| world.leaves(clone));
            if siblings
                .into_iter()
                .flatten()
                .any(|other| other != rid && world.placement[other].assigned == Some(nid))
            {
                continue;
            }
            let delete = add_required_action(acts, rid, nid, ActionKind::Delete);
            for other in acts.find_all(rid, ActionKind::Stop) {
                let kind =
                    if other == stop { edge::BLOCKS_THEN | edge::NO_REASON } else { edge::ORDER };
                acts.order(other, delete, kind);
            }
            for start in acts.find_all(rid, ActionKind::Start) {
                acts.order(delete, start, edge::ORDER);
            }
        }
    }
}

fn add_required_action(
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
    verb: ActionKind,
) -> ActionIdx {
    let mut act = new_action(Some(rid), verb, Some(nid));
    act.optional = false;
    let aid = acts.add(act);
    acts.by_node.entry(nid).or_default().push(aid);
    aid
}
