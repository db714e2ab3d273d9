//! Reserves `promoted-max` slots for unmanaged instances that are or may be promoted, regardless of their rank.

use rota_cib::constraint::Role;

use super::promote::is_promoted_unmanaged;
use crate::assign::Assignment;
use crate::model::ResourceIdx;
use crate::options::LiveRule;

/// The promotion slots of one clone, updated as its instances are visited in rank order.
pub(super) struct PromotionSlots {
    /// The clone's `promoted-max`.
    max: usize,
    /// Slots reserved for instances that have not been counted as promoted yet.
    reserved: usize,
    /// Whether more instances are or may be promoted than `promoted-max` allows.
    is_over_limit: bool,
}

impl PromotionSlots {
    /// Counts the reserved slots before any instance is visited.
    pub(super) fn new(world: &Assignment<'_>, order: &[(i32, ResourceIdx)], max: usize) -> Self {
        let instances = || order.iter().map(|&(_, child)| child);
        let reserved = instances().filter(|&child| reserves_slot(world, child)).count();
        let healthy = instances().filter(|&child| is_healthy_promoted(world, child)).count();
        Self { max, reserved, is_over_limit: reserved > 0 && reserved + healthy > max }
    }

    /// Whether the next instance may be promoted, given that `promoted` earlier ones are. If the limit is already
    /// exceeded, healthy promoted instances keep their role and no other is promoted.
    pub(super) fn has_slot_for(
        &mut self,
        world: &Assignment<'_>,
        child: ResourceIdx,
        promoted: usize,
    ) -> bool {
        if is_promoted_unmanaged(world, child) {
            self.reserved = self.reserved.saturating_sub(1);
            return true;
        }
        if self.is_over_limit {
            is_healthy_promoted(world, child)
        } else {
            promoted + self.reserved < self.max
        }
    }
}

/// Whether a primitive is unmanaged and its role is unknown, so that it may be promoted.
pub(crate) fn may_be_promoted(world: &Assignment<'_>, leaf: ResourceIdx) -> bool {
    world.rscs[leaf].role_is_unknown && !world.rscs[leaf].is_managed()
}

fn reserves_slot(world: &Assignment<'_>, child: ResourceIdx) -> bool {
    let is_uncertain = || world.leaves(child).iter().any(|&leaf| may_be_promoted(world, leaf));
    world.options.applies(LiveRule::CompleteRecovery)
        && (is_promoted_unmanaged(world, child) || is_uncertain())
}

fn is_healthy_promoted(world: &Assignment<'_>, child: ResourceIdx) -> bool {
    world.rscs[child].role == Role::Promoted
        && !reserves_slot(world, child)
        && !world.leaves(child).iter().any(|&leaf| world.rscs[leaf].has_failed())
}
