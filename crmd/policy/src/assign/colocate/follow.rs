//! Applies a colocation to the dependent after the primary is placed.

use rota_cib::constraint::Role;

use super::{Affects, affects, same_place, shares_place};
use crate::assign::scratch::Unheard;
use crate::assign::{Assign, Assignment, settle, usable};
use crate::model::{Coloc, Kind, Nid, Rid, Scores};
use crate::score::{INF, sum};

/// Assigns the primary and applies the colocation to the dependent.
///
/// A finite negative score or a promoted-role colocation is reverted if it leaves the dependent without a node.
pub(crate) fn follow(world: &mut Assignment<'_>, state: &mut Assign, dependent: Rid, index: usize) {
    let coloc = world.constraints.colocations[index].clone();
    let revocable = coloc.dependent_role.is_some_and(|r| r >= Role::Promoted)
        || (coloc.score < 0 && coloc.score > -INF);
    let before = revocable.then(|| world.choice[dependent].allowed.clone());
    crate::assign::resource(world, state, coloc.primary, None);
    if coloc.score.abs() >= INF && world.choice[coloc.primary].is_provisional() {
        state.unheard.push(Unheard { dependent, coloc: index });
    }
    apply(world, dependent, coloc.primary, &coloc);
    if let Some(before) = before
        && !any_usable(world, &world.choice[dependent].allowed)
    {
        world.choice[dependent].allowed = before;
    }
}

fn any_usable(world: &Assignment<'_>, list: &Scores) -> bool {
    list.each().any(|(n, c)| c.present && c.score >= 0 && usable(world, n))
}

/// Updates the dependent's scores from the primary's assigned node.
pub(crate) fn apply(world: &mut Assignment<'_>, dependent: Rid, primary: Rid, coloc: &Coloc) {
    if let Kind::Group { colocated, .. } = world.rscs[dependent].kind {
        // For a cloned group, the first member determines the node of all.
        let members = world.rscs[dependent].children.clone();
        let count = if colocated { 1 } else { members.len() };
        if world.choice[dependent].is_provisional() {
            for &member in members.iter().take(count) {
                apply(world, member, primary, coloc);
            }
            return;
        }
    }
    match &world.rscs[primary].kind {
        Kind::Primitive => match affects(world, dependent, primary, coloc, false) {
            Affects::Location => location(world, dependent, primary, coloc),
            Affects::Role => role(world, dependent, primary, coloc),
            Affects::Nothing => {}
        },
        Kind::Group { colocated, .. } => to_group(world, dependent, primary, coloc, *colocated),
        Kind::Clone(_) => to_clone(world, dependent, primary, coloc),
        Kind::Bundle(_) => to_bundle(world, dependent, primary, coloc),
    }
}

/// Colocates with a group. A colocated group is represented by its last member if the score is INFINITY, otherwise by
/// its first.
fn to_group(
    world: &mut Assignment<'_>,
    dependent: Rid,
    group: Rid,
    coloc: &Coloc,
    colocated: bool,
) {
    if world.choice[group].is_provisional() {
        return;
    }
    if !colocated && coloc.score >= INF {
        // The members may be on different nodes, so the colocation cannot be satisfied.
        return;
    }
    let members = world.rscs[group].children.clone();
    let chosen: &[Rid] = match (colocated, members.as_slice()) {
        (true, [.., last]) if coloc.score >= INF => std::slice::from_ref(last),
        (true, [first, ..]) => std::slice::from_ref(first),
        (_, all) => all,
    };
    for &member in chosen {
        apply(world, dependent, member, coloc);
    }
}

fn location(world: &mut Assignment<'_>, dependent: Rid, primary: Rid, coloc: &Coloc) {
    let place = world.choice[primary].assigned;
    if place.is_none() && coloc.score < 0 {
        return;
    }
    let mut work = world.choice[dependent].allowed.clone();
    for (nid, cand) in work.all_mut().each_mut() {
        if !cand.present {
            continue;
        }
        match place {
            None => cand.score = sum(cand.score, -coloc.score),
            Some(p) if same_place(world, Some(coloc), p, nid) => {
                if coloc.score < INF {
                    cand.score = sum(cand.score, coloc.score);
                }
            }
            Some(_) if coloc.score >= INF => cand.score = -INF,
            Some(_) => {}
        }
    }
    if coloc.score.abs() >= INF || any_usable(world, &work) {
        world.choice[dependent].allowed = work;
    }
}

/// Applies a colocation to the dependent's promotion score.
fn role(world: &mut Assignment<'_>, dependent: Rid, primary: Rid, coloc: &Coloc) {
    let (Some(d), Some(promotion)) =
        (world.choice[dependent].assigned, world.choice[dependent].promotion)
    else {
        return;
    };
    let together = world.choice[primary]
        .assigned
        .is_some_and(|p| same_place(world, Some(coloc), world.host_of(p), world.host_of(d)));
    let promoted = coloc.dependent_role == Some(Role::Promoted);
    let new = if !together {
        if coloc.score < INF || !promoted {
            return;
        }
        -INF
    } else if coloc.primary_role.is_some_and(|r| world.choice[primary].next_role != Some(r)) {
        return;
    } else if promoted
        && coloc.score >= INF
        && is_stranded(world, primary)
        && world.rscs[dependent].role != Role::Promoted
    {
        // Do not promote next to it. (`crm_simulate` also demotes the current instance, leaving none promoted.)
        -INF
    } else {
        sum(promotion, if promoted { coloc.score } else { -coloc.score })
    };
    world.choice[dependent].promotion = Some(new);
}

/// Whether a resource is assigned to a banned node, which happens only if it is unmanaged.
fn is_stranded(world: &Assignment<'_>, rid: Rid) -> bool {
    let choice = &world.choice[rid];
    choice.assigned.is_some_and(|nid| choice.allowed[nid].score <= -INF)
}

fn to_clone(world: &mut Assignment<'_>, dependent: Rid, primary: Rid, coloc: &Coloc) {
    if world.choice[primary].is_provisional() {
        return;
    }
    if world.rscs[primary].promotable
        && let Some(wanted) = coloc.primary_role
    {
        if world.choice[dependent].is_provisional() {
            to_promoted(world, dependent, primary, coloc, wanted);
        } else if coloc.dependent_role == Some(Role::Promoted) {
            promoted_with(world, dependent, primary, coloc, wanted);
        }
        return;
    }
    // Use assignment order: if applying all instances would leave the dependent no node, the first wins.
    let instances = world.ranked.get(&primary).unwrap_or(&world.rscs[primary].children).clone();
    if interleaved(world, dependent, primary) {
        match compatible(world, dependent, &instances, coloc.primary_role) {
            Some(instance) => apply(world, dependent, instance, coloc),
            None if coloc.score >= INF => nowhere(world, dependent),
            None => {}
        }
        return;
    }
    if coloc.score >= INF {
        let places: Vec<Nid> = instances
            .iter()
            .filter(|&&i| !blocked(world, i))
            .filter_map(|&i| world.choice[i].assigned)
            .collect();
        keep_only(world, dependent, coloc, &places);
        return;
    }
    for instance in instances {
        if !world.rscs[instance].orphan {
            apply(world, dependent, instance, coloc);
        }
    }
}

/// Whether each instance of the dependent's clone is to be with one of the primary's.
fn interleaved(world: &Assignment<'_>, dependent: Rid, primary: Rid) -> bool {
    world.instance_owner(dependent).is_some_and(|owner| {
        match (world.per_node(owner), world.per_node(primary)) {
            (Some(d), Some(p)) => world.interleaves(owner) && d == p,
            _ => false,
        }
    })
}

fn blocked(world: &Assignment<'_>, rid: Rid) -> bool {
    world.leaves(rid).iter().any(|&l| world.rscs[l].is_blocked())
}

/// Assigns a resource and its descendants to no node.
fn nowhere(world: &mut Assignment<'_>, rid: Rid) {
    for child in world.rscs[rid].children.clone() {
        nowhere(world, child);
    }
    if world.choice[rid].is_provisional() {
        settle(world, rid, None);
    }
}

/// Colocates the dependent with the instances that have the role `wanted`.
fn to_promoted(
    world: &mut Assignment<'_>,
    dependent: Rid,
    primary: Rid,
    coloc: &Coloc,
    wanted: Role,
) {
    let mut places: Vec<(Nid, i32)> = Vec::new();
    for instance in world.rscs[primary].children.clone() {
        let rsc = &world.rscs[instance];
        if world.choice[instance].next_role != Some(wanted) {
            continue;
        }
        let Some(place) = world.choice[instance].assigned else { continue };
        // An unmanaged instance stays on its node regardless of its score.
        let score = if rsc.is_managed() { world.choice[instance].allowed[place].score } else { 0 };
        places.push((place, score));
        if coloc.score >= INF {
            continue;
        }
        for nid in world.nodes.ids() {
            let cand = world.choice[dependent].allowed[nid];
            if cand.present && same_place(world, Some(coloc), place, nid) {
                world.choice[dependent].allowed[nid].score = sum(cand.score, coloc.score);
            }
        }
    }
    // A colocation between promoted roles does not limit where instances start.
    let both = coloc.dependent_role == Some(Role::Promoted) && wanted == Role::Promoted;
    if coloc.score < INF || both {
        return;
    }
    for nid in world.nodes.ids() {
        let cand = world.choice[dependent].allowed[nid];
        if !cand.present {
            continue;
        }
        let there = |(p, _): &&(Nid, i32)| same_place(world, Some(coloc), *p, nid);
        // If a node has several instances, the last one's score counts.
        let found = places.iter().rfind(there);
        world.choice[dependent].allowed[nid].score =
            found.map_or(-INF, |(_, score)| sum(cand.score, *score));
    }
}

/// Updates the promotion score of an assigned dependent that is colocated with a role of a clone.
fn promoted_with(
    world: &mut Assignment<'_>,
    dependent: Rid,
    primary: Rid,
    coloc: &Coloc,
    wanted: Role,
) {
    let Some(promotion) = world.choice[dependent].promotion else { return };
    let instances = world.rscs[primary].children.clone();
    let new = match compatible(world, dependent, &instances, Some(wanted)) {
        Some(_) => sum(promotion, coloc.score),
        None if coloc.score >= INF => -INF,
        None => return,
    };
    world.choice[dependent].promotion = Some(new);
}

fn keep_only(world: &mut Assignment<'_>, dependent: Rid, coloc: &Coloc, places: &[Nid]) {
    let d = &world.rscs[dependent];
    if !world.choice[dependent].is_provisional() {
        if d.promotable && coloc.dependent_role == Some(Role::Promoted) {
            let here = world.choice[dependent].assigned.map(|n| world.host_of(n));
            let there =
                here.is_some_and(|n| places.iter().any(|&p| same_place(world, Some(coloc), p, n)));
            if !there && world.choice[dependent].promotion.is_some() {
                world.choice[dependent].promotion = Some(-INF);
            }
        }
        return;
    }
    if coloc.dependent_role.is_some_and(|role| world.choice[dependent].next_role != Some(role)) {
        return;
    }
    for nid in world.nodes.ids() {
        if world.choice[dependent].allowed[nid].present
            && !places.iter().any(|&p| shares_place(world, coloc, p, nid))
        {
            world.choice[dependent].allowed[nid].score = -INF;
        }
    }
}

fn to_bundle(world: &mut Assignment<'_>, dependent: Rid, primary: Rid, coloc: &Coloc) {
    let Some(conf) = world.rscs[primary].bundle_conf() else { return };
    let by_role = coloc.dependent_role.is_some_and(|r| r >= Role::Promoted);
    if world.choice[primary].is_provisional()
        || (by_role && world.in_bundle(dependent) && world.choice[dependent].is_provisional())
    {
        // Roles apply to bundled resources, not to their containers.
        return;
    }
    let has_role = |child: Option<Rid>| {
        coloc
            .primary_role
            .is_none_or(|r| child.is_some_and(|c| world.choice[c].next_role == Some(r)))
    };
    let containers: Vec<Rid> =
        conf.replicas.iter().filter(|r| has_role(r.child)).map(|r| r.container).collect();
    let places: Vec<Nid> = containers.iter().filter_map(|&c| world.choice[c].assigned).collect();
    if !world.choice[dependent].is_provisional() {
        promoted_where(world, dependent, coloc, &places);
    } else if interleaved(world, dependent, primary) {
        match compatible(world, dependent, &containers, None) {
            Some(container) => location(world, dependent, container, coloc),
            None if coloc.score >= INF => nowhere(world, dependent),
            None => {}
        }
    } else if coloc.score >= INF {
        keep_only(world, dependent, coloc, &places);
    } else {
        for nid in world.nodes.ids() {
            let cand = world.choice[dependent].allowed[nid];
            if cand.present && places.iter().any(|&p| same_place(world, Some(coloc), p, nid)) {
                world.choice[dependent].allowed[nid].score = sum(cand.score, coloc.score);
            }
        }
    }
}

/// Updates the promotion score of an assigned dependent whose primary is on `places`.
fn promoted_where(world: &mut Assignment<'_>, dependent: Rid, coloc: &Coloc, places: &[Nid]) {
    let d = &world.rscs[dependent];
    let (Some(promotion), Some(at)) =
        (world.choice[dependent].promotion, world.choice[dependent].assigned)
    else {
        return;
    };
    if !d.promotable || coloc.dependent_role != Some(Role::Promoted) {
        return;
    }
    let here = world.host_of(at);
    let there = places.iter().any(|&p| same_place(world, Some(coloc), p, here));
    world.choice[dependent].promotion = Some(match there {
        true => sum(promotion, coloc.score),
        false if coloc.score >= INF => -INF,
        false => promotion,
    });
}

/// Finds an instance to pair with a resource: on its assigned node, or else on its best candidate node.
fn compatible(
    world: &Assignment<'_>,
    rid: Rid,
    instances: &[Rid],
    role: Option<Role>,
) -> Option<Rid> {
    let fits = |instance: Rid, nid: Nid| {
        world.choice[instance].assigned.map(|n| world.host_of(n)) == Some(nid)
            && role.is_none_or(|r| world.choice[instance].next_role == Some(r))
            && !blocked(world, instance)
    };
    if let Some(nid) = world.choice[rid].assigned {
        let nid = world.host_of(nid);
        return instances.iter().copied().find(|&i| fits(i, nid));
    }
    let mut order: Vec<Nid> =
        world.nodes.ids().filter(|&n| world.choice[rid].allowed[n].present).collect();
    order.sort_by(|&a, &b| {
        let score =
            |n: Nid| if usable(world, n) { world.choice[rid].allowed[n].score } else { -INF };
        (score(b), world.load[a])
            .cmp(&(score(a), world.load[b]))
            .then_with(|| world.nodes[a].name.cmp(&world.nodes[b].name))
    });
    order.iter().find_map(|&n| instances.iter().copied().find(|&i| fits(i, n)))
}
