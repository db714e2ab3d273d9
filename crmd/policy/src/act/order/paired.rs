//! Orders between interleaved clones, which pair the instances on each node.

use rota_ids::OpKind;
use rustc_hash::FxHashSet;

use super::ends::{firsts_done, strength};
use crate::act::actions::{ActionReason, Actions, Aid, Dependency, Verb, edge};
use crate::assign::Assignment;
use crate::model::{Nid, OrderC, Rid};

/// Instances of interleaved clones that have nothing on their node to start after, directly or
/// because their counterpart is in the same position.
pub(crate) fn unpaired(world: &Assignment<'_>) -> FxHashSet<Rid> {
    let mut alone = FxHashSet::default();
    let starts = |action: OpKind| action == OpKind::Start;
    let strict: Vec<&OrderC> = world
        .constraints
        .orders
        .iter()
        .filter(|o| strength(o).has(edge::NEEDS) && o.require_all)
        .filter(|o| starts(o.first_action) && starts(o.then_action))
        .filter(|o| interleaves(world, o))
        .filter(|o| world.rscs[o.first].clone_conf().is_none_or(|c| c.min == 0))
        .collect();
    loop {
        let before = alone.len();
        for order in &strict {
            let places: FxHashSet<Nid> = instances(world, order.first)
                .into_iter()
                .filter(|f| !alone.contains(f))
                .filter_map(|f| world.choice[f].assigned)
                .collect();
            for instance in instances(world, order.then) {
                let lonely =
                    |n: Nid| !places.contains(&n) && !stays(world, strength(order), instance, n);
                if world.choice[instance].assigned.is_some_and(lonely) {
                    alone.insert(instance);
                }
            }
        }
        if alone.len() == before {
            return alone;
        }
    }
}

/// Whether an order is interleaved. The dependent clone's `interleave` decides, also for the inverse order, unless the
/// other clone has `clone-min`.
pub(super) fn interleaves(world: &Assignment<'_>, order: &OrderC) -> bool {
    let multi = |r: Rid| world.rscs[r].is_clone() || world.rscs[r].is_bundle();
    let dependent = if order.inverse { order.first } else { order.then };
    let some = world.rscs[order.then].clone_conf().is_some_and(|c| c.min > 0);
    if order.inverse && some {
        return false;
    }
    multi(order.first) && multi(order.then) && world.interleaves(dependent)
}

/// Whether an instance stays active although its counterpart cannot start. An asymmetric order does not affect running
/// resources ("Pacemaker Explained", "Ordering Properties").
fn stays(world: &Assignment<'_>, kind: edge::Effects, instance: Rid, nid: Nid) -> bool {
    kind.has(edge::ONEWAY) && world.rscs[instance].running_on.contains(&nid)
}

/// The instances of a clone, or the containers of a bundle.
pub(super) fn instances(world: &Assignment<'_>, rid: Rid) -> Vec<Rid> {
    match world.rscs[rid].bundle_conf() {
        Some(conf) => conf.replicas.iter().map(|r| r.container).collect(),
        None => world.rscs[rid].children.clone(),
    }
}

fn goes_up(verb: Verb) -> bool {
    matches!(verb, Verb::Start | Verb::Promote)
}

/// The node on which `verb` runs for an instance.
fn place(world: &Assignment<'_>, instance: Rid, verb: Verb) -> Option<Nid> {
    let rsc = &world.rscs[instance];
    if goes_up(verb) { world.choice[instance].assigned } else { rsc.running_on.first().copied() }
}

/// Blocks the `then` actions because a prerequisite action of `clone` is missing.
fn forbid(world: &Assignment<'_>, acts: &mut Actions, clone: Rid, missing: Verb, then: &[Aid]) {
    for &action in then {
        acts.forbid_early(
            action,
            ActionReason::ResourceAction(
                Dependency::Unrunnable,
                world.rscs[clone].id.clone(),
                missing,
            ),
        );
    }
}

/// Orders each instance after its counterpart on the same node.
pub(super) fn interleaved(
    world: &Assignment<'_>,
    acts: &mut Actions,
    order: &OrderC,
    first: Verb,
    then: Verb,
    alone: &FxHashSet<Rid>,
) {
    let firsts: Vec<Rid> =
        instances(world, order.first).into_iter().filter(|f| !alone.contains(f)).collect();
    let kind = strength(order);
    let starting = goes_up(first);
    // The collective pseudo-actions are only sequenced.
    for a in firsts_done(world, acts, order.first, first) {
        for b in acts.all(order.then, then) {
            acts.order(a, b, edge::ORDER);
        }
    }
    for instance in instances(world, order.then) {
        let Some(here) = place(world, instance, then) else { continue };
        let stays = stays(world, kind, instance, here);
        let must_wait = kind.has(edge::NEEDS) && starting && !stays;
        // An instance stops even if the stop of its dependent is blocked, as in `crm_simulate`.
        let is_stuck =
            |f: Rid| !starting && world.leaves(f).iter().any(|&l| world.rscs[l].is_blocked());
        let is_here = |f: Rid| place(world, f, first) == Some(here);
        let partner = firsts.iter().copied().find(|&f| is_here(f) && !is_stuck(f));
        let then_acts = acts.all(instance, then);
        let Some(partner) = partner else {
            if must_wait {
                let missing = first.done().unwrap_or(first);
                forbid(world, acts, order.first, missing, &then_acts);
            }
            continue;
        };
        let first_acts = if world.rscs[partner].is_primitive() {
            acts.all(partner, first)
        } else {
            first.done().map(|d| acts.all(partner, d)).unwrap_or_default()
        };
        if first_acts.is_empty() && must_wait && first == Verb::Promote {
            forbid(world, acts, order.first, first, &then_acts);
            continue;
        }
        for &a in &first_acts {
            for &b in &then_acts {
                acts.order(a, b, kind);
            }
        }
    }
}
