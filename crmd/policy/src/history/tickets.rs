//! What the loss of a ticket does to nodes, and to what runs. (To scores: `assign/tickets.rs`.)

use rota_cib::constraint::{LossPolicy, Role};

use crate::model::{Rid, TicketC, World};

/// Fences and freezes for tickets that are gone.
pub(crate) fn apply(world: &mut World<'_>) {
    for need in world.constraints.tickets.clone() {
        if world.ticket(&need.ticket).granted {
            continue;
        }
        for leaf in world.leaves(need.rid) {
            lost(world, leaf, &need);
        }
    }
}

fn lost(world: &mut World<'_>, rid: Rid, need: &TicketC) {
    let rsc = &mut world.rscs[rid];
    match need.loss {
        _ if rsc.running_on.is_empty() => {}
        LossPolicy::Stop | LossPolicy::Demote => {}
        // Where it is but unpromoted the ticket was of no use.
        LossPolicy::Fence if need.role == Some(Role::Promoted) && rsc.role != Role::Promoted => {}
        LossPolicy::Fence => {
            for nid in rsc.running_on.clone() {
                // On a node that cannot be spared it is just stopped.
                if !world.asked.needed.contains(&world.nodes[nid].name) {
                    world.fence(nid, "deadman ticket was lost");
                }
            }
        }
        LossPolicy::Freeze => {
            rsc.control.block();
        }
    }
}
