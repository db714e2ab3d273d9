//! Fencing and freezing on ticket loss. For the effect on scores, see `assign/tickets.rs`.

use rota_cib::constraint::{LossPolicy, Role};

use crate::model::{ResourceIdx, TicketConstraint, WorkingSet};

/// Applies `loss-policy=fence` and `loss-policy=freeze` for revoked tickets.
pub(crate) fn apply_ticket_loss(world: &mut WorkingSet<'_>) {
    for constraint in world.constraints.tickets.clone() {
        if world.ticket(&constraint.ticket).granted {
            continue;
        }
        for leaf in world.leaves(constraint.rid) {
            apply_loss_policy(world, leaf, &constraint);
        }
    }
}

fn apply_loss_policy(world: &mut WorkingSet<'_>, rid: ResourceIdx, constraint: &TicketConstraint) {
    let rsc = &mut world.rscs[rid];
    match constraint.loss_policy {
        _ if rsc.running_on.is_empty() => {}
        LossPolicy::Stop | LossPolicy::Demote => {}
        // An unpromoted instance is not affected if only the promoted role needs the ticket.
        _ if constraint.role == Some(Role::Promoted) && rsc.role != Role::Promoted => {}
        LossPolicy::Fence => {
            for nid in rsc.running_on.clone() {
                // On a node that quorum depends on, the resource is only stopped.
                if !world.options.needed.contains(&world.nodes[nid].name) {
                    let trigger = crate::FenceTrigger::Ticket(constraint.ticket.clone());
                    world.nodes[nid].status.fence_trigger.get_or_insert(trigger);
                    world.mark_for_fencing(nid, "deadman ticket was lost");
                }
            }
        }
        LossPolicy::Freeze => {
            rsc.management.block();
        }
    }
}
