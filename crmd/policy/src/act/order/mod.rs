//! Stage 6b: the user's orders become orderings of actions.

mod any;
mod paired;
mod space;

use rota_cib::constraint::{OrderKind, Role};
use rustc_hash::FxHashSet;
use smol_str::format_smolstr;

use crate::act::actions::{Actions, Aid, Verb, blank, edge};
use crate::assign::Assignment;
use crate::model::{OrderC, Rid};

pub(crate) use self::any::points;
use self::any::{any_of, clone_any, ends_in_part, enough};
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

/// The strength of an order as edge bits.
fn strength(order: &OrderC) -> edge::Effects {
    let starts = |action: &str| action == "start" || action == "promote";
    match order.kind {
        OrderKind::Optional => edge::ORDER | edge::USER,
        OrderKind::Serialize => edge::SERIAL | edge::USER,
        // On the way back what goes down waits for what was built on it; what was to go down
        // first comes up last, but that it does is no reason to touch the other.
        OrderKind::Mandatory if order.inverse && starts(order.then_action) => {
            edge::ORDER | edge::USER
        }
        OrderKind::Mandatory if order.inverse => edge::WANTS | edge::USER,
        OrderKind::Mandatory if !order.symmetrical => {
            if starts(order.then_action) {
                edge::ONEWAY | edge::NEEDS | edge::USER
            } else {
                edge::ONEWAY | edge::USER
            }
        }
        OrderKind::Mandatory => {
            if starts(order.then_action) {
                edge::FORCES | edge::NEEDS | edge::USER
            } else {
                edge::FORCES | edge::USER
            }
        }
    }
}

fn one(world: &Assignment<'_>, acts: &mut Actions, order: &OrderC, alone: &FxHashSet<Rid>) {
    let (Some(first), Some(then)) =
        (Verb::parse(order.first_action), Verb::parse(order.then_action))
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

/// The actions that come first; one that cannot be stands for "never" if need be.
fn firsts(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    verb: Verb,
    needed: bool,
) -> Vec<Aid> {
    let rsc = &world.rscs[rid];
    if !rsc.is_primitive() {
        return firsts_done(world, acts, rid, verb);
    }
    let found = acts.all(rid, verb);
    if !found.is_empty() || !needed {
        return found;
    }
    let already = match verb {
        Verb::Stop => rsc.role == Role::Stopped,
        Verb::Demote => rsc.role != Role::Promoted,
        Verb::Start => rsc.role > Role::Stopped && !rsc.is_managed(),
        Verb::Promote => rsc.role == Role::Promoted && !rsc.is_managed(),
        _ => true,
    };
    if already {
        return Vec::new();
    }
    let mut never = blank(Some(rid), verb, None);
    never.runnable = false;
    vec![acts.add(never)]
}

/// The actions that come second: of a bundle also those of its containers, which have to do with
/// it even where the bundle as a whole has something to do already.
fn thens(world: &Assignment<'_>, acts: &Actions, rid: Rid, verb: Verb) -> Vec<Aid> {
    let mut found = acts.all(rid, verb);
    if let Some(conf) = world.rscs[rid].bundle_conf()
        && matches!(verb, Verb::Start | Verb::Stop)
    {
        for replica in &conf.replicas {
            found.extend(acts.all(replica.container, verb));
        }
    }
    found
}

/// When all of it is done; if its instances are told, when they have been.
fn firsts_done(world: &Assignment<'_>, acts: &Actions, rid: Rid, verb: Verb) -> Vec<Aid> {
    let Some(done) = verb.done() else { return Vec::new() };
    if world.rscs[rid].notify {
        let key = format_smolstr!("{}_confirmed-post_notify_{}_0", world.rscs[rid].id, done.name());
        if let Some(&told) = acts.named.get(&key) {
            return vec![told];
        }
    }
    acts.all(rid, done)
}

impl Actions {
    /// Forbids an action before consequences are followed.
    pub(crate) fn forbid_early(&mut self, aid: Aid, why: String) {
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
