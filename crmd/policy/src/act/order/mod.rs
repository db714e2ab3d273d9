//! Translates order constraints into orderings of actions.

mod any;
mod ends;
mod paired;
mod space;

use rustc_hash::FxHashSet;

use crate::act::actions::{ActionReason, Actions, Aid, Verb, edge};
use crate::assign::Assignment;
use crate::model::{OrderC, Rid};

pub(crate) use self::any::points;
use self::any::{any_of, clone_any, ends_in_part, enough};
use self::ends::{firsts, strength, thens};
pub(crate) use self::paired::unpaired;
use self::paired::{interleaved, interleaves};
use self::space::{apart, relieve, together};

/// Applies all orders; `alone` are the instances that are [`unpaired`].
pub(crate) fn run(world: &Assignment<'_>, acts: &mut Actions, alone: &FxHashSet<Rid>) {
    for order in &world.constraints.orders {
        one(world, acts, order, alone);
    }
    for set in &world.constraints.order_sets {
        any_of(world, acts, set);
    }
    together(world, acts);
    apart(world, acts);
    relieve(world, acts);
}

fn one(world: &Assignment<'_>, acts: &mut Actions, order: &OrderC, alone: &FxHashSet<Rid>) {
    let (Some(first), Some(then)) =
        (Verb::from_kind(order.first_action), Verb::from_kind(order.then_action))
    else {
        return;
    };
    let kind = match ends_in_part(world, order, first, then) {
        true => edge::ORDER | edge::USER,
        false => strength(order),
    };
    if let Some(enough) = enough(world, order, first, then) {
        clone_any(world, acts, order, first, then, enough);
        return;
    }
    if kind.has(edge::SERIAL) {
        for a in firsts(world, acts, order.first, first, false) {
            for b in thens(world, acts, order.then, then) {
                acts.order(a, b, kind);
            }
        }
        return;
    }
    if interleaves(world, order) {
        interleaved(world, acts, order, first, then, alone);
        return;
    }
    let firsts = firsts(world, acts, order.first, first, kind.has(edge::NEEDS));
    let thens = thens(world, acts, order.then, then);
    for &a in &firsts {
        for &b in &thens {
            acts.order(a, b, kind);
        }
    }
}

impl Actions {
    /// Makes an action unrunnable before flags are propagated.
    pub(crate) fn forbid_early(&mut self, aid: Aid, why: ActionReason) {
        for member in self.acts[aid].members.clone() {
            self.forbid_early(member, why.clone());
        }
        let act = &mut self.acts[aid];
        if act.runnable {
            act.runnable = false;
            act.reason = Some(why);
            act.why_blocked = true;
        }
    }
}
