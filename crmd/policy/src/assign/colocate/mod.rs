//! Colocation: what the place of one resource means for another, before and after the choice.
//!
//! `lists` says which colocations count for a resource, `wishes` what dependents would like
//! before the primary chooses, `follow` what is left for the dependent once it has chosen.

mod follow;
mod lists;
mod wishes;

use rota_cib::Text;
use rota_cib::constraint::Role;

use crate::assign::Assignment;
use crate::model::{Coloc, Nid, Rid};

pub(crate) use follow::{apply, follow};
pub(crate) use lists::{colocs_as_dependent, colocs_as_primary};
pub(crate) use wishes::{Wish, add_dependents, influences, merge, share, wanted};

/// What a colocation is about, given what is decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Affects {
    Nothing,
    Location,
    Role,
}

/// What a colocation with a primary that has its node can still change.
///
/// A dependent that has a node as well can only be given another role; roles that are not (yet)
/// those of the constraint take it out of force.
pub(crate) fn affects(
    world: &Assignment<'_>,
    dependent: Rid,
    primary: Rid,
    coloc: &Coloc,
    preview: bool,
) -> Affects {
    let d = &world.rscs[dependent];
    if world.choice[primary].is_provisional() && !preview {
        return Affects::Nothing;
    }
    let by_role = coloc.dependent_role.is_some_and(|r| r >= Role::Unpromoted);
    if by_role && d.promotable && !world.choice[dependent].is_provisional() {
        return Affects::Role;
    }
    if !world.choice[dependent].is_provisional() && !preview {
        return Affects::Nothing;
    }
    if coloc.dependent_role.is_some_and(|role| world.choice[dependent].next_role != Some(role)) {
        return Affects::Nothing;
    }
    if coloc.primary_role.is_some_and(|role| world.choice[primary].next_role != Some(role)) {
        return Affects::Nothing;
    }
    Affects::Location
}

/// The value that must be equal: an attribute of the node, or the node itself.
pub(super) fn same_place(world: &Assignment<'_>, coloc: Option<&Coloc>, a: Nid, b: Nid) -> bool {
    match coloc.and_then(|c| c.attribute.as_ref()) {
        None => a == b,
        // As in rules, `A` and `a` are the same.
        Some(name) => match (attribute(world, a, name), attribute(world, b, name)) {
            (Some(a), Some(b)) => a.eq_ignore_ascii_case(b),
            (a, b) => a == b,
        },
    }
}

/// Whether a node will do for what must be with an instance on another one: nodes that both lack the attribute
/// are no site.
pub(super) fn shares_place(world: &Assignment<'_>, coloc: &Coloc, a: Nid, b: Nid) -> bool {
    let is_named = coloc.attribute.as_ref().is_some_and(|name| attribute(world, a, name).is_some());
    a == b || is_named && same_place(world, Some(coloc), a, b)
}

fn attribute<'w>(world: &'w Assignment<'_>, nid: Nid, name: &str) -> Option<&'w Text> {
    world.nodes[nid].attributes.get(name)
}
