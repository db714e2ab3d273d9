//! Colocation cycles, in which one resource must be placed before its primary.
//!
//! If the colocation is mandatory and the primary's placement then violates it, Pacemaker executes the transition
//! anyway. Rota bans the dependent from that node and repeats the placement.

use super::assignment::Assignment;
use super::colocate::same_place;
use super::scratch::Unheard;
use crate::model::{Coloc, Nid, Rid};

/// The dependent's assigned node, if it violates the colocation.
pub(super) fn wrong_node(world: &Assignment<'_>, unheard: Unheard) -> Option<Nid> {
    let (coloc, dependent) = (&world.constraints.colocations[unheard.coloc], unheard.dependent);
    let here = world.choice[dependent].assigned.filter(|_| world.rscs[dependent].is_managed())?;
    // Clone instances have several nodes and roles, which are uncertain until all are placed.
    let is_single = |rid: Rid| world.per_node(rid).is_none() && world.instance_owner(rid).is_none();
    if !is_single(dependent) || !is_single(coloc.primary) || is_contradicted(world, coloc) {
        return None;
    }
    let stays = |rid: Rid, nid: Nid| world.rscs[rid].running_on.contains(&nid);
    let is_wrong = |primary: Rid| {
        world.choice[primary].assigned.is_some_and(|there| {
            same_place(world, Some(coloc), there, here) == (coloc.score < 0)
                && !(stays(primary, there) && stays(dependent, here))
        })
    };
    world.leaves(coloc.primary).into_iter().any(is_wrong).then_some(here)
}

/// Whether another colocation between the same two resources has the opposite score, so that no placement satisfies
/// both.
fn is_contradicted(world: &Assignment<'_>, coloc: &Coloc) -> bool {
    let ends = [coloc.dependent, coloc.primary];
    let own = ends.iter().filter_map(|rid| world.constraints.depends.get(rid)).flatten();
    own.map(|&i| &world.constraints.colocations[i])
        .any(|other| other.score == -coloc.score && ends.contains(&other.primary))
}
