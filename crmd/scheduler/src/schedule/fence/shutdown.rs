//! Graceful node shutdown.

use rota_cib::constraint::Role;

use crate::assign::Assignment;
use crate::model::{NodeIdx, NodeType};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, edge, new_action};

/// Creates a shutdown action for each node that requested one, ordered after the stops on that node.
pub(super) fn create_shutdowns(
    world: &Assignment<'_>,
    acts: &mut Actions,
    fences: &[(NodeIdx, ActionIdx)],
) {
    let mut shutdowns: Vec<(NodeIdx, ActionIdx)> = Vec::new();
    for (nid, node) in world.nodes.enumerate() {
        let leaving = world.presence[nid].online
            && world.presence[nid].shutdown
            && !world.presence[nid].unclean
            && (matches!(node.kind, NodeType::Member | NodeType::Ping)
                || node.is_native_remote_host() && !node.pending);
        if !leaving {
            continue;
        }
        let mut act = new_action(None, ActionKind::Shutdown, Some(nid));
        act.optional = false;
        let aid = acts.add(act);
        for other in acts.by_node.get(&nid).cloned().unwrap_or_default() {
            let a = &acts.acts[other];
            if a.kind == ActionKind::Stop {
                // A failed stop blocks the shutdown; an unmanaged resource does not.
                let unmanaged = a.rid.is_some_and(|r| {
                    let rsc = &world.rscs[r];
                    let in_maintenance = rsc.maintenance || (node.maintenance && !rsc.has_failed());
                    !rsc.is_managed()
                        && (in_maintenance || !rsc.is_blocked())
                        && rsc.role > Role::Stopped
                });
                if !unmanaged {
                    acts.order(other, aid, edge::BLOCKS_THEN | edge::NO_REASON);
                }
            }
        }
        for &(other, fence) in fences {
            if world.dc == Some(nid) || other == nid {
                acts.order(fence, aid, edge::ORDER);
            }
        }
        shutdowns.push((nid, aid));
    }
    if world.is_cluster_stopping {
        // The members keep quorum until the remote nodes have stopped their resources.
        let (remotes, members): (Vec<_>, Vec<_>) =
            shutdowns.iter().copied().partition(|(nid, _)| world.nodes[*nid].is_remote());
        for (_, remote) in remotes {
            for &(_, member) in &members {
                acts.order(remote, member, edge::BLOCKS_THEN | edge::NO_REASON);
            }
        }
    }
    // The DC shuts down last, so that the other shutdowns complete.
    let Some(&(_, dc)) = shutdowns.iter().find(|(n, _)| Some(*n) == world.dc) else { return };
    for &(_, aid) in &shutdowns {
        acts.order(aid, dc, edge::ORDER);
    }
}
