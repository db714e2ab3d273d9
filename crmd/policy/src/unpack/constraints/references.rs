//! Resolves the resources, sets and actions that constraints name.

use rota_cib::Text;
use rota_cib::constraint::{Constraint, OrderKind, ResourceSet, Role};
use rota_ids::OpKind;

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

/// The resources behind an id: itself, those of a template, those of a tag.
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
    /// Its members, as listed.
    pub members: Vec<ResourceIdx>,
    /// Whether the constraint holds among them, too.
    pub sequential: bool,
    /// Whether all of them are needed, or one is enough.
    pub require_all: bool,
    /// The role that the set applies to.
    pub role: Option<Role>,
    /// The score among its members.
    pub score: Option<i32>,
    /// The action that the set applies to.
    pub action: Option<OpKind>,
    /// Whether each depends on the next (`ordering=listed`), not on the one before.
    pub ordering_listed: bool,
    /// The kind of order among its members.
    pub kind: Option<OrderKind>,
    /// Its id.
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
