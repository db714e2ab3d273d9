//! Node capacity and resource utilization.

use std::cmp::Ordering;

use rota_cib::Text;
use rota_cib::value::lenient_integer;

use super::AssignState;
use super::colocate::{self, ColocationEffect};
use super::sort::merge_sort;
use crate::assign::Assignment;
use crate::model::{Coloc, NodeIdx, PlacementStrategy, ResourceIdx, ResourceKind};
use crate::score::INF;

/// Top-level resources in assignment order. They sort by priority and, with a placement strategy, by the score on the
/// current node and then on each node, best first ("Pacemaker Explained", "Utilization and placement strategy").
pub(super) fn assignment_order(
    world: &Assignment<'_>,
    state: &mut AssignState,
) -> Vec<ResourceIdx> {
    let mut order = world.top_level.clone();
    if world.props.placement == PlacementStrategy::Default {
        order.sort_by_key(|&rid| -world.placement[rid].priority);
        return order;
    }
    let nodes = nodes_by_capacity(world, state);
    order.sort_by_cached_key(|&rid| {
        let scores = colocate::scores_with_primaries(world, state, rid);
        let here = current_node(world, rid).map_or(INF, |n| -scores[n]);
        let each: Vec<i32> = nodes.iter().map(|&n| -scores[n]).collect();
        (-world.placement[rid].priority, here, each)
    });
    order
}

/// The node on which a resource, or its first active member, currently runs.
fn current_node(world: &Assignment<'_>, rid: ResourceIdx) -> Option<NodeIdx> {
    let own = world.rscs[rid].running_on.first().copied();
    own.or_else(|| {
        world.leaves(rid).iter().find_map(|&l| world.rscs[l].running_on.first().copied())
    })
}

/// Sorts nodes: usable ones first, then by free capacity, then by name.
fn nodes_by_capacity(world: &Assignment<'_>, state: &AssignState) -> Vec<NodeIdx> {
    let mut nodes: Vec<NodeIdx> = world.nodes.ids().collect();
    nodes.sort_by(|&a, &b| world.nodes[a].name.cmp(&world.nodes[b].name));
    merge_sort(&mut nodes, &|&a, &b| {
        let by_capacity = || match world.props.placement {
            PlacementStrategy::Balanced => {
                compare_capacity(&state.free_capacity[b], &state.free_capacity[a])
            }
            PlacementStrategy::Default
            | PlacementStrategy::Utilization
            | PlacementStrategy::Minimal => Ordering::Equal,
        };
        let name = || world.nodes[a].name.cmp(&world.nodes[b].name);
        super::is_node_usable(world, b)
            .cmp(&super::is_node_usable(world, a))
            .then_with(by_capacity)
            .then_with(name)
    });
    nodes
}

/// The capacity that a primitive requires. A bundled resource's utilization is charged to its container.
pub(super) fn required_capacity(world: &Assignment<'_>, rid: ResourceIdx) -> Vec<(Text, i64)> {
    let rsc = &world.rscs[rid];
    if rsc.container.is_some_and(|c| world.in_bundle(c)) {
        return Vec::new();
    }
    let inside = if world.in_bundle(rid) { rsc.contained.as_slice() } else { &[] };
    sum_utilization(std::iter::once(&rid).chain(inside).map(|&r| configured_utilization(world, r)))
}

/// Whether a resource needs capacity.
pub(super) fn needs_capacity(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    required_capacity(world, rid).iter().any(|(_, n)| *n > 0)
}

fn configured_utilization(world: &Assignment<'_>, rid: ResourceIdx) -> Vec<(Text, i64)> {
    world.conf(rid).map_or_else(Vec::new, |conf| {
        conf.utilization
            .iter()
            .map(|(name, value)| (name.clone(), lenient_integer(value).unwrap_or(0)))
            .collect()
    })
}

/// Compares two capacities by the number of attributes in which each is larger.
pub(super) fn compare_capacity(a: &[(Text, i64)], b: &[(Text, i64)]) -> Ordering {
    let mut balance = 0i32;
    let value = |list: &[(Text, i64)], name: &str| {
        list.iter().find(|(n, _)| n == name).map_or(0, |(_, v)| *v)
    };
    for (name, x) in a {
        balance += match x.cmp(&value(b, name)) {
            Ordering::Greater => 1,
            Ordering::Less => -1,
            Ordering::Equal => 0,
        };
    }
    for (name, y) in b {
        if !a.iter().any(|(n, _)| n == name) {
            balance += match 0.cmp(y) {
                Ordering::Greater => 1,
                Ordering::Less => -1,
                Ordering::Equal => 0,
            };
        }
    }
    balance.cmp(&0)
}

/// Bans the nodes that lack capacity for the resource together with its mandatorily colocated resources. If no node
/// fits them all, checks the resource alone and returns the node with the most free capacity, so that as many of them
/// as possible fit.
pub(super) fn ban_insufficient_capacity(
    world: &mut Assignment<'_>,
    state: &AssignState,
    rid: ResourceIdx,
) -> Option<NodeIdx> {
    if world.props.placement == PlacementStrategy::Default {
        return None;
    }
    let together = colocated_utilization(world, rid);
    if together.iter().all(|(_, n)| n.is_empty()) {
        return None;
    }
    let own = required_capacity(world, rid);
    let all = sum_utilization(together.into_iter().map(|(_, n)| n));
    let nodes = state.shortlist.as_ref().map_or(&state.node_order, |it| &it.nodes);
    let open: Vec<NodeIdx> =
        nodes.iter().copied().filter(|&n| super::is_allowed_on(world, rid, n)).collect();
    let all_fit = open.iter().any(|&n| has_capacity(state, n, &all));
    let need = if all_fit { &all } else { &own };
    let full: Vec<NodeIdx> =
        open.iter().copied().filter(|&n| !has_capacity(state, n, need)).collect();
    world.placement[rid].scores.ban(&full);
    let more = |a: NodeIdx, b: NodeIdx| {
        compare_capacity(&state.free_capacity[a], &state.free_capacity[b]).is_gt()
    };
    open.into_iter().filter(|_| !all_fit).reduce(|a, b| if more(b, a) { b } else { a })
}

/// Whether a node's free capacity covers `need`.
pub(super) fn has_capacity(state: &AssignState, nid: NodeIdx, need: &[(Text, i64)]) -> bool {
    need.iter().all(|(name, n)| {
        state.free_capacity[nid].iter().find(|(c, _)| c == name).map_or(0, |(_, v)| *v) >= *n
    })
}

fn sum_utilization(parts: impl Iterator<Item = Vec<(Text, i64)>>) -> Vec<(Text, i64)> {
    let mut sum: Vec<(Text, i64)> = Vec::new();
    for part in parts {
        for (name, value) in part {
            match sum.iter_mut().find(|(n, _)| *n == name) {
                Some(slot) => slot.1 += value,
                None => sum.push((name, value)),
            }
        }
    }
    sum
}

/// The utilization of a resource and of the unassigned resources that must share its node.
///
/// A clone counts as one instance. A clone's dependents do not count, because they need no particular instance.
fn colocated_utilization(
    world: &Assignment<'_>,
    rid: ResourceIdx,
) -> Vec<(ResourceIdx, Vec<(Text, i64)>)> {
    let mut found = Vec::new();
    let mut seen = rustc_hash::FxHashSet::default();
    let mut todo = vec![rid];
    while let Some(here) = todo.pop() {
        if !seen.insert(here) {
            continue;
        }
        match world.rscs[here].kind {
            ResourceKind::Primitive => found.push(here),
            ResourceKind::Group { .. } => todo.extend(&world.rscs[here].children),
            ResourceKind::Clone(_) => {
                let children = &world.rscs[here].children;
                let present = |c: &ResourceIdx| world.leaves(*c).iter().any(|l| seen.contains(l));
                if !children.iter().any(present) {
                    let first = children.first().map(|&c| world.leaves(c)).unwrap_or_default();
                    seen.extend(&first);
                    found.extend(first);
                }
            }
            ResourceKind::Bundle(_) => {}
        }
        let c = &world.constraints.colocations;
        for i in colocate::colocs_as_dependent(world, here) {
            if forces_same_node(world, here, c[i].primary, &c[i]) {
                todo.push(c[i].primary);
            }
        }
        for i in colocate::colocs_as_primary(world, here) {
            let dependent = c[i].dependent;
            let loose = world.rscs[here].is_clone() && !world.rscs[dependent].is_clone();
            if !loose && forces_same_node(world, dependent, here, &c[i]) {
                todo.push(dependent);
            }
        }
    }
    found.retain(|&r| world.placement[r].is_provisional());
    found.into_iter().map(|r| (r, required_capacity(world, r))).collect()
}

/// Whether a colocation forces two resources onto the same node.
fn forces_same_node(
    world: &Assignment<'_>,
    dependent: ResourceIdx,
    primary: ResourceIdx,
    coloc: &Coloc,
) -> bool {
    coloc.score >= INF
        && colocate::colocation_effect(world, dependent, primary, coloc, true)
            == ColocationEffect::Location
}

/// Subtracts a resource's utilization from a node's free capacity.
pub(super) fn consume_capacity(
    world: &Assignment<'_>,
    state: &mut AssignState,
    rid: ResourceIdx,
    nid: NodeIdx,
) {
    adjust_capacity(world, state, rid, nid, -1);
}

/// Returns a resource's utilization to a node's free capacity.
pub(super) fn release_capacity(
    world: &Assignment<'_>,
    state: &mut AssignState,
    rid: ResourceIdx,
    nid: NodeIdx,
) {
    adjust_capacity(world, state, rid, nid, 1);
}

fn adjust_capacity(
    world: &Assignment<'_>,
    state: &mut AssignState,
    rid: ResourceIdx,
    nid: NodeIdx,
    sign: i64,
) {
    if world.props.placement == PlacementStrategy::Default {
        return;
    }
    for (name, n) in required_capacity(world, rid) {
        if let Some(slot) = state.free_capacity[nid].iter_mut().find(|(c, _)| *c == name) {
            slot.1 += sign * n;
        }
    }
}
