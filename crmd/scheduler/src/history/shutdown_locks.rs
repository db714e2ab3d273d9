//! `shutdown-lock`: locks resources to a node until they start there again.

use crate::model::{HistoryCleanup, ResourceIdx, WorkingSet};

/// Releases obsolete locks and creates locks for nodes that are shutting down.
pub(crate) fn update_locks(world: &mut WorkingSet<'_>) {
    for rid in world.rscs.ids() {
        if !world.uses_shutdown_lock(rid) {
            continue;
        }
        let Some(nid) = world.rscs[rid].lock_node else {
            lock_if_shutting_down(world, rid);
            continue;
        };
        // A start on the lock's node clears the lock; a resource that runs elsewhere needs a cleanup action.
        let running_on = &world.rscs[rid].running_on;
        let elsewhere = !running_on.is_empty() && !running_on.contains(&nid);
        if !running_on.is_empty() || world.nodes[nid].status.unclean {
            world.rscs[rid].lock_node = None;
        }
        if elsewhere {
            world.cleanups.push(HistoryCleanup::ClearShutdownLock { rid, nid });
        }
    }
}

/// Locks a resource to its node if that node is shutting down gracefully.
fn lock_if_shutting_down(world: &mut WorkingSet<'_>, rid: ResourceIdx) {
    let rsc = &world.rscs[rid];
    let [nid] = rsc.running_on[..] else { return };
    let node = &world.nodes[nid];
    if !rsc.is_managed()
        || !node.status.shutdown
        || !node.status.is_online_clean()
        || node.is_remote()
    {
        return;
    }
    let limit = (world.props.shutdown_lock_limit_ms / 1000) as i64;
    let until = node.shutdown_at.unwrap_or(world.now).saturating_add(limit);
    if limit > 0 {
        if world.now > until {
            return;
        }
        world.resolver.recheck_at(until.saturating_add(1));
    }
    world.rscs[rid].lock_node = Some(nid);
}
