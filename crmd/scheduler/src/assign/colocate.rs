//! Colocation scores.
//!
//! `select` selects the colocations that apply to a resource. `preferences` adds the dependents' preferences before the
//! primary is placed, and `dependent` restricts the dependent afterwards.

mod dependent;
mod preferences;
mod select;

use rota_cib::Text;
use rota_cib::constraint::Role;

use crate::assign::Assignment;
use crate::model::{Coloc, NodeIdx, ResourceIdx};

pub(crate) use dependent::{
    Partners, apply, colocate_with_primary, last_member_node, partners_by_host,
};
pub(crate) use preferences::{
    MergeParams, add_dependent_scores, has_influence, merge_scores, score_factor,
    scores_with_primaries,
};
pub(crate) use select::{colocs_as_dependent, colocs_as_primary};

/// The part of the dependent's placement that a colocation can still affect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ColocationEffect {
    Nothing,
    Location,
    Role,
}

/// Determines what a colocation with an assigned primary can still change.
///
/// An assigned dependent can only change its role. The constraint has no effect while the roles do not match it.
pub(crate) fn colocation_effect(
    world: &Assignment<'_>,
    dependent: ResourceIdx,
    primary: ResourceIdx,
    coloc: &Coloc,
    preview: bool,
) -> ColocationEffect {
    let d = &world.rscs[dependent];
    if world.placement[primary].is_provisional() && !preview {
        return ColocationEffect::Nothing;
    }
    let by_role = coloc.dependent_role.is_some_and(|r| r >= Role::Unpromoted);
    if by_role && d.promotable && !world.placement[dependent].is_provisional() {
        return ColocationEffect::Role;
    }
    if !world.placement[dependent].is_provisional() && !preview {
        return ColocationEffect::Nothing;
    }
    if coloc.dependent_role.is_some_and(|role| world.placement[dependent].next_role != Some(role)) {
        return ColocationEffect::Nothing;
    }
    if coloc.primary_role.is_some_and(|role| world.placement[primary].next_role != Some(role)) {
        return ColocationEffect::Nothing;
    }
    ColocationEffect::Location
}

/// Whether two nodes are the same, or have the same value of the colocation's `node-attribute`.
pub(super) fn nodes_match(
    world: &Assignment<'_>,
    coloc: Option<&Coloc>,
    a: NodeIdx,
    b: NodeIdx,
) -> bool {
    match coloc.and_then(|c| c.node_attribute.as_ref()) {
        None => a == b,
        // Values are case-insensitive, as in rules.
        Some(name) => match (node_attribute(world, a, name), node_attribute(world, b, name)) {
            (Some(a), Some(b)) => a.eq_ignore_ascii_case(b),
            (a, b) => a == b,
        },
    }
}

/// Like [`nodes_match`], but two nodes that both lack the attribute do not match.
pub(super) fn nodes_match_strictly(
    world: &Assignment<'_>,
    coloc: &Coloc,
    a: NodeIdx,
    b: NodeIdx,
) -> bool {
    let is_named =
        coloc.node_attribute.as_ref().is_some_and(|name| node_attribute(world, a, name).is_some());
    a == b || is_named && nodes_match(world, Some(coloc), a, b)
}

fn node_attribute<'w>(world: &'w Assignment<'_>, nid: NodeIdx, name: &str) -> Option<&'w Text> {
    world.nodes[nid].attributes.get(name)
}
