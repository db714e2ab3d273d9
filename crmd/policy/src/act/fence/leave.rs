//! Graceful node shutdown.

use rota_cib::constraint::Role;

use crate::act::actions::{Actions, Aid, Verb, blank, edge};
use crate::assign::Assignment;
use crate::model::{Nid, NodeSort};

/// Creates a shutdown action for each node that requested one, ordered after the stops on that node.
pub(super) fn shutdowns(world: &Assignment<'_>, acts: &mut Actions, fences: &[(Nid, Aid)]) {
    let mut leaves: Vec<(Nid, Aid)> = Vec::new();
    for (nid, node) in world.nodes.each() {
        let leaving = world.presence[nid].online
            && world.presence[nid].shutdown
            && !world.presence[nid].unclean
            && (matches!(node.sort, NodeSort::Member | NodeSort::Ping)
                || node.connects_itself() && !node.pending);
        if !leaving {
            continue;
        }
        let mut act = blank(None, Verb::Shutdown, Some(nid));
        act.optional = false;
        let aid = acts.add(act);
        for other in acts.of_node.get(&nid).cloned().unwrap_or_default() {
            let a = &acts.acts[other];
            if a.verb == Verb::Stop {
                // A failed stop blocks the shutdown; an unmanaged resource does not.
                let unmanaged = a.rid.is_some_and(|r| {
                    let rsc = &world.rscs[r];
                    let is_kept = rsc.maintenance || (node.maintenance && !rsc.has_failed());
                    !rsc.is_managed() && (is_kept || !rsc.is_blocked()) && rsc.role > Role::Stopped
                });
                if !unmanaged {
                    acts.order(other, aid, edge::NEEDS | edge::QUIET);
                }
            }
        }
        for &(other, fence) in fences {
            if world.dc == Some(nid) || other == nid {
                acts.order(fence, aid, edge::ORDER);
            }
        }
        leaves.push((nid, aid));
    }
    // The DC shuts down last, so that the other shutdowns complete.
    let Some(&(_, dc)) = leaves.iter().find(|(n, _)| Some(*n) == world.dc) else { return };
    for &(_, aid) in &leaves {
        acts.order(aid, dc, edge::ORDER);
    }
}
