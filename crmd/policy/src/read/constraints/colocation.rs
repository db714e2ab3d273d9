//! Unpacks colocation constraints, with or without resource sets.

use rota_cib::constraint::{Colocation, Role};

use super::names::{expand, find, spelled};
use crate::model::{Coloc, HoldsBack, Kind, Rid, World};

pub(super) fn colocation(world: &mut World<'_>, c: &Colocation) {
    let score = c.score.map_or(0, rota_cib::Score::value);
    if c.sets.is_empty() {
        let (Some(rsc), Some(with)) = (&c.rsc, &c.with_rsc) else { return };
        let many = |world: &World<'_>, id: &str| find(world, id).is_none();
        if many(world, rsc) && many(world, with) {
            // As Pacemaker has it, one end at most may be a tag or a template.
            world.warnings.push(format!(
                "colocation {} has no effect: both ends are tags or templates",
                c.id
            ));
            return;
        }
        let dependents = expand(world, rsc);
        let primaries = expand(world, with);
        for &d in &dependents {
            for &p in &primaries {
                pair(world, c, (d, c.rsc_role), (p, c.with_rsc_role), score);
            }
        }
        return;
    }
    of_sets(world, c, score);
}

/// Adds the colocations within each set, then between consecutive sets.
fn of_sets(world: &mut World<'_>, c: &Colocation, score: i32) {
    let sets = spelled(world, &c.sets);
    for set in &sets {
        let score = set.score.unwrap_or(score);
        if !set.sequential && score >= 0 {
            continue;
        }
        if score < 0 {
            // Anti-colocate every pair of members.
            if set.sequential {
                for (i, &d) in set.rids.iter().enumerate() {
                    for &p in &set.rids[..i] {
                        pair(world, c, (d, set.role), (p, set.role), score);
                    }
                }
            }
            continue;
        }
        for two in set.rids.windows(2) {
            let (d, p) = if set.listed { (two[0], two[1]) } else { (two[1], two[0]) };
            pair(world, c, (d, set.role), (p, set.role), score);
        }
    }
    for two in sets.windows(2) {
        let (dep, pri) = (&two[0], &two[1]);
        // A set's own score applies only among its members.
        let dependents: Vec<Rid> = if dep.sequential {
            dep.rids.first().copied().into_iter().collect()
        } else {
            dep.rids.clone()
        };
        let primaries: Vec<Rid> = if pri.sequential {
            pri.rids.last().copied().into_iter().collect()
        } else {
            pri.rids.clone()
        };
        for &d in &dependents {
            for &p in &primaries {
                pair(world, c, (d, dep.role), (p, pri.role), score);
            }
        }
    }
}

fn pair(
    world: &mut World<'_>,
    c: &Colocation,
    (dependent, dependent_role): (Rid, Option<Role>),
    (primary, primary_role): (Rid, Option<Role>),
    score: i32,
) {
    if dependent == primary {
        return;
    }
    let influence = c.influence.unwrap_or(world.rscs[dependent].meta.critical);
    // Roles are ignored for resources that are not promotable.
    let has_roles = |rid: Rid| {
        world.rscs[rid].promotable
            || world.rscs[rid].bundle_conf().is_some_and(|b| b.promoted_max > 0)
    };
    // A top-level primitive or group is never promoted.
    let is_never_so = |rid: Rid, role: Option<Role>| {
        let is_single = matches!(world.rscs[rid].kind, Kind::Primitive | Kind::Group { .. });
        role == Some(Role::Promoted)
            && is_single
            && !has_roles(rid)
            && world.rscs[rid].parent.is_none()
    };
    if is_never_so(primary, primary_role) {
        return world.warnings.push(format!(
            "colocation '{}' is ignored: it needs a promoted '{}', which is not promotable",
            c.id, world.rscs[primary].id
        ));
    }
    // Do not stop a dependent because of the promoted role of a clone that is not promotable.
    let is_none = primary_role == Some(Role::Promoted) && !has_roles(primary);
    let holds_back = if is_none { HoldsBack::Starts } else { HoldsBack::All };
    let dependent_role = dependent_role.filter(|_| has_roles(dependent));
    let primary_role = primary_role.filter(|_| has_roles(primary));
    world.constraints.colocate(Coloc {
        id: c.id.clone(),
        dependent,
        primary,
        score,
        dependent_role: dependent_role.filter(|r| *r != Role::Started),
        primary_role: primary_role.filter(|r| *r != Role::Started),
        attribute: c.node_attribute.clone().filter(|a| a != "#uname"),
        influence,
        holds_back,
    });
}
