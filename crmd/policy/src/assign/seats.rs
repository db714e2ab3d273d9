//! Places among the promoted that are taken by instances to which nothing can be done, wherever those rank.

use rota_cib::constraint::Role;

use super::promote::promoted_for_good;
use crate::assign::Assignment;
use crate::model::Rid;

/// The places of one clone while its instances are gone through, the best first.
pub(super) struct Seats {
    /// `promoted-max`.
    max: usize,
    /// Taken by instances that have not been counted as promoted so far.
    held: usize,
    /// More are promoted, or may be, than there are places.
    is_crowded: bool,
}

impl Seats {
    /// Before the first of these instances.
    pub(super) fn new(world: &Assignment<'_>, order: &[(i32, Rid)], max: usize) -> Self {
        let instances = || order.iter().map(|&(_, child)| child);
        let held = instances().filter(|&child| holds_one(world, child)).count();
        let serving = instances().filter(|&child| serves(world, child)).count();
        Self { max, held, is_crowded: held > 0 && held + serving > max }
    }

    /// Whether the next instance may have the role, when `promoted` before it have it. Where there are too many
    /// already, who serves is not demoted for one that has failed, and nobody takes over from it.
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

/// Whether a primitive may be promoted for all that is known, and nobody will stop it.
pub(crate) fn is_in_doubt(world: &Assignment<'_>, leaf: Rid) -> bool {
    world.rscs[leaf].role_is_open && !world.rscs[leaf].is_managed()
}

fn holds_one(world: &Assignment<'_>, child: Rid) -> bool {
    let is_doubted = || world.leaves(child).iter().any(|&leaf| is_in_doubt(world, leaf));
    world.asked.awaits_recovery() && (promoted_for_good(world, child) || is_doubted())
}

fn serves(world: &Assignment<'_>, child: Rid) -> bool {
    world.rscs[child].role == Role::Promoted
        && !holds_one(world, child)
        && !world.leaves(child).iter().any(|&leaf| world.rscs[leaf].has_failed())
}
