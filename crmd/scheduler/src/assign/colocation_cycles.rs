//! Colocation cycles, in which one resource must be placed before its primary.
//!
//! If the colocation is mandatory and the primary's placement then violates it, Pacemaker executes the transition
//! anyway. Rota bans the dependent from that node and repeats the placement.

use super::assignment::Assignment;
use super::colocate::nodes_match;
use super::state::UnappliedColocation;
use crate::model::{Coloc, NodeIdx, ResourceIdx};

/// The dependent's assigned node, if it violates the colocation.
pub(super) fn violating_node(
    world: &Assignment<'_>,
    unapplied: UnappliedColocation,
) -> Option<NodeIdx> {
    let (coloc, dependent) = (&world.constraints.colocations[unapplied.coloc], unapplied.dependent);
    let node =
        world.placement[dependent].assigned.filter(|_| world.rscs[dependent].is_managed())?;
    // Skip clones, whose nodes and roles are uncertain until all instances are placed.
    let is_single =
        |rid: ResourceIdx| world.max_per_node(rid).is_none() && world.instance_owner(rid).is_none();
    if !is_single(dependent) || !is_single(coloc.primary) || has_opposite_colocation(world, coloc) {
        return None;
    }
    let stays = |rid: ResourceIdx, nid: NodeIdx| world.rscs[rid].running_on.contains(&nid);
    let is_wrong = |primary: ResourceIdx| {
        world.placement[primary].assigned.is_some_and(|primary_node| {
            nodes_match(world, Some(coloc), primary_node, node) == (coloc.score < 0)
                && !(stays(primary, primary_node) && stays(dependent, node))
        })
    };
    world.leaves(coloc.primary).into_iter().any(is_wrong).then_some(node)
}

/// Whether another colocation between the same two resources has the opposite score, so that no placement satisfies
/// both.
fn has_opposite_colocation(world: &Assignment<'_>, coloc: &Coloc) -> bool {
    let ends = [coloc.dependent, coloc.primary];
    let own =
        ends.iter().filter_map(|rid| world.constraints.colocs_by_dependent.get(rid)).flatten();
    own.map(|&i| &world.constraints.colocations[i])
        .any(|other| other.score == -coloc.score && ends.contains(&other.primary))
}
