//! Detects cycles among order constraints.

use std::collections::{BTreeMap, BTreeSet};

use super::{Findings, Problem};
use crate::constraint::{Constraint, Order, OrderKind};
use crate::resource::{Group, Resource};
use crate::value::parse_bool;
use crate::{Config, Score, Text};

/// The successors of each resource, with the constraint id, or `None` for the order within a group.
type Successors<'a> = BTreeMap<&'a Text, Vec<(&'a Text, Option<&'a Text>)>>;

/// Finds cycles among mandatory start orders. If there are none, also includes the order within groups. Resource sets
/// are ignored.
pub(super) fn check(config: &Config, findings: &mut Findings) {
    let orders = config.constraints.iter().filter_map(|constraint| match constraint {
        Constraint::Order(order) if is_mandatory_start_order(order) => {
            Some((order.first.as_ref()?, order.then.as_ref()?, &order.id))
        }
        _ => None,
    });
    let mut successors = Successors::new();
    for (first, then, id) in orders.clone() {
        successors.entry(first).or_default().push((then, Some(id)));
    }
    if successors.is_empty() || report_cycles(&successors, findings) {
        return;
    }
    successors.clear();
    let mut members = BTreeMap::new();
    for group in config.resources.iter().filter_map(Resource::group).filter(|one| is_ordered(one)) {
        members.insert(&group.id, &group.members);
        for pair in group.members.windows(2) {
            successors.entry(&pair[0].id).or_default().push((&pair[1].id, None));
        }
    }
    // Map a group to its last member if it is `first`, and to its first member if it is `then`.
    for (first, then, id) in orders.filter(|_| !members.is_empty()) {
        let first = members.get(first).and_then(|all| all.last()).map_or(first, |one| &one.id);
        let then = members.get(then).and_then(|all| all.first()).map_or(then, |one| &one.id);
        successors.entry(first).or_default().push((then, Some(id)));
    }
    report_cycles(&successors, findings);
}

fn is_ordered(group: &Group) -> bool {
    let value = group.meta.iter().find_map(|set| set.get("ordered"));
    value.and_then(|value| parse_bool(value)).unwrap_or(true)
}

/// Reports each cycle and returns whether there was one.
fn report_cycles(successors: &Successors<'_>, findings: &mut Findings) -> bool {
    let (mut visited, mut cycles) = (BTreeSet::new(), Vec::new());
    for start in successors.keys() {
        find_cycles(start, successors, &mut visited, &mut cycles);
    }
    let is_any = !cycles.is_empty();
    for (id, resources) in cycles {
        findings.warning(id, Problem::OrderCycle { resources });
    }
    is_any
}

/// Whether an order is mandatory and about starts only.
fn is_mandatory_start_order(order: &Order) -> bool {
    let mandatory = match order.kind {
        Some(kind) => kind == OrderKind::Mandatory,
        None => order.score.is_none_or(|score| score > Score::ZERO),
    };
    let first = order.first_action.as_deref().unwrap_or("start");
    let then = order.then_action.as_deref().unwrap_or(first);
    mandatory && order.unknown_kind.is_none() && first == "start" && then == "start"
}

/// Depth-first search for cycles. It is iterative because a chain of orders can be arbitrarily long.
fn find_cycles<'a>(
    start: &'a Text,
    successors: &Successors<'a>,
    visited: &mut BTreeSet<&'a Text>,
    cycles: &mut Vec<(&'a Text, Vec<Text>)>,
) {
    if visited.contains(start) {
        return;
    }
    let mut path = vec![(start, 0)];
    while let Some((resource, next)) = path.last_mut() {
        let resource = *resource;
        let Some((then, _)) = successors.get(resource).and_then(|list| list.get(*next)) else {
            visited.insert(resource);
            path.pop();
            continue;
        };
        *next += 1;
        if let Some(at) = path.iter().position(|(on_path, _)| on_path == then) {
            let cycle = path[at..].iter().map(|(r, _)| (*r).clone());
            let resources = cycle.chain([(*then).clone()]).collect();
            // Report the last constraint in the cycle, since the user can delete that.
            let taken = |(on, next): &(&Text, usize)| successors.get(*on)?.get(next - 1)?.1;
            cycles.extend(path[at..].iter().rev().find_map(taken).map(|id| (id, resources)));
        } else if !visited.contains(*then) {
            path.push((then, 0));
        }
    }
}
