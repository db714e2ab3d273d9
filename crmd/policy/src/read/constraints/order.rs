//! Unpacks order constraints, with or without resource sets, and adds their inverses.

use rota_cib::constraint::{Order, OrderKind};
use rota_ids::OpKind;

use super::names::{Set, action, expand, spelled};
use crate::model::{AnyOf, OrderC, Rid, World};

pub(super) fn order(world: &mut World<'_>, c: &Order) {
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
        Some(given) => given,
        None => kind != OrderKind::Serialize,
    };
    if c.sets.is_empty() {
        simple_order(world, c, kind, symmetrical);
        return;
    }
    let sets = spelled(world, &c.sets);
    for set in &sets {
        inside_set(world, c, set, set.kind.unwrap_or(kind), symmetrical);
    }
    // A set's own kind applies only among its members.
    for two in sets.windows(2) {
        between_sets(world, c, &two[0], &two[1], kind, symmetrical);
    }
}

fn simple_order(world: &mut World<'_>, c: &Order, kind: OrderKind, symmetrical: bool) {
    let (Some(first), Some(then)) = (&c.first, &c.then) else { return };
    let first_action = c.first_action.as_deref().and_then(action).unwrap_or(OpKind::Start);
    let then_action = c.then_action.as_deref().and_then(action).unwrap_or(first_action);
    let firsts = expand(world, first);
    let thens = expand(world, then);
    let how = Strictness { kind, symmetrical, require_all: c.require_all.unwrap_or(true) };
    for &f in &firsts {
        for &t in &thens {
            push(world, c, (f, first_action), (t, then_action), how);
        }
    }
}

/// A resource and its action.
type End = (Rid, OpKind);

/// How strict an order is.
#[derive(Clone, Copy)]
struct Strictness {
    /// See [`OrderC::kind`].
    kind: OrderKind,
    /// Whether the inverse order also applies.
    symmetrical: bool,
    /// See [`OrderC::require_all`].
    require_all: bool,
}

/// See [`OrderC::least`]. Every order needs one instance, so `clone-min=1` adds nothing in a set.
fn least(world: &World<'_>, c: &Order, first: Rid) -> usize {
    let min = world.rscs[first].clone_conf().map_or(0, |conf| conf.min);
    if min == 1 && !c.sets.is_empty() { 0 } else { min }
}

fn push(
    world: &mut World<'_>,
    c: &Order,
    (first, first_action): End,
    (then, then_action): End,
    how: Strictness,
) {
    let Strictness { kind, symmetrical, require_all } = how;
    if first == then && first_action == then_action {
        return;
    }
    world.constraints.orders.push(OrderC {
        id: c.id.clone(),
        first,
        first_action,
        then,
        then_action,
        kind,
        symmetrical,
        inverse: false,
        require_all,
        least: least(world, c, first),
    });
    if !symmetrical {
        return;
    }
    // With `require-all=false`, a stopping instance does not force dependents to stop.
    let loose = !require_all && world.rscs[first].is_clone();
    let back = if loose { OrderKind::Optional } else { kind };
    if let (Some(undo_first), Some(undo_then)) = (first_action.inverse(), then_action.inverse()) {
        world.constraints.orders.push(OrderC {
            id: c.id.clone(),
            first: then,
            first_action: undo_then,
            then: first,
            then_action: undo_first,
            kind: back,
            symmetrical: true,
            inverse: true,
            require_all: true,
            least: 0,
        });
    }
}

/// The action of a set. It defaults to the constraint's, not the previous set's ("Pacemaker Explained", "Resource
/// Sets").
fn action_of(c: &Order, set: &Set) -> OpKind {
    set.action.or_else(|| action(c.first_action.as_deref()?)).unwrap_or(OpKind::Start)
}

/// Orders each member of a set after the previous one. `Serialize` applies to all pairs, even in a non-sequential set.
fn inside_set(world: &mut World<'_>, c: &Order, set: &Set, kind: OrderKind, symmetrical: bool) {
    let act = action_of(c, set);
    let how = Strictness { kind, symmetrical, require_all: true };
    let serial = kind == OrderKind::Serialize;
    if !set.sequential && !serial {
        return;
    }
    for (i, &then) in set.rids.iter().enumerate() {
        let before = if serial { 0 } else { i.saturating_sub(1) };
        for &first in &set.rids[before..i] {
            push(world, c, (first, act), (then, act), how);
        }
    }
}

/// Orders every member of a set after every member of the previous set, so that the order holds if some have no action.
fn between_sets(
    world: &mut World<'_>,
    c: &Order,
    before: &Set,
    after: &Set,
    kind: OrderKind,
    symmetrical: bool,
) {
    let (first_action, then_action) = (action_of(c, before), action_of(c, after));
    if before.require_all {
        let how = Strictness { kind, symmetrical, require_all: true };
        for &f in &before.rids {
            for &t in &after.rids {
                push(world, c, (f, first_action), (t, then_action), how);
            }
        }
        return;
    }
    world.constraints.order_sets.push(AnyOf {
        name: before.id.clone(),
        first: before.rids.iter().map(|&r| (r, first_action)).collect(),
        then: after.rids.iter().map(|&r| (r, then_action)).collect(),
        kind,
    });
    if symmetrical {
        // The inverse order is optional: stopping one of the alternatives forces no other stop.
        undo_sets(world, c, before, after, OrderKind::Optional);
    }
}

fn undo_sets(world: &mut World<'_>, c: &Order, before: &Set, after: &Set, kind: OrderKind) {
    let (first_action, then_action) = (action_of(c, before), action_of(c, after));
    let (Some(undo_first), Some(undo_then)) = (first_action.inverse(), then_action.inverse())
    else {
        return;
    };
    for &t in &after.rids {
        for &f in &before.rids {
            world.constraints.orders.push(OrderC {
                id: c.id.clone(),
                first: t,
                first_action: undo_then,
                then: f,
                then_action: undo_first,
                kind,
                symmetrical: true,
                inverse: true,
                require_all: true,
                least: 0,
            });
        }
    }
}
