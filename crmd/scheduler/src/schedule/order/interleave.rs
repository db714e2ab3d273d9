//! Orders between interleaved clones, which pair the instances on each node.

use rota_types::OpKind;
use rustc_hash::FxHashSet;

use super::endpoints::{completion_actions, order_flags};
use crate::assign::Assignment;
use crate::model::{NodeIdx, OrderConstraint, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, ActionReason, Actions, Dependency, edge};

/// The instances of interleaved clones that cannot start because the clone they depend on has no instance on their
/// node, or has one that is itself unpaired.
pub(crate) fn unpaired_instances(world: &Assignment<'_>) -> FxHashSet<ResourceIdx> {
    let mut unpaired = FxHashSet::default();
    let starts = |action: OpKind| action == OpKind::Start;
    let strict: Vec<&OrderConstraint> = world
        .constraints
        .orders
        .iter()
        .filter(|o| order_flags(o).has(edge::BLOCKS_THEN) && o.require_all)
        .filter(|o| starts(o.first_action) && starts(o.then_action))
        .filter(|o| is_interleaved(world, o))
        .filter(|o| world.rscs[o.first].clone_conf().is_none_or(|c| c.min == 0))
        .collect();
    loop {
        let before = unpaired.len();
        for order in &strict {
            let nodes: FxHashSet<NodeIdx> = instances(world, order.first)
                .into_iter()
                .filter(|f| !unpaired.contains(f))
                .filter_map(|f| world.placement[f].assigned)
                .collect();
            for instance in instances(world, order.then) {
                let is_unpaired = |n: NodeIdx| {
                    !nodes.contains(&n) && !stays_active(world, order_flags(order), instance, n)
                };
                if world.placement[instance].assigned.is_some_and(is_unpaired) {
                    unpaired.insert(instance);
                }
            }
        }
        if unpaired.len() == before {
            return unpaired;
        }
    }
}

/// Whether an order is interleaved. The dependent clone's `interleave` decides, also for the inverse order, unless the
/// other clone has `clone-min`.
pub(super) fn is_interleaved(world: &Assignment<'_>, order: &OrderConstraint) -> bool {
    let multi = |r: ResourceIdx| world.rscs[r].is_clone() || world.rscs[r].is_bundle();
    let dependent = if order.inverse { order.first } else { order.then };
    let has_min = world.rscs[order.then].clone_conf().is_some_and(|c| c.min > 0);
    if order.inverse && has_min {
        return false;
    }
    multi(order.first) && multi(order.then) && world.is_interleaved(dependent)
}

/// Whether an instance stays active although its counterpart cannot start. An asymmetric order does not affect running
/// resources ("Pacemaker Explained", "Ordering Properties").
fn stays_active(
    world: &Assignment<'_>,
    kind: edge::OrderFlags,
    instance: ResourceIdx,
    nid: NodeIdx,
) -> bool {
    kind.has(edge::ASYMMETRIC) && world.rscs[instance].running_on.contains(&nid)
}

/// The instances of a clone, or the containers of a bundle.
pub(super) fn instances(world: &Assignment<'_>, rid: ResourceIdx) -> Vec<ResourceIdx> {
    match world.rscs[rid].bundle_conf() {
        Some(conf) => conf.replicas.iter().map(|r| r.container).collect(),
        None => world.rscs[rid].children.clone(),
    }
}

fn is_start_or_promote(verb: ActionKind) -> bool {
    matches!(verb, ActionKind::Start | ActionKind::Promote)
}

/// The node on which `verb` runs for an instance.
fn action_node(world: &Assignment<'_>, instance: ResourceIdx, verb: ActionKind) -> Option<NodeIdx> {
    let rsc = &world.rscs[instance];
    if is_start_or_promote(verb) {
        world.placement[instance].assigned
    } else {
        rsc.running_on.first().copied()
    }
}

/// Blocks the `then` actions because a prerequisite action of `clone` is missing.
fn block_dependents(
    world: &Assignment<'_>,
    acts: &mut Actions,
    clone: ResourceIdx,
    missing: ActionKind,
    then: &[ActionIdx],
) {
    for &action in then {
        acts.block_before_propagation(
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
pub(super) fn order_interleaved(
    world: &Assignment<'_>,
    acts: &mut Actions,
    order: &OrderConstraint,
    first: ActionKind,
    then: ActionKind,
    unpaired: &FxHashSet<ResourceIdx>,
) {
    let kind = order_flags(order);
    let starting = is_start_or_promote(first);
    // An instance stops even if the stop of its dependent is blocked, as in `crm_simulate`.
    let is_blocked =
        |f: ResourceIdx| !starting && world.leaves(f).iter().any(|&l| world.rscs[l].is_blocked());
    let mut partners = world.nodes.map(|_| None);
    for instance in instances(world, order.first) {
        if let Some(node) = action_node(world, instance, first)
            && !unpaired.contains(&instance)
            && !is_blocked(instance)
        {
            partners[node].get_or_insert(instance);
        }
    }
    // Order the two clones' pseudo-actions, without making one require or block the other.
    for a in completion_actions(world, acts, order.first, first) {
        for b in acts.find_all(order.then, then) {
            acts.order(a, b, edge::ORDER);
        }
    }
    for instance in instances(world, order.then) {
        let Some(node) = action_node(world, instance, then) else { continue };
        let stays = stays_active(world, kind, instance, node);
        let must_wait = kind.has(edge::BLOCKS_THEN) && starting && !stays;
        let then_acts = acts.find_all(instance, then);
        let Some(partner) = partners[node] else {
            if must_wait {
                let missing = first.completion().unwrap_or(first);
                block_dependents(world, acts, order.first, missing, &then_acts);
            }
            continue;
        };
        let first_acts = if world.rscs[partner].is_primitive() {
            acts.find_all(partner, first)
        } else {
            first.completion().map(|d| acts.find_all(partner, d)).unwrap_or_default()
        };
        if first_acts.is_empty() && must_wait && first == ActionKind::Promote {
            block_dependents(world, acts, order.first, first, &then_acts);
            continue;
        }
        for &a in &first_acts {
            for &b in &then_acts {
                acts.order(a, b, kind);
            }
        }
    }
}
