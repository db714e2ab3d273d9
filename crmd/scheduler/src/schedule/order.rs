//! Translates order constraints into orderings of actions.

mod endpoints;
mod implicit;
mod interleave;
mod one_or_more;

use rustc_hash::FxHashSet;

use crate::assign::Assignment;
use crate::model::{OrderConstraint, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, ActionReason, Actions, edge};

use self::endpoints::{first_actions, order_flags, then_actions};
use self::implicit::{order_anti_colocations, order_by_utilization, order_colocations};
pub(crate) use self::interleave::unpaired_instances;
use self::interleave::{is_interleaved, order_interleaved};
pub(crate) use self::one_or_more::prune_one_or_more;
use self::one_or_more::{
    follows_clone_min_stop, min_instances, order_after_any_set_member, order_after_min_instances,
};

/// Applies all order constraints and implicit orderings. `unpaired` is the result of [`unpaired_instances`].
pub(crate) fn apply_orders(
    world: &Assignment<'_>,
    acts: &mut Actions,
    unpaired: &FxHashSet<ResourceIdx>,
) {
    for order in &world.constraints.orders {
        apply_order(world, acts, order, unpaired);
    }
    for set in &world.constraints.any_of_orders {
        order_after_any_set_member(world, acts, set);
    }
    order_colocations(world, acts);
    order_anti_colocations(world, acts);
    order_by_utilization(world, acts);
}

fn apply_order(
    world: &Assignment<'_>,
    acts: &mut Actions,
    order: &OrderConstraint,
    unpaired: &FxHashSet<ResourceIdx>,
) {
    let (Some(first), Some(then)) =
        (ActionKind::from_kind(order.first_action), ActionKind::from_kind(order.then_action))
    else {
        return;
    };
    let kind = match follows_clone_min_stop(world, order, first, then) {
        true => edge::ORDER | edge::CONSTRAINT,
        false => order_flags(order),
    };
    if let Some(min) = min_instances(world, order, first, then) {
        order_after_min_instances(world, acts, order, first, then, min);
        return;
    }
    if kind.has(edge::SERIALIZE) {
        for a in first_actions(world, acts, order.first, first, false) {
            for b in then_actions(world, acts, order.then, then) {
                acts.order(a, b, kind);
            }
        }
        return;
    }
    if is_interleaved(world, order) {
        order_interleaved(world, acts, order, first, then, unpaired);
        return;
    }
    let firsts = first_actions(world, acts, order.first, first, kind.has(edge::BLOCKS_THEN));
    let thens = then_actions(world, acts, order.then, then);
    for &a in &firsts {
        for &b in &thens {
            acts.order(a, b, kind);
        }
    }
}

impl Actions {
    /// Makes an action unrunnable before flags are propagated.
    pub(crate) fn block_before_propagation(&mut self, aid: ActionIdx, reason: ActionReason) {
        for member in self.acts[aid].members.clone() {
            self.block_before_propagation(member, reason.clone());
        }
        let act = &mut self.acts[aid];
        if act.runnable {
            act.runnable = false;
            act.reason = Some(reason);
            act.has_blocking_reason = true;
        }
    }
}
