//! Which colocations count for a resource, and in which order.

use std::cmp::Ordering;

use crate::assign::Assignment;
use crate::model::{Kind, Rid};
use crate::score::INF;

/// The colocations in which a resource or one of its ancestors is the dependent.
///
/// All members of a group share a node, so the first one takes the group's colocations and the other members' mandatory
/// colocations with outside resources.
pub(crate) fn colocs_as_dependent(world: &Assignment<'_>, rid: Rid) -> Vec<usize> {
    let mut list = Vec::new();
    let mut at = rid;
    if let Kind::Group { colocated: true, .. } = world.rscs[rid].kind {
        members_wishes(world, rid, rid, &mut list);
    }
    loop {
        if let Some(own) = world.constraints.depends.get(&at) {
            add(world, &mut list, own, End::Primary);
        }
        let Some(parent) = world.rscs[at].parent else { break };
        match &world.rscs[parent].kind {
            Kind::Group { colocated: true, .. } => {
                if !speaks_for(world, parent, at) {
                    break;
                }
                members_wishes(world, parent, at, &mut list);
            }
            Kind::Group { .. } | Kind::Clone(_) | Kind::Primitive => {}
            Kind::Bundle(b) => {
                // A bundle's colocations apply only to its containers.
                if !b.replicas.iter().any(|r| r.container == at) {
                    break;
                }
            }
        }
        at = parent;
    }
    list
}

/// Whether a member takes its group's colocations. An unmanaged first member cannot follow them, so the first managed
/// member also takes them if any is mandatory.
fn speaks_for(world: &Assignment<'_>, group: Rid, member: Rid) -> bool {
    let members = &world.rscs[group].children;
    let must = || {
        let own = world.constraints.depends.get(&group).into_iter().flatten();
        own.copied().any(|i| world.constraints.colocations[i].score >= INF)
    };
    members.first() == Some(&member)
        || (members.iter().find(|&&m| world.rscs[m].is_managed()) == Some(&member) && must())
}

/// Adds the mandatory colocations of all members but `except` with resources outside the group.
fn members_wishes(world: &Assignment<'_>, group: Rid, except: Rid, list: &mut Vec<usize>) {
    for &member in world.rscs[group].children.iter().filter(|&&m| m != except) {
        let Some(own) = world.constraints.depends.get(&member) else { continue };
        let outward: Vec<usize> = own
            .iter()
            .copied()
            .filter(|&i| {
                let coloc = &world.constraints.colocations[i];
                coloc.score >= INF && world.rscs[coloc.primary].parent != Some(group)
            })
            .collect();
        add(world, list, &outward, End::Primary);
    }
}

/// The colocations in which a resource or one of its ancestors is the primary.
///
/// A colocation with a group applies to its last member, which is active only if all are.
pub(crate) fn colocs_as_primary(world: &Assignment<'_>, rid: Rid) -> Vec<usize> {
    let mut list = Vec::new();
    let mut at = rid;
    loop {
        if let Some(own) = world.constraints.dependents.get(&at) {
            add(world, &mut list, own, End::Dependent);
        }
        let Some(parent) = world.rscs[at].parent else { break };
        match &world.rscs[parent].kind {
            Kind::Group { colocated: true, .. } => {
                if world.rscs[parent].children.last() != Some(&at) {
                    break;
                }
            }
            Kind::Group { .. } | Kind::Clone(_) | Kind::Primitive => {}
            Kind::Bundle(b) => {
                if !b.replicas.iter().any(|r| r.container == at) {
                    break;
                }
            }
        }
        at = parent;
    }
    list
}

/// Inserts colocations into a sorted list. In a tie, the one defined later comes first.
fn add(world: &Assignment<'_>, list: &mut Vec<usize>, own: &[usize], end: End) {
    let mut own: Vec<usize> = own.iter().rev().copied().collect();
    own.sort_by(|&a, &b| compare(world, a, b, end));
    if list.is_empty() {
        *list = own;
        return;
    }
    for i in own {
        let at = list.partition_point(|&other| compare(world, other, i, end).is_lt());
        list.insert(at, i);
    }
}

/// The end of a colocation to sort by.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    Primary,
    Dependent,
}

/// More important resources first, clones before others, then by name.
fn compare(world: &Assignment<'_>, a: usize, b: usize, end: End) -> Ordering {
    let kind = |rid: Rid| match world.rscs[rid].kind {
        Kind::Bundle(_) => 0,
        Kind::Clone(_) if world.rscs[rid].promotable => 1,
        Kind::Clone(_) => 2,
        Kind::Group { .. } => 3,
        Kind::Primitive => 4,
    };
    let c = &world.constraints.colocations;
    let (x, y) = match end {
        End::Primary => (c[a].primary, c[b].primary),
        End::Dependent => (c[a].dependent, c[b].dependent),
    };
    world.choice[y]
        .priority
        .cmp(&world.choice[x].priority)
        .then_with(|| kind(x).cmp(&kind(y)))
        .then_with(|| world.rscs[x].id.cmp(&world.rscs[y].id))
}
