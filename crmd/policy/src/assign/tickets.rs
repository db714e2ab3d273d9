//! Applies ticket constraints to placement and promotion.

use rota_cib::constraint::{LossPolicy, Role};

use crate::assign::Assignment;
use crate::model::Rid;

/// Applies the loss of tickets before anything is assigned.
pub(crate) fn apply(world: &mut Assignment<'_>) {
    for need in &world.facts.constraints.tickets {
        let info = world.ticket(&need.ticket);
        if info.granted && !info.standby {
            continue;
        }
        for leaf in world.leaves(need.rid) {
            if need.role == Some(Role::Promoted) {
                no_promotion(world, leaf);
            }
            missing(world, leaf, need, info.granted);
            world.mark(leaf, crate::assign::Source::Ticket);
        }
    }
}

/// Restricts a resource whose ticket is revoked or in standby.
fn missing(world: &mut Assignment<'_>, rid: Rid, need: &crate::model::TicketC, granted: bool) {
    let promoted_only = need.role == Some(Role::Promoted);
    if granted || world.rscs[rid].running_on.is_empty() {
        // A bundled resource stays assigned to its replica, and is shown as blocked by it.
        let is_shown = need.loss != LossPolicy::Stop || world.rscs[rid].promotable;
        if world.is_inside_of_replica(rid) && is_shown {
            return;
        }
        if !promoted_only || need.loss == LossPolicy::Stop {
            world.ban_all(rid);
        }
        return;
    }
    match need.loss {
        LossPolicy::Stop => world.ban_all(rid),
        LossPolicy::Demote => {
            if !promoted_only {
                world.ban_all(rid);
            }
        }
        // An unpromoted instance did not need the ticket.
        LossPolicy::Fence if promoted_only && world.rscs[rid].role != Role::Promoted => {}
        LossPolicy::Fence => world.ban_all(rid),
        LossPolicy::Freeze => {}
    }
}

/// Keeps an instance from being promoted anywhere.
fn no_promotion(world: &mut Assignment<'_>, rid: Rid) {
    world.no_promotion.insert(rid);
    if let Some(parent) = world.rscs[rid].parent
        && world.rscs[parent].is_group()
    {
        world.no_promotion.insert(parent);
    }
}
