//! Colocations in a circle: somebody has to choose before the one that it depends on.
//!
//! Where that is a mandatory colocation, and the other one then chooses against it, the plan would start
//! something in the wrong company. (Pacemaker carries it out.) The dependent is
//! kept off that node then, and all choose again.

use super::assignment::Assignment;
use super::colocate::same_place;
use super::scratch::Unheard;
use crate::model::{Coloc, Nid, Rid};

/// The node on which the dependent would come to be against the colocation, if it would.
pub(super) fn wrong_node(world: &Assignment<'_>, unheard: Unheard) -> Option<Nid> {
    let (coloc, dependent) = (&world.constraints.colocations[unheard.coloc], unheard.dependent);
    let here = world.choice[dependent].assigned.filter(|_| world.rscs[dependent].is_managed())?;
    // Instances have several places and roles; between them nothing is certain before all have chosen.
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

/// Whether the same two must be together by one colocation and apart by another: no place is right then.
fn is_contradicted(world: &Assignment<'_>, coloc: &Coloc) -> bool {
    let ends = [coloc.dependent, coloc.primary];
    let own = ends.iter().filter_map(|rid| world.constraints.depends.get(rid)).flatten();
    own.map(|&i| &world.constraints.colocations[i])
        .any(|other| other.score == -coloc.score && ends.contains(&other.primary))
}
