//! Resolves the resources, sets and actions that constraints name.

use rota_cib::Text;
use rota_cib::constraint::{Constraint, OrderKind, ResourceSet, Role};
use rota_types::OpKind;

use crate::model::{ResourceIdx, WorkingSet};

/// The resource that a constraint names. A cloned resource resolves to its clone.
pub(super) fn find_resource(world: &WorkingSet<'_>, id: &str) -> Option<ResourceIdx> {
    if let Some(&rid) = world.rsc_by_id.get(id) {
        let mut result = rid;
        let mut at = rid;
        while let Some(parent) = world.rscs[at].parent {
            if world.rscs[parent].is_clone() {
                result = parent;
            }
            at = parent;
        }
        return Some(result);
    }
    world.clone_by_child_id.get(id).copied()
}

/// Expands an ID to resources: the resource itself, the resources that use a template, or the members of a tag.
pub(super) fn expand_reference(world: &WorkingSet<'_>, id: &str) -> Vec<ResourceIdx> {
    if let Some(rid) = find_resource(world, id) {
        return vec![rid];
    }
    let list = world.templates.get(id).or_else(|| world.tags.get(id));
    list.map(|ids| ids.iter().filter_map(|id| find_resource(world, id)).collect())
        .unwrap_or_default()
}

pub(super) fn resolve_set<'a>(
    sets: &'a [ResourceSet],
    set: &'a ResourceSet,
    cib: &'a rota_cib::Cib,
) -> &'a ResourceSet {
    let Some(id) = &set.id_ref else { return set };
    if let Some(found) = sets.iter().find(|s| s.id.as_ref() == Some(id)) {
        return found;
    }
    for constraint in &cib.config.constraints {
        let sets = match constraint {
            Constraint::Location(c) => &c.sets,
            Constraint::Colocation(c) => &c.sets,
            Constraint::Order(c) => &c.sets,
            Constraint::Ticket(c) => &c.sets,
        };
        if let Some(found) = sets.iter().find(|s| s.id.as_ref() == Some(id)) {
            return found;
        }
    }
    set
}

/// A resource set with templates and tags expanded.
pub(super) struct ExpandedSet {
    /// The set's resources, in listed order.
    pub members: Vec<ResourceIdx>,
    /// Whether the constraint also applies among the set's members.
    pub sequential: bool,
    /// Whether all members of the set are required, or any one is enough (`require-all`).
    pub require_all: bool,
    /// The role that the set applies to.
    pub role: Option<Role>,
    /// The colocation score among the set's members.
    pub score: Option<i32>,
    /// The action that the set applies to.
    pub action: Option<OpKind>,
    /// Whether each member depends on the next member (`ordering=listed`) instead of the previous one.
    pub ordering_listed: bool,
    /// The order kind that applies among the set's members.
    pub kind: Option<OrderKind>,
    /// The resource set's ID.
    pub id: Text,
}

pub(super) fn expand_sets(world: &WorkingSet<'_>, sets: &[ResourceSet]) -> Vec<ExpandedSet> {
    sets.iter()
        .map(|set| {
            let set = resolve_set(sets, set, world.cib);
            ExpandedSet {
                members: set.resources.iter().flat_map(|id| expand_reference(world, id)).collect(),
                sequential: set.sequential.unwrap_or(true),
                require_all: set.require_all.unwrap_or(true),
                role: set.role,
                score: set.score.map(rota_cib::Score::value),
                action: set.action.as_deref().and_then(parse_action),
                ordering_listed: set.ordering.as_deref() == Some("listed"),
                kind: set.kind,
                id: set.id.clone().unwrap_or_default(),
            }
        })
        .collect()
}

/// Parses the action of an order constraint: start, stop, promote or demote.
pub(super) fn parse_action(name: &str) -> Option<OpKind> {
    Some(OpKind::from_name(name)).filter(|kind| kind.inverse().is_some())
}
