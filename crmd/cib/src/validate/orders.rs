//! Detects cycles among order constraints.

use std::collections::{BTreeMap, BTreeSet};

use super::{Findings, Problem};
use crate::constraint::{Constraint, Order, OrderKind};
use crate::resource::{Group, Resource};
use crate::value::parse_bool;
use crate::{Config, Score, Text};

/// The successors of each resource, with the constraint id, or `None` for the order within a group.
type After<'a> = BTreeMap<&'a Text, Vec<(&'a Text, Option<&'a Text>)>>;

/// Finds cycles among mandatory start orders. If there are none, also includes the order within groups. Resource sets
/// are ignored.
pub(super) fn check(config: &Config, findings: &mut Findings) {
    let orders = config.constraints.iter().filter_map(|constraint| match constraint {
        Constraint::Order(order) if counts(order) => {
            Some((order.first.as_ref()?, order.then.as_ref()?, &order.id))
        }
        _ => None,
    });
    let mut after = After::new();
    for (first, then, id) in orders.clone() {
        after.entry(first).or_default().push((then, Some(id)));
    }
    if after.is_empty() || has_circles(&after, findings) {
        return;
    }
    after.clear();
    let mut members = BTreeMap::new();
    for group in config.resources.iter().filter_map(Resource::group).filter(|one| is_ordered(one)) {
        members.insert(&group.id, &group.members);
        for pair in group.members.windows(2) {
            after.entry(&pair[0].id).or_default().push((&pair[1].id, None));
        }
    }
    // A group begins with its first member, and has started with its last.
    for (first, then, id) in orders.filter(|_| !members.is_empty()) {
        let first = members.get(first).and_then(|all| all.last()).map_or(first, |one| &one.id);
        let then = members.get(then).and_then(|all| all.first()).map_or(then, |one| &one.id);
        after.entry(first).or_default().push((then, Some(id)));
    }
    has_circles(&after, findings);
}

fn is_ordered(group: &Group) -> bool {
    let said = group.meta.iter().find_map(|set| set.get("ordered"));
    said.and_then(|said| parse_bool(said)).unwrap_or(true)
}

/// Reports each cycle and returns whether there was one.
fn has_circles(after: &After<'_>, findings: &mut Findings) -> bool {
    let (mut done, mut circles) = (BTreeSet::new(), Vec::new());
    for start in after.keys() {
        follow(start, after, &mut done, &mut circles);
    }
    let is_any = !circles.is_empty();
    for (id, resources) in circles {
        findings.warning(id, Problem::OrderCycle { resources });
    }
    is_any
}

/// Whether an order is mandatory and about starts only.
fn counts(order: &Order) -> bool {
    let mandatory = match order.kind {
        Some(kind) => kind == OrderKind::Mandatory,
        None => order.score.is_none_or(|score| score > Score::ZERO),
    };
    let first = order.first_action.as_deref().unwrap_or("start");
    let then = order.then_action.as_deref().unwrap_or(first);
    mandatory && order.unknown_kind.is_none() && first == "start" && then == "start"
}

/// Depth-first search for cycles. It is iterative because a chain of orders can be arbitrarily long.
fn follow<'a>(
    start: &'a Text,
    after: &After<'a>,
    done: &mut BTreeSet<&'a Text>,
    circles: &mut Vec<(&'a Text, Vec<Text>)>,
) {
    if done.contains(start) {
        return;
    }
    let mut path = vec![(start, 0)];
    while let Some((resource, next)) = path.last_mut() {
        let resource = *resource;
        let Some((then, _)) = after.get(resource).and_then(|list| list.get(*next)) else {
            done.insert(resource);
            path.pop();
            continue;
        };
        *next += 1;
        if let Some(at) = path.iter().position(|(on_path, _)| on_path == then) {
            let circle = path[at..].iter().map(|(r, _)| (*r).clone());
            let resources = circle.chain([(*then).clone()]).collect();
            // Report the last constraint in the cycle, since the user can delete that.
            let taken = |(on, next): &(&Text, usize)| after.get(*on)?.get(next - 1)?.1;
            circles.extend(path[at..].iter().rev().find_map(taken).map(|id| (id, resources)));
        } else if !done.contains(*then) {
            path.push((then, 0));
        }
    }
}
