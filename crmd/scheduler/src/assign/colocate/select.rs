//! Selects and sorts the colocations that apply to a resource.

use std::cmp::Ordering;

use crate::assign::Assignment;
use crate::model::{ResourceIdx, ResourceKind};
use crate::score::INF;

/// The colocations in which a resource or one of its ancestors is the dependent.
///
/// All members of a group share a node, so the first member takes the group's colocations and the other members'
/// mandatory colocations with outside resources.
pub(crate) fn colocs_as_dependent(world: &Assignment<'_>, rid: ResourceIdx) -> Vec<usize> {
    let mut list = Vec::new();
    let mut at = rid;
    if let ResourceKind::Group { colocated: true, .. } = world.rscs[rid].kind {
        add_member_colocations(world, rid, rid, &mut list);
    }
    loop {
        if let Some(own) = world.constraints.colocs_by_dependent.get(&at) {
            insert_sorted(world, &mut list, own, ColocationSide::Primary);
        }
        let Some(parent) = world.rscs[at].parent else { break };
        match &world.rscs[parent].kind {
            ResourceKind::Group { colocated: true, .. } => {
                if !inherits_group_colocations(world, parent, at) {
                    break;
                }
                add_member_colocations(world, parent, at, &mut list);
            }
            ResourceKind::Group { .. } | ResourceKind::Clone(_) | ResourceKind::Primitive => {}
            ResourceKind::Bundle(b) => {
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
fn inherits_group_colocations(
    world: &Assignment<'_>,
    group: ResourceIdx,
    member: ResourceIdx,
) -> bool {
    let members = &world.rscs[group].children;
    let has_mandatory = || {
        let own = world.constraints.colocs_by_dependent.get(&group).into_iter().flatten();
        own.copied().any(|i| world.constraints.colocations[i].score >= INF)
    };
    members.first() == Some(&member)
        || (members.iter().find(|&&m| world.rscs[m].is_managed()) == Some(&member)
            && has_mandatory())
}

/// Adds the mandatory colocations of all members but `except` with resources outside the group.
fn add_member_colocations(
    world: &Assignment<'_>,
    group: ResourceIdx,
    except: ResourceIdx,
    list: &mut Vec<usize>,
) {
    for &member in world.rscs[group].children.iter().filter(|&&m| m != except) {
        let Some(own) = world.constraints.colocs_by_dependent.get(&member) else { continue };
        let outward: Vec<usize> = own
            .iter()
            .copied()
            .filter(|&i| {
                let coloc = &world.constraints.colocations[i];
                coloc.score >= INF && world.rscs[coloc.primary].parent != Some(group)
            })
            .collect();
        insert_sorted(world, list, &outward, ColocationSide::Primary);
    }
}

/// The colocations in which a resource or one of its ancestors is the primary.
///
/// A colocation with a group applies to its last member, which is active only if all are.
pub(crate) fn colocs_as_primary(world: &Assignment<'_>, rid: ResourceIdx) -> Vec<usize> {
    let mut list = Vec::new();
    let mut at = rid;
    loop {
        if let Some(own) = world.constraints.colocs_by_primary.get(&at) {
            insert_sorted(world, &mut list, own, ColocationSide::Dependent);
        }
        let Some(parent) = world.rscs[at].parent else { break };
        match &world.rscs[parent].kind {
            ResourceKind::Group { colocated: true, .. } => {
                if world.rscs[parent].children.last() != Some(&at) {
                    break;
                }
            }
            ResourceKind::Group { .. } | ResourceKind::Clone(_) | ResourceKind::Primitive => {}
            ResourceKind::Bundle(b) => {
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
fn insert_sorted(
    world: &Assignment<'_>,
    list: &mut Vec<usize>,
    own: &[usize],
    side: ColocationSide,
) {
    let mut own: Vec<usize> = own.iter().rev().copied().collect();
    own.sort_by(|&a, &b| compare_colocations(world, a, b, side));
    if list.is_empty() {
        *list = own;
        return;
    }
    for i in own {
        let at = list.partition_point(|&other| compare_colocations(world, other, i, side).is_lt());
        list.insert(at, i);
    }
}

/// The end of a colocation to sort by.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ColocationSide {
    Primary,
    Dependent,
}

/// Orders colocations by the resource on `side`: higher priority first, then clones before others, then by name.
fn compare_colocations(
    world: &Assignment<'_>,
    a: usize,
    b: usize,
    side: ColocationSide,
) -> Ordering {
    let kind = |rid: ResourceIdx| match world.rscs[rid].kind {
        ResourceKind::Bundle(_) => 0,
        ResourceKind::Clone(_) if world.rscs[rid].promotable => 1,
        ResourceKind::Clone(_) => 2,
        ResourceKind::Group { .. } => 3,
        ResourceKind::Primitive => 4,
    };
    let c = &world.constraints.colocations;
    let (x, y) = match side {
        ColocationSide::Primary => (c[a].primary, c[b].primary),
        ColocationSide::Dependent => (c[a].dependent, c[b].dependent),
    };
    world.placement[y]
        .priority
        .cmp(&world.placement[x].priority)
        .then_with(|| kind(x).cmp(&kind(y)))
        .then_with(|| world.rscs[x].id.cmp(&world.rscs[y].id))
}
