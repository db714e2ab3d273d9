//! Fencing and freezing on ticket loss. For the effect on scores, see `assign/tickets.rs`.

use rota_cib::constraint::{LossPolicy, Role};

use crate::model::{Rid, TicketC, World};

/// Applies `loss-policy=fence` and `loss-policy=freeze` for revoked tickets.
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
        // An unpromoted instance did not need the ticket.
        LossPolicy::Fence if need.role == Some(Role::Promoted) && rsc.role != Role::Promoted => {}
        LossPolicy::Fence => {
            for nid in rsc.running_on.clone() {
                // On a node that quorum depends on, the resource is only stopped.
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
