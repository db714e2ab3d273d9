//! Orders that need only some of their first actions: `require-all=false` and `clone-min`.

use std::collections::BTreeMap;

use rota_cib::constraint::OrderKind;
use smol_str::format_smolstr;

use super::endpoints::first_actions;
use super::interleave::instances;
use crate::assign::Assignment;
use crate::model::{AnyOfOrder, OrderConstraint};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, edge};

/// The number of clone instances that a dependent needs under `require-all=false` or `clone-min`. As in Pacemaker, they
/// are required whatever the order's kind.
pub(super) fn min_instances(
    world: &Assignment<'_>,
    order: &OrderConstraint,
    first: ActionKind,
    then: ActionKind,
) -> Option<usize> {
    if !world.rscs[order.first].is_clone()
        || order.inverse
        || !matches!(then, ActionKind::Start | ActionKind::Promote)
    {
        return None;
    }
    match (order.require_all, order.clone_min) {
        (false, _) => Some(1),
        (true, min) => (min > 0 && first == ActionKind::Start).then_some(min),
    }
}

/// Whether an order puts a start after the stop of a clone with `clone-min`. The start waits for stopping instances,
/// but they cause no restart.
pub(super) fn follows_clone_min_stop(
    world: &Assignment<'_>,
    order: &OrderConstraint,
    first: ActionKind,
    then: ActionKind,
) -> bool {
    let has_min = world.rscs[order.first].clone_conf().is_some_and(|conf| conf.min > 0);
    has_min && !order.inverse && first == ActionKind::Stop && then == ActionKind::Start
}

/// Orders an action after at least `min` instances of a clone.
pub(super) fn order_after_min_instances(
    world: &Assignment<'_>,
    acts: &mut Actions,
    order: &OrderConstraint,
    first: ActionKind,
    then: ActionKind,
    min: usize,
) {
    let key = format_smolstr!("clone-one-or-more:{}", order.id);
    let pseudo = acts.pseudo_action(key, None);
    acts.acts[pseudo].min_runnable_inputs = min;
    let mut any = false;
    for child in instances(world, order.first) {
        let list = if world.rscs[child].is_primitive() {
            acts.find_all(child, first)
        } else {
            first.completion().map(|d| acts.find_all(child, d)).unwrap_or_default()
        };
        for a in list {
            any = true;
            acts.order(a, pseudo, edge::ONE_OR_MORE);
        }
    }
    if !any {
        acts.acts[pseudo].runnable = false;
    }
    for b in acts.find_all(order.then, then) {
        acts.order(pseudo, b, edge::BLOCKS_THEN | edge::CONSTRAINT | edge::IMPLIES_FIRST);
    }
}

pub(super) fn order_after_any_set_member(
    world: &Assignment<'_>,
    acts: &mut Actions,
    set: &AnyOfOrder,
) {
    let key = format_smolstr!("one-or-more:{}", set.name);
    let pseudo = acts.pseudo_action(key, None);
    acts.acts[pseudo].min_runnable_inputs = 1;
    let mut any = false;
    for &(rid, action) in &set.first {
        let Some(verb) = ActionKind::from_kind(action) else { continue };
        for a in first_actions(world, acts, rid, verb, true) {
            any = true;
            acts.order(a, pseudo, edge::ONE_OR_MORE);
        }
    }
    if !any {
        acts.acts[pseudo].runnable = false;
    }
    let mandatory = set.kind == OrderKind::Mandatory;
    for &(rid, action) in &set.then {
        let Some(verb) = ActionKind::from_kind(action) else { continue };
        for b in acts.find_all(rid, verb) {
            acts.order(
                pseudo,
                b,
                if mandatory {
                    edge::BLOCKS_THEN | edge::CONSTRAINT | edge::IMPLIES_FIRST
                } else {
                    edge::CONSTRAINT | edge::IMPLIES_FIRST
                },
            );
        }
    }
}

/// Keeps a one-or-more pseudo-action in the graph only if one of its predecessors is scheduled.
pub(crate) fn prune_one_or_more(acts: &mut Actions) {
    let mut awaited: BTreeMap<ActionIdx, bool> = BTreeMap::new();
    for e in acts.edges.iter().filter(|e| e.flags.has(edge::ONE_OR_MORE)) {
        *awaited.entry(e.then).or_default() |= acts.is_scheduled(e.first);
    }
    for (pseudo, awaited) in awaited {
        acts.acts[pseudo].optional = !awaited;
    }
}
