//! `shutdown-lock`: locks resources to a node until they start there again.

use crate::model::{Chore, Rid, World};

/// Releases obsolete locks and creates locks for nodes that are shutting down.
pub(crate) fn renew(world: &mut World<'_>) {
    for rid in world.rscs.ids() {
        if !world.is_lockable(rid) {
            continue;
        }
        let Some(nid) = world.rscs[rid].lock_node else {
            lock(world, rid);
            continue;
        };
        // The record of a start there clears the lock.
        let running_on = &world.rscs[rid].running_on;
        let elsewhere = !running_on.is_empty() && !running_on.contains(&nid);
        if !running_on.is_empty() || world.nodes[nid].found.unclean {
            world.rscs[rid].lock_node = None;
        }
        if elsewhere {
            world.chores.push(Chore::LiftLock { rid, nid });
        }
    }
}

/// Locks a resource to its node if that node is shutting down gracefully.
fn lock(world: &mut World<'_>, rid: Rid) {
    let rsc = &world.rscs[rid];
    let [nid] = rsc.running_on[..] else { return };
    let node = &world.nodes[nid];
    if !rsc.is_managed() || !node.found.shutdown || !node.found.is_sound() || node.is_remote() {
        return;
    }
    let limit = (world.opts.shutdown_lock_limit_ms / 1000) as i64;
    let until = node.shutdown_at.unwrap_or(world.now).saturating_add(limit);
    if limit > 0 {
        if world.now > until {
            return;
        }
        world.values.wake_at(until.saturating_add(1));
    }
    world.rscs[rid].lock_node = Some(nid);
}
