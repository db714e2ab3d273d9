//! Orders that need only some of their first actions: `require-all=false` and `clone-min`.

use std::collections::BTreeMap;

use rota_cib::constraint::OrderKind;
use smol_str::format_smolstr;

use super::ends::firsts;
use super::paired::instances;
use crate::act::actions::{Actions, Aid, Verb, edge};
use crate::assign::Assignment;
use crate::model::{AnyOf, OrderC};

/// The number of clone instances that a dependent needs under `require-all=false` or `clone-min`. As in Pacemaker, they
/// are required whatever the order's kind.
pub(super) fn enough(
    world: &Assignment<'_>,
    order: &OrderC,
    first: Verb,
    then: Verb,
) -> Option<usize> {
    if !world.rscs[order.first].is_clone()
        || order.inverse
        || !matches!(then, Verb::Start | Verb::Promote)
    {
        return None;
    }
    match (order.require_all, order.least) {
        (false, _) => Some(1),
        (true, min) => (min > 0 && first == Verb::Start).then_some(min),
    }
}

/// Whether an order puts a start after the stop of a clone with `clone-min`. The start waits for stopping instances,
/// but they cause no restart.
pub(super) fn ends_in_part(
    world: &Assignment<'_>,
    order: &OrderC,
    first: Verb,
    then: Verb,
) -> bool {
    let some = world.rscs[order.first].clone_conf().is_some_and(|conf| conf.min > 0);
    some && !order.inverse && first == Verb::Stop && then == Verb::Start
}

/// Orders an action after at least `min` instances of a clone.
pub(super) fn clone_any(
    world: &Assignment<'_>,
    acts: &mut Actions,
    order: &OrderC,
    first: Verb,
    then: Verb,
    min: usize,
) {
    let key = format_smolstr!("clone-one-or-more:{}", order.id);
    let point = acts.point(key, None);
    acts.acts[point].needed = min;
    let mut any = false;
    for child in instances(world, order.first) {
        let list = if world.rscs[child].is_primitive() {
            acts.all(child, first)
        } else {
            first.done().map(|d| acts.all(child, d)).unwrap_or_default()
        };
        for a in list {
            any = true;
            acts.order(a, point, edge::ANY);
        }
    }
    if !any {
        acts.acts[point].runnable = false;
    }
    for b in acts.all(order.then, then) {
        acts.order(point, b, edge::NEEDS | edge::USER | edge::WANTS);
    }
}

pub(super) fn any_of(world: &Assignment<'_>, acts: &mut Actions, set: &AnyOf) {
    let key = format_smolstr!("one-or-more:{}", set.name);
    let point = acts.point(key, None);
    acts.acts[point].needed = 1;
    let mut any = false;
    for &(rid, action) in &set.first {
        let Some(verb) = Verb::from_kind(action) else { continue };
        for a in firsts(world, acts, rid, verb, true) {
            any = true;
            acts.order(a, point, edge::ANY);
        }
    }
    if !any {
        acts.acts[point].runnable = false;
    }
    let mandatory = set.kind == OrderKind::Mandatory;
    for &(rid, action) in &set.then {
        let Some(verb) = Verb::from_kind(action) else { continue };
        for b in acts.all(rid, verb) {
            acts.order(
                point,
                b,
                if mandatory {
                    edge::NEEDS | edge::USER | edge::WANTS
                } else {
                    edge::USER | edge::WANTS
                },
            );
        }
    }
}

/// Keeps a one-or-more pseudo-action in the graph only if one of its predecessors is scheduled.
pub(crate) fn points(acts: &mut Actions) {
    let mut awaited: BTreeMap<Aid, bool> = BTreeMap::new();
    for e in acts.edges.iter().filter(|e| e.kind.has(edge::ANY)) {
        *awaited.entry(e.then).or_default() |= acts.happens(e.first);
    }
    for (point, awaited) in awaited {
        acts.acts[point].optional = !awaited;
    }
}
