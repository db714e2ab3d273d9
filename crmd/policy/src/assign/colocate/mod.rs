//! Colocation scores.
//!
//! `lists` selects the colocations that apply to a resource. `wishes` adds the dependents' preferences before the
//! primary is placed, and `follow` restricts the dependent afterwards.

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

/// The part of the dependent's placement that a colocation can still affect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Affects {
    Nothing,
    Location,
    Role,
}

/// Determines what a colocation with an assigned primary can still change.
///
/// An assigned dependent can only change its role. The constraint has no effect while the roles do not match it.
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

/// Whether two nodes are the same, or have the same value of the colocation's `node-attribute`.
pub(super) fn same_place(world: &Assignment<'_>, coloc: Option<&Coloc>, a: Nid, b: Nid) -> bool {
    match coloc.and_then(|c| c.attribute.as_ref()) {
        None => a == b,
        // Values are case-insensitive, as in rules.
        Some(name) => match (attribute(world, a, name), attribute(world, b, name)) {
            (Some(a), Some(b)) => a.eq_ignore_ascii_case(b),
            (a, b) => a == b,
        },
    }
}

/// Like [`same_place`], but two nodes that both lack the attribute do not match.
pub(super) fn shares_place(world: &Assignment<'_>, coloc: &Coloc, a: Nid, b: Nid) -> bool {
    let is_named = coloc.attribute.as_ref().is_some_and(|name| attribute(world, a, name).is_some());
    a == b || is_named && same_place(world, Some(coloc), a, b)
}

fn attribute<'w>(world: &'w Assignment<'_>, nid: Nid, name: &str) -> Option<&'w Text> {
    world.nodes[nid].attributes.get(name)
}
