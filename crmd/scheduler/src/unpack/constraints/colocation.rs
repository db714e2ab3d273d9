//! Unpacks colocation constraints, with or without resource sets.

use rota_cib::constraint::{Colocation, Role};

use super::references::{expand_reference, expand_sets, find_resource};
use crate::model::{BlockedPrimaryEffect, Coloc, ResourceIdx, ResourceKind, WorkingSet};

pub(super) fn unpack(world: &mut WorkingSet<'_>, c: &Colocation) {
    let score = c.score.map_or(0, rota_cib::Score::value);
    if c.sets.is_empty() {
        let (Some(rsc), Some(with)) = (&c.rsc, &c.with_rsc) else { return };
        let is_tag_or_template =
            |world: &WorkingSet<'_>, id: &str| find_resource(world, id).is_none();
        if is_tag_or_template(world, rsc) && is_tag_or_template(world, with) {
            // As in Pacemaker, at most one side of a colocation may be a tag or a template.
            world.warnings.push(format!(
                "colocation {} has no effect: both ends are tags or templates",
                c.id
            ));
            return;
        }
        let dependents = expand_reference(world, rsc);
        let primaries = expand_reference(world, with);
        for &d in &dependents {
            for &p in &primaries {
                add_pair(world, c, (d, c.rsc_role), (p, c.with_rsc_role), score);
            }
        }
        return;
    }
    unpack_sets(world, c, score);
}

/// Adds the colocations within each set, then between consecutive sets.
fn unpack_sets(world: &mut WorkingSet<'_>, c: &Colocation, score: i32) {
    let sets = expand_sets(world, &c.sets);
    for set in &sets {
        let score = set.score.unwrap_or(score);
        if !set.sequential && score >= 0 {
            continue;
        }
        if score < 0 {
            // Anti-colocate every pair of members.
            if set.sequential {
                for (i, &d) in set.members.iter().enumerate() {
                    for &p in &set.members[..i] {
                        add_pair(world, c, (d, set.role), (p, set.role), score);
                    }
                }
            }
            continue;
        }
        for adjacent in set.members.windows(2) {
            let (d, p) = if set.ordering_listed {
                (adjacent[0], adjacent[1])
            } else {
                (adjacent[1], adjacent[0])
            };
            add_pair(world, c, (d, set.role), (p, set.role), score);
        }
    }
    for adjacent in sets.windows(2) {
        let (dep, pri) = (&adjacent[0], &adjacent[1]);
        // A set's own score applies only among its members.
        let dependents: Vec<ResourceIdx> = if dep.sequential {
            dep.members.first().copied().into_iter().collect()
        } else {
            dep.members.clone()
        };
        let primaries: Vec<ResourceIdx> = if pri.sequential {
            pri.members.last().copied().into_iter().collect()
        } else {
            pri.members.clone()
        };
        for &d in &dependents {
            for &p in &primaries {
                add_pair(world, c, (d, dep.role), (p, pri.role), score);
            }
        }
    }
}

fn add_pair(
    world: &mut WorkingSet<'_>,
    c: &Colocation,
    (dependent, dependent_role): (ResourceIdx, Option<Role>),
    (primary, primary_role): (ResourceIdx, Option<Role>),
    score: i32,
) {
    if dependent == primary {
        return;
    }
    let influence = c.influence.unwrap_or(world.rscs[dependent].meta.critical);
    // Roles are ignored for resources that are not promotable.
    let has_roles = |rid: ResourceIdx| {
        world.rscs[rid].promotable
            || world.rscs[rid].bundle_conf().is_some_and(|b| b.promoted_max > 0)
    };
    // A top-level primitive or group is never promoted.
    let is_never_promoted = |rid: ResourceIdx, role: Option<Role>| {
        let is_single =
            matches!(world.rscs[rid].kind, ResourceKind::Primitive | ResourceKind::Group { .. });
        role == Some(Role::Promoted)
            && is_single
            && !has_roles(rid)
            && world.rscs[rid].parent.is_none()
    };
    if is_never_promoted(primary, primary_role) {
        return world.warnings.push(format!(
            "colocation '{}' is ignored: it needs a promoted '{}', which is not promotable",
            c.id, world.rscs[primary].id
        ));
    }
    // Do not stop a dependent because of the promoted role of a clone that is not promotable.
    let is_none = primary_role == Some(Role::Promoted) && !has_roles(primary);
    let on_blocked_primary = if is_none {
        BlockedPrimaryEffect::BlockStart
    } else {
        BlockedPrimaryEffect::StopDependent
    };
    let dependent_role = dependent_role.filter(|_| has_roles(dependent));
    let primary_role = primary_role.filter(|_| has_roles(primary));
    world.constraints.add_colocation(Coloc {
        id: c.id.clone(),
        dependent,
        primary,
        score,
        dependent_role: dependent_role.filter(|r| *r != Role::Started),
        primary_role: primary_role.filter(|r| *r != Role::Started),
        node_attribute: c.node_attribute.clone().filter(|a| a != "#uname"),
        influence,
        on_blocked_primary,
    });
}
