//! Reserves `promoted-max` slots for unmanaged instances that are or may be promoted, regardless of their rank.

use rota_cib::constraint::Role;

use super::promote::promoted_for_good;
use crate::asked::LiveRule;
use crate::assign::Assignment;
use crate::model::Rid;

/// The promotion slots of one clone, updated as its instances are visited in rank order.
pub(super) struct Seats {
    /// `promoted-max`.
    max: usize,
    /// Slots reserved for instances that have not been counted as promoted yet.
    held: usize,
    /// Whether more instances are or may be promoted than `promoted-max` allows.
    is_crowded: bool,
}

impl Seats {
    /// Counts the reserved slots before any instance is visited.
    pub(super) fn new(world: &Assignment<'_>, order: &[(i32, Rid)], max: usize) -> Self {
        let instances = || order.iter().map(|&(_, child)| child);
        let held = instances().filter(|&child| holds_one(world, child)).count();
        let serving = instances().filter(|&child| serves(world, child)).count();
        Self { max, held, is_crowded: held > 0 && held + serving > max }
    }

    /// Whether the next instance may be promoted, given that `promoted` earlier ones are. If the limit is already
    /// exceeded, healthy promoted instances keep their role and no other is promoted.
    pub(super) fn has_room_for(
        &mut self,
        world: &Assignment<'_>,
        child: Rid,
        promoted: usize,
    ) -> bool {
        if promoted_for_good(world, child) {
            self.held = self.held.saturating_sub(1);
            return true;
        }
        if self.is_crowded { serves(world, child) } else { promoted + self.held < self.max }
    }
}

/// Whether a primitive is unmanaged and its role is unknown, so that it may be promoted.
pub(crate) fn is_in_doubt(world: &Assignment<'_>, leaf: Rid) -> bool {
    world.rscs[leaf].role_is_open && !world.rscs[leaf].is_managed()
}

fn holds_one(world: &Assignment<'_>, child: Rid) -> bool {
    let is_doubted = || world.leaves(child).iter().any(|&leaf| is_in_doubt(world, leaf));
    world.asked.applies(LiveRule::CompleteRecovery)
        && (promoted_for_good(world, child) || is_doubted())
}

fn serves(world: &Assignment<'_>, child: Rid) -> bool {
    world.rscs[child].role == Role::Promoted
        && !holds_one(world, child)
        && !world.leaves(child).iter().any(|&leaf| world.rscs[leaf].has_failed())
}
