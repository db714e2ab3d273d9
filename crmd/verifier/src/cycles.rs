//! Detects cycles of order constraints, which no transition can fully satisfy.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Cib;
use rota_cib::constraint::{Constraint, Order, OrderKind};
use rota_cib::resource::Resource;
use rota_types::OpKind;

use super::constraints::resolve_resource;

/// Whether mandatory orders and groups lead from this constraint's second resource back to either of its resources.
pub(super) fn leads_to_cycle(cib: &Cib, order: &Order) -> bool {
    let after = successors(cib);
    ordered_pairs(order).into_iter().any(|(first, then)| {
        let mut goal = primitive_ids(cib, first);
        let from = primitive_ids(cib, then);
        let next = from.iter().filter_map(|name| after.get(name)).flatten();
        let mut todo: Vec<&str> =
            next.copied().chain(from.iter().copied().filter(|n| goal.contains(n))).collect();
        goal.extend(from);
        let mut seen: BTreeSet<&str> = BTreeSet::new();
        while let Some(name) = todo.pop() {
            if goal.contains(&name) {
                return true;
            }
            if seen.insert(name) {
                todo.extend(after.get(name).into_iter().flatten());
            }
        }
        false
    })
}

/// For each primitive, the primitives that mandatory orders and groups start directly after it.
fn successors(cib: &Cib) -> BTreeMap<&str, BTreeSet<&str>> {
    let mut after: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for constraint in &cib.config.constraints {
        let Constraint::Order(order) = constraint else { continue };
        if order.kind.is_some_and(|kind| kind != OrderKind::Mandatory) {
            continue;
        }
        for (first, then) in ordered_pairs(order) {
            for name in primitive_ids(cib, first) {
                after.entry(name).or_default().extend(primitive_ids(cib, then));
            }
        }
    }
    for resource in &cib.config.resources {
        if let Resource::Group(group) = resource {
            for pair in group.members.windows(2) {
                after.entry(&pair[0].id).or_default().insert(&pair[1].id);
            }
        }
    }
    after
}

/// The `(first, then)` resource pairs of a constraint, in start order.
fn ordered_pairs(order: &Order) -> Vec<(&str, &str)> {
    let mut pairs: Vec<(&str, &str)> = Vec::new();
    if let (Some(first), Some(then)) = (&order.first, &order.then) {
        // A stop or demote order implies the reverse start order.
        match order.first_action.as_deref().map(OpKind::from_name) {
            Some(OpKind::Stop | OpKind::Demote) => pairs.push((then, first)),
            _ => pairs.push((first, then)),
        }
    }
    for set in &order.sets {
        pairs.extend(set.resources.windows(2).map(|pair| (pair[0].as_str(), pair[1].as_str())));
    }
    for pair in order.sets.windows(2) {
        for first in &pair[0].resources {
            pairs.extend(pair[1].resources.iter().map(|then| (first.as_str(), then.as_str())));
        }
    }
    pairs
}

/// The IDs of the primitives in the resource `id`.
fn primitive_ids<'c>(cib: &'c Cib, id: &str) -> Vec<&'c str> {
    resolve_resource(cib, id)
        .map(|resolved| resolved.into_primitives().into_iter().map(|id| id.as_str()).collect())
        .unwrap_or_default()
}
