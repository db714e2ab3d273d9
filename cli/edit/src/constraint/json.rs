//! Renders constraints as JSON, using the field names of `pcs` 0.12.

use rota_cib::constraint::{
    Colocation, Constraint, Location, LossPolicy, Order, OrderKind, ResourceSet, Role,
};
use serde_json::{Value, json};

use super::super::json::rule_json;

/// Renders constraints as a JSON object with one list per constraint kind.
pub fn constraints_json<'c>(constraints: impl Iterator<Item = &'c Constraint>) -> Value {
    const KINDS: [&str; 8] = [
        "location",
        "location_set",
        "colocation",
        "colocation_set",
        "order",
        "order_set",
        "ticket",
        "ticket_set",
    ];
    let mut found = KINDS.map(|kind| (kind, Vec::new()));
    for constraint in constraints {
        let (kind, value) = constraint_json(constraint);
        found.iter_mut().filter(|(name, _)| *name == kind).for_each(|(_, list)| {
            list.push(value.clone());
        });
    }
    found.into_iter().map(|(kind, list)| (kind.to_owned(), json!(list))).collect()
}

/// Returns a constraint's kind, such as `order_set`, and its JSON representation.
fn constraint_json(constraint: &Constraint) -> (&'static str, Value) {
    let (kinds, sets, attributes, mut value) = match constraint {
        Constraint::Location(c) => {
            (["location", "location_set"], &c.sets, location_attributes(c), location_json(c))
        }
        Constraint::Colocation(c) => {
            let attributes = json!({
                "constraint_id": c.id,
                "score": c.score.map(|score| score.to_string()),
                "influence": c.influence,
                "lifetime": [],
            });
            (["colocation", "colocation_set"], &c.sets, attributes, colocation_json(c))
        }
        Constraint::Order(c) => {
            let attributes = json!({
                "constraint_id": c.id,
                "symmetrical": c.symmetrical,
                "require_all": c.require_all,
                "kind": c.kind.map(OrderKind::as_str),
            });
            (["order", "order_set"], &c.sets, attributes, order_json(c))
        }
        Constraint::Ticket(c) => {
            let attributes = json!({
                "constraint_id": c.id,
                "ticket": c.ticket,
                "loss_policy": c.loss_policy.map(LossPolicy::as_str),
            });
            let value = json!({ "resource_id": c.rsc, "role": c.rsc_role.map(Role::as_str) });
            (["ticket", "ticket_set"], &c.sets, attributes, value)
        }
    };
    let [kind, kind_of_sets] = kinds;
    if sets.is_empty() {
        value["attributes"] = attributes;
        return (kind, value);
    }
    let sets: Vec<Value> = sets.iter().map(resource_set_json).collect();
    (kind_of_sets, json!({ "resource_sets": sets, "attributes": attributes }))
}

fn location_attributes(c: &Location) -> Value {
    json!({
        "constraint_id": c.id,
        "score": c.score.map(|score| score.to_string()),
        "node": c.node,
        "rules": c.rules.iter().map(rule_json).collect::<Vec<_>>(),
        "lifetime": c.lifetime.iter().map(rule_json).collect::<Vec<_>>(),
        "resource_discovery": c.discovery,
    })
}

fn location_json(c: &Location) -> Value {
    json!({
        "resource_id": c.rsc,
        "resource_pattern": c.rsc_pattern,
        "role": c.role.map(Role::as_str),
    })
}

fn colocation_json(c: &Colocation) -> Value {
    json!({
        "resource_id": c.rsc,
        "with_resource_id": c.with_rsc,
        "node_attribute": c.node_attribute,
        "resource_role": c.rsc_role.map(Role::as_str),
        "with_resource_role": c.with_rsc_role.map(Role::as_str),
    })
}

fn order_json(c: &Order) -> Value {
    json!({
        "first_resource_id": c.first,
        "then_resource_id": c.then,
        "first_action": c.first_action,
        "then_action": c.then_action,
    })
}

fn resource_set_json(set: &ResourceSet) -> Value {
    json!({
        "set_id": set.id,
        "sequential": set.sequential,
        "require_all": set.require_all,
        "ordering": set.ordering,
        "action": set.action,
        "role": set.role.map(Role::as_str),
        "score": set.score.map(|score| score.to_string()),
        "kind": set.kind.map(OrderKind::as_str),
        "resources_ids": set.resources,
    })
}
