//! Unpacks order constraints, with or without resource sets, and adds their inverses.

use rota_cib::constraint::{Order, OrderKind};
use rota_types::OpKind;

use super::references::{ExpandedSet, expand_reference, expand_sets, parse_action};
use crate::model::{AnyOfOrder, OrderConstraint, ResourceIdx, WorkingSet};

pub(super) fn unpack(world: &mut WorkingSet<'_>, c: &Order) {
    let kind = match c.kind {
        Some(kind) => kind,
        None if c.unknown_kind.is_some() => OrderKind::Mandatory,
        None => match c.score {
            Some(score) if score.value() == 0 => OrderKind::Optional,
            Some(_) | None => OrderKind::Mandatory,
        },
    };
    let symmetrical = match c.symmetrical {
        Some(true) if kind == OrderKind::Serialize => false,
        Some(configured) => configured,
        None => kind != OrderKind::Serialize,
    };
    if c.sets.is_empty() {
        unpack_simple(world, c, kind, symmetrical);
        return;
    }
    let sets = expand_sets(world, &c.sets);
    for set in &sets {
        order_within_set(world, c, set, set.kind.unwrap_or(kind), symmetrical);
    }
    // A set's own kind applies only among its members.
    for pair in sets.windows(2) {
        order_between_sets(world, c, &pair[0], &pair[1], kind, symmetrical);
    }
}

fn unpack_simple(world: &mut WorkingSet<'_>, c: &Order, kind: OrderKind, symmetrical: bool) {
    let (Some(first), Some(then)) = (&c.first, &c.then) else { return };
    let first_action = c.first_action.as_deref().and_then(parse_action).unwrap_or(OpKind::Start);
    let then_action = c.then_action.as_deref().and_then(parse_action).unwrap_or(first_action);
    let firsts = expand_reference(world, first);
    let thens = expand_reference(world, then);
    let options = OrderOptions { kind, symmetrical, require_all: c.require_all.unwrap_or(true) };
    for &f in &firsts {
        for &t in &thens {
            add_order(world, c, (f, first_action), (t, then_action), options);
        }
    }
}

/// A resource and its action.
type ResourceAction = (ResourceIdx, OpKind);

/// The `kind`, `symmetrical` and `require-all` settings of an order constraint.
#[derive(Clone, Copy)]
struct OrderOptions {
    /// Whether the order is mandatory, optional or serializing; see [`OrderConstraint::kind`].
    kind: OrderKind,
    /// Whether the inverse order also applies.
    symmetrical: bool,
    /// Whether the order waits for all starting instances of a clone; see [`OrderConstraint::require_all`].
    require_all: bool,
}

/// The `clone-min` that applies to an order; see [`OrderConstraint::clone_min`]. Every order needs one instance, so
/// `clone-min=1` adds nothing in a resource set.
fn effective_clone_min(world: &WorkingSet<'_>, c: &Order, first: ResourceIdx) -> usize {
    let min = world.rscs[first].clone_conf().map_or(0, |conf| conf.min);
    if min == 1 && !c.sets.is_empty() { 0 } else { min }
}

fn add_order(
    world: &mut WorkingSet<'_>,
    c: &Order,
    (first, first_action): ResourceAction,
    (then, then_action): ResourceAction,
    options: OrderOptions,
) {
    let OrderOptions { kind, symmetrical, require_all } = options;
    if first == then && first_action == then_action {
        return;
    }
    world.constraints.orders.push(OrderConstraint {
        id: c.id.clone(),
        first,
        first_action,
        then,
        then_action,
        kind,
        symmetrical,
        inverse: false,
        require_all,
        clone_min: effective_clone_min(world, c, first),
    });
    if !symmetrical {
        return;
    }
    // With `require-all=false`, a stopping instance does not force dependents to stop.
    let loose = !require_all && world.rscs[first].is_clone();
    let inverse_kind = if loose { OrderKind::Optional } else { kind };
    if let (Some(inverse_first), Some(inverse_then)) =
        (first_action.inverse(), then_action.inverse())
    {
        world.constraints.orders.push(OrderConstraint {
            id: c.id.clone(),
            first: then,
            first_action: inverse_then,
            then: first,
            then_action: inverse_first,
            kind: inverse_kind,
            symmetrical: true,
            inverse: true,
            require_all: true,
            clone_min: 0,
        });
    }
}

/// The action of a set. It defaults to the constraint's, not the previous set's ("Pacemaker Explained", "Resource
/// Sets").
fn action_of(c: &Order, set: &ExpandedSet) -> OpKind {
    set.action.or_else(|| parse_action(c.first_action.as_deref()?)).unwrap_or(OpKind::Start)
}

/// Orders each member of a set after the previous one. `Serialize` applies to all pairs, even in a non-sequential set.
fn order_within_set(
    world: &mut WorkingSet<'_>,
    c: &Order,
    set: &ExpandedSet,
    kind: OrderKind,
    symmetrical: bool,
) {
    let act = action_of(c, set);
    let options = OrderOptions { kind, symmetrical, require_all: true };
    let serial = kind == OrderKind::Serialize;
    if !set.sequential && !serial {
        return;
    }
    for (i, &then) in set.members.iter().enumerate() {
        let before = if serial { 0 } else { i.saturating_sub(1) };
        for &first in &set.members[before..i] {
            add_order(world, c, (first, act), (then, act), options);
        }
    }
}

/// Orders every member of a set after every member of the previous set, so that the order holds if some have no action.
fn order_between_sets(
    world: &mut WorkingSet<'_>,
    c: &Order,
    before: &ExpandedSet,
    after: &ExpandedSet,
    kind: OrderKind,
    symmetrical: bool,
) {
    let (first_action, then_action) = (action_of(c, before), action_of(c, after));
    if before.require_all {
        let options = OrderOptions { kind, symmetrical, require_all: true };
        for &f in &before.members {
            for &t in &after.members {
                add_order(world, c, (f, first_action), (t, then_action), options);
            }
        }
        return;
    }
    world.constraints.any_of_orders.push(AnyOfOrder {
        name: before.id.clone(),
        first: before.members.iter().map(|&r| (r, first_action)).collect(),
        then: after.members.iter().map(|&r| (r, then_action)).collect(),
        kind,
    });
    if symmetrical {
        // The inverse order is optional: stopping one of the alternatives forces no other stop.
        add_inverse_set_orders(world, c, before, after, OrderKind::Optional);
    }
}

fn add_inverse_set_orders(
    world: &mut WorkingSet<'_>,
    c: &Order,
    before: &ExpandedSet,
    after: &ExpandedSet,
    kind: OrderKind,
) {
    let (first_action, then_action) = (action_of(c, before), action_of(c, after));
    let (Some(inverse_first), Some(inverse_then)) = (first_action.inverse(), then_action.inverse())
    else {
        return;
    };
    for &t in &after.members {
        for &f in &before.members {
            world.constraints.orders.push(OrderConstraint {
                id: c.id.clone(),
                first: t,
                first_action: inverse_then,
                then: f,
                then_action: inverse_first,
                kind,
                symmetrical: true,
                inverse: true,
                require_all: true,
                clone_min: 0,
            });
        }
    }
}
