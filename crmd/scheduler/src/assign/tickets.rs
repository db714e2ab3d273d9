//! Applies ticket constraints to placement and promotion.

use rota_cib::constraint::{LossPolicy, Role};

use crate::assign::Assignment;
use crate::model::ResourceIdx;

/// Applies the loss of tickets before anything is assigned.
pub(crate) fn apply(world: &mut Assignment<'_>) {
    for constraint in &world.input.constraints.tickets {
        let info = world.ticket(&constraint.ticket);
        if info.granted && !info.standby {
            continue;
        }
        for leaf in world.leaves(constraint.rid) {
            if constraint.role == Some(Role::Promoted) {
                ban_promotion(world, leaf);
            }
            apply_loss_policy(world, leaf, constraint, info.granted);
            world.record_scores(leaf, crate::assign::ScoreSource::Ticket);
        }
    }
}

/// Restricts a resource whose ticket is revoked or in standby.
fn apply_loss_policy(
    world: &mut Assignment<'_>,
    rid: ResourceIdx,
    constraint: &crate::model::TicketConstraint,
    granted: bool,
) {
    let promoted_only = constraint.role == Some(Role::Promoted);
    if granted || world.rscs[rid].running_on.is_empty() {
        // A bundled resource stays assigned to its replica, and is shown as blocked by it.
        let is_shown = constraint.loss_policy != LossPolicy::Stop || world.rscs[rid].promotable;
        if world.runs_inside_replica(rid) && is_shown {
            return;
        }
        if !promoted_only || constraint.loss_policy == LossPolicy::Stop {
            world.ban_all(rid);
        }
        return;
    }
    match constraint.loss_policy {
        LossPolicy::Stop => world.ban_all(rid),
        LossPolicy::Demote => {
            if !promoted_only {
                world.ban_all(rid);
            }
        }
        // `loss-policy=fence` does not affect an unpromoted instance if only the promoted role needs the ticket.
        LossPolicy::Fence if promoted_only && world.rscs[rid].role != Role::Promoted => {}
        LossPolicy::Fence => world.ban_all(rid),
        LossPolicy::Freeze => {}
    }
}

/// Keeps an instance from being promoted anywhere.
fn ban_promotion(world: &mut Assignment<'_>, rid: ResourceIdx) {
    world.promotion_banned.insert(rid);
    if let Some(parent) = world.rscs[rid].parent
        && world.rscs[parent].is_group()
    {
        world.promotion_banned.insert(parent);
    }
}
