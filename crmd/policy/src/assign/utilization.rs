//! Node capacity and resource utilization.

use std::cmp::Ordering;

use rota_cib::Text;
use rota_cib::value::lenient_integer;

use super::Assign;
use super::colocate::{self, Affects};
use super::sort::merge_sort;
use crate::assign::Assignment;
use crate::model::{Coloc, Kind, Nid, Placement, Rid};
use crate::score::INF;

/// Top-level resources in assignment order. They sort by priority and, with a placement strategy, by the score on the
/// current node and then on each node, best first ("Pacemaker Explained", "Utilization and placement strategy").
pub(super) fn order(world: &Assignment<'_>, state: &mut Assign) -> Vec<Rid> {
    let mut order = world.top.clone();
    if world.opts.placement == Placement::Default {
        order.sort_by_key(|&rid| -world.choice[rid].priority);
        return order;
    }
    let nodes = best_first(world, state);
    order.sort_by_cached_key(|&rid| {
        let wanted = colocate::wanted(world, state, rid);
        let here = current(world, rid).map_or(INF, |n| -wanted[n]);
        let each: Vec<i32> = nodes.iter().map(|&n| -wanted[n]).collect();
        (-world.choice[rid].priority, here, each)
    });
    order
}

/// Where a resource, or the first of its members that runs, is now.
fn current(world: &Assignment<'_>, rid: Rid) -> Option<Nid> {
    let own = world.rscs[rid].running_on.first().copied();
    own.or_else(|| {
        world.leaves(rid).iter().find_map(|&l| world.rscs[l].running_on.first().copied())
    })
}

/// Sorts nodes: usable ones first, then by free capacity, then by name.
fn best_first(world: &Assignment<'_>, state: &Assign) -> Vec<Nid> {
    let mut nodes: Vec<Nid> = world.nodes.ids().collect();
    nodes.sort_by(|&a, &b| world.nodes[a].name.cmp(&world.nodes[b].name));
    merge_sort(&mut nodes, &|&a, &b| {
        let room = || match world.opts.placement {
            Placement::Balanced => compare(&state.capacity[b], &state.capacity[a]),
            Placement::Default | Placement::Utilization | Placement::Minimal => Ordering::Equal,
        };
        let name = || world.nodes[a].name.cmp(&world.nodes[b].name);
        super::usable(world, b).cmp(&super::usable(world, a)).then_with(room).then_with(name)
    });
    nodes
}

/// The utilization of a primitive. That of a bundled resource is charged to its container.
fn needs(world: &Assignment<'_>, rid: Rid) -> Vec<(Text, i64)> {
    let rsc = &world.rscs[rid];
    if rsc.container.is_some_and(|c| world.in_bundle(c)) {
        return Vec::new();
    }
    let inside = if world.in_bundle(rid) { rsc.fillers.as_slice() } else { &[] };
    total(std::iter::once(&rid).chain(inside).map(|&r| configured_needs(world, r)))
}

/// Whether a resource needs capacity.
pub(super) fn is_limited(world: &Assignment<'_>, rid: Rid) -> bool {
    needs(world, rid).iter().any(|(_, n)| *n > 0)
}

fn configured_needs(world: &Assignment<'_>, rid: Rid) -> Vec<(Text, i64)> {
    world.conf(rid).map_or_else(Vec::new, |conf| {
        conf.utilization
            .iter()
            .map(|(name, value)| (name.clone(), lenient_integer(value).unwrap_or(0)))
            .collect()
    })
}

/// Compares two capacities by the number of attributes in which each is larger.
pub(super) fn compare(a: &[(Text, i64)], b: &[(Text, i64)]) -> Ordering {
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

/// Bans the nodes that lack capacity for the resource and its mandatory colocations. If no node fits them all, checks
/// the resource alone and returns the node with the most free capacity, so that as many as possible fit.
pub(super) fn limit(world: &mut Assignment<'_>, state: &Assign, rid: Rid) -> Option<Nid> {
    if world.opts.placement == Placement::Default {
        return None;
    }
    let together = needs_with_others(world, rid);
    if together.iter().all(|(_, n)| n.is_empty()) {
        return None;
    }
    let own = needs(world, rid);
    let all = total(together.into_iter().map(|(_, n)| n));
    let fits = |nid: Nid, need: &[(Text, i64)]| {
        need.iter().all(|(name, n)| {
            state.capacity[nid].iter().find(|(c, _)| c == name).map_or(0, |(_, v)| *v) >= *n
        })
    };
    let open: Vec<Nid> =
        state.line_up.iter().copied().filter(|&n| super::available(world, rid, n)).collect();
    let roomy: Vec<Nid> = open.iter().copied().filter(|&n| fits(n, &all)).collect();
    for &nid in &open {
        let enough = if !roomy.is_empty() { roomy.contains(&nid) } else { fits(nid, &own) };
        if !enough {
            world.choice[rid].allowed[nid].score = -INF;
        }
    }
    let more = |a: Nid, b: Nid| compare(&state.capacity[a], &state.capacity[b]).is_gt();
    open.into_iter().filter(|_| roomy.is_empty()).reduce(|a, b| if more(b, a) { b } else { a })
}

fn total(parts: impl Iterator<Item = Vec<(Text, i64)>>) -> Vec<(Text, i64)> {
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
fn needs_with_others(world: &Assignment<'_>, rid: Rid) -> Vec<(Rid, Vec<(Text, i64)>)> {
    let mut found = Vec::new();
    let mut seen = rustc_hash::FxHashSet::default();
    let mut todo = vec![rid];
    while let Some(here) = todo.pop() {
        if !seen.insert(here) {
            continue;
        }
        match world.rscs[here].kind {
            Kind::Primitive => found.push(here),
            Kind::Group { .. } => todo.extend(&world.rscs[here].children),
            Kind::Clone(_) => {
                let children = &world.rscs[here].children;
                let present = |c: &Rid| world.leaves(*c).iter().any(|l| seen.contains(l));
                if !children.iter().any(present) {
                    let first = children.first().map(|&c| world.leaves(c)).unwrap_or_default();
                    seen.extend(&first);
                    found.extend(first);
                }
            }
            Kind::Bundle(_) => {}
        }
        let c = &world.constraints.colocations;
        for i in colocate::colocs_as_dependent(world, here) {
            if must(world, here, c[i].primary, &c[i]) {
                todo.push(c[i].primary);
            }
        }
        for i in colocate::colocs_as_primary(world, here) {
            let dependent = c[i].dependent;
            let loose = world.rscs[here].is_clone() && !world.rscs[dependent].is_clone();
            if !loose && must(world, dependent, here, &c[i]) {
                todo.push(dependent);
            }
        }
    }
    found.retain(|&r| world.choice[r].is_provisional());
    found.into_iter().map(|r| (r, needs(world, r))).collect()
}

/// Whether a colocation forces two resources onto the same node.
fn must(world: &Assignment<'_>, dependent: Rid, primary: Rid, coloc: &Coloc) -> bool {
    coloc.score >= INF
        && colocate::affects(world, dependent, primary, coloc, true) == Affects::Location
}

/// Subtracts a resource's utilization from a node's free capacity.
pub(super) fn consume(world: &Assignment<'_>, state: &mut Assign, rid: Rid, nid: Nid) {
    change(world, state, rid, nid, -1);
}

/// Returns a resource's utilization to a node's free capacity.
pub(super) fn release(world: &Assignment<'_>, state: &mut Assign, rid: Rid, nid: Nid) {
    change(world, state, rid, nid, 1);
}

fn change(world: &Assignment<'_>, state: &mut Assign, rid: Rid, nid: Nid, sign: i64) {
    if world.opts.placement == Placement::Default {
        return;
    }
    for (name, n) in needs(world, rid) {
        if let Some(slot) = state.capacity[nid].iter_mut().find(|(c, _)| *c == name) {
            slot.1 += sign * n;
        }
    }
}
