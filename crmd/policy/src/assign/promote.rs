//! Promotable clones: which instances are promoted.

use rota_cib::Text;
use rota_cib::constraint::Role;
use smol_str::format_smolstr;

use super::Assign;
use super::colocate::{self, Wish};
use super::scratch::Toward;
use super::seats::Seats;
use crate::asked::LiveRule;
use crate::assign::Assignment;
use crate::model::{Cand, Nid, NoQuorum, Rid, Scores};
use crate::score::{INF, sum, text};

/// Adds positive promotion scores to the placement scores of the instances.
pub(crate) fn add_scores(world: &mut Assignment<'_>, clone: Rid) {
    for child in world.rscs[clone].children.clone() {
        for nid in world.nodes.ids() {
            if world.choice[child].allowed[nid].effective() < 0 || !super::usable(world, nid) {
                continue;
            }
            if let Some(score) = promotion_score(world, child, nid)
                && score > 0
            {
                let cand = &mut world.choice[child].allowed[nid];
                cand.score = sum(cand.score, score);
                // Assign the likely promoted instance first.
                if world.choice[child].priority < score {
                    world.choice[child].priority = score;
                }
            }
        }
    }
}

/// The promotion score that the agent has set in the `master-*` node attribute.
fn promotion_score(world: &Assignment<'_>, rid: Rid, nid: Nid) -> Option<i32> {
    let rsc = &world.rscs[rid];
    if rsc.is_group() {
        // A plain sum, so one member's -INFINITY can be outweighed.
        let scores = rsc.children.iter().filter_map(|&m| promotion_score(world, m, nid));
        return scores.reduce(i32::saturating_add);
    }
    if !applies(world, rid, nid) {
        return None;
    }
    let attributes = &world.nodes[world.attribute_node(rid, nid)?].attributes;
    let named = |name: &Text| attributes.get(&format_smolstr!("master-{name}"));
    // Fall back to the name with an instance number, which older agents may have used.
    let others = || named(&rsc.conf_id).or_else(|| named(&rsc.id));
    let value = named(&rsc.history_id).or_else(|| rsc.anonymous.then(others).flatten())?;
    Some(crate::score::parse(value).unwrap_or(0))
}

/// Whether a node's promotion score applies to an instance.
///
/// It applies to the instance that runs there, or to all if the node was probed and runs none. An instance whose state
/// is unknown everywhere uses the scores of all nodes.
fn applies(world: &Assignment<'_>, rid: Rid, nid: Nid) -> bool {
    let rsc = &world.rscs[rid];
    if rsc.running_on.contains(&nid) || (rsc.running_on.is_empty() && rsc.known_on.is_empty()) {
        return true;
    }
    if rsc.anonymous
        && let Some(owner) = world.instance_owner(rid)
    {
        let is_alike = |&other: &Rid| {
            world.rscs[other].conf_id == rsc.conf_id && world.instance_owner(other) == Some(owner)
        };
        let known = world.known_by_name.get(&(owner, rsc.conf_id.clone()));
        if known.is_some_and(|nodes| nodes.contains(&nid))
            && !world.nodes[nid].running.iter().any(is_alike)
        {
            return true;
        }
    }
    rsc.known_on.contains(&nid)
}

/// Decides the roles of a clone's instances once they have nodes.
pub(crate) fn set_roles(world: &mut Assignment<'_>, state: &mut Assign, clone: Rid) {
    let children = world.rscs[clone].children.clone();
    for &child in &children {
        first_score(world, child);
        by_constraints(world, state, clone, child);
    }
    let rank = rank(world, state, clone);
    let mut order: Vec<(i32, Rid)> = rank;
    world.mark_ranks(&order);
    order.sort_by_key(|&(score, r)| (-score, std::cmp::Reverse(world.rscs[r].role)));
    the_well_first(world, &mut order);
    order.sort_by_key(|&(_, child)| comes_last(world, child));
    for &(score, child) in &order {
        let line = {
            let rsc = &world.rscs[child];
            match world.choice[child].assigned {
                Some(n) => format!(
                    "{} promotion score on {}: {}",
                    rsc.id,
                    world.nodes[n].name,
                    text(score)
                ),
                None => format!("{} promotion score (inactive): {}", rsc.id, text(-INF)),
            }
        };
        state.line(|| line);
    }
    world.ranked.insert(clone, order.iter().map(|&(_, child)| child).collect());
    promote_best(world, clone, &order);
}

/// Promotes instances in the given order up to the limits, and leaves the rest unpromoted.
fn promote_best(world: &mut Assignment<'_>, clone: Rid, order: &[(i32, Rid)]) {
    let (max, node_max) =
        world.rscs[clone].clone_conf().map_or((0, 0), |c| (c.promoted_max, c.promoted_node_max));
    let mut promoted = order.iter().filter(|&&(_, child)| is_out_of_reach(world, child)).count();
    let mut per_node: rustc_hash::FxHashMap<Nid, usize> = rustc_hash::FxHashMap::default();
    let mut seats = Seats::new(world, order, max);
    for &(_, child) in order {
        let rsc = &world.rscs[child];
        let Some(nid) = world.choice[child].assigned else { continue };
        let has_room = seats.has_room_for(world, child, promoted);
        if promoted >= max || is_out_of_reach(world, child) {
            demoted(world, child);
            continue;
        }
        let count = per_node.entry(nid).or_default();
        let may = has_room
            && world.choice[child].promotion.is_some_and(|p| p >= 0)
            && (*count < node_max || !rsc.is_managed())
            && world.choice[clone].allowed[nid].present
            && (rsc.is_managed() || promoted_for_good(world, child))
            && role_open(world.choice[child].next_role)
            && rsc.children.iter().all(|&c| world.choice[c].assigned.is_some())
            && !no_promotion(world)
            && world.inside_runs(nid);
        if may {
            *count += 1;
            promoted += 1;
            set_role(world, child, Role::Promoted);
        } else {
            // An unmanaged promoted instance is never demoted, so it counts against `promoted-max`.
            promoted += usize::from(promoted_for_good(world, child));
            demoted(world, child);
        }
    }
}

/// Ranks a healthy promoted instance before instances that failed while promoted or are not running yet. Their data may
/// be stale: a primary that returns after a power cut must not take over just because its node is preferred. The score
/// of a running instance reflects its data.
fn the_well_first(world: &Assignment<'_>, order: &mut [(i32, Rid)]) {
    let is_promoted = |child: Rid| world.rscs[child].role == Role::Promoted;
    let has_failed = |child: Rid| world.leaves(child).iter().any(|&l| world.rscs[l].has_failed());
    let is_well = |&(score, child): &(i32, Rid)| {
        score >= 0
            && is_promoted(child)
            && !has_failed(child)
            && world.choice[child].assigned.is_some()
    };
    let Some(last) = order.iter().rposition(is_well) else { return };
    // The sort is stable, so no other instances change order.
    let is_stopped = |child: Rid| {
        world.asked.applies(LiveRule::StablePromotion) && world.rscs[child].role <= Role::Stopped
    };
    order[..=last]
        .sort_by_key(|&(_, child)| is_stopped(child) || is_promoted(child) && has_failed(child));
}

/// Whether an instance ranks last because a promotion failed on its node. Otherwise the promotion would be retried
/// forever, demoting the working instance each time.
pub(crate) fn comes_last(world: &Assignment<'_>, child: Rid) -> bool {
    if !world.asked.applies(LiveRule::StablePromotion) || world.failed_promotions.is_empty() {
        return false;
    }
    let Some(nid) = world.choice[child].assigned else { return false };
    let has_failed = |&leaf: &Rid| {
        let rsc = &world.rscs[leaf];
        rsc.role != Role::Promoted && world.failed_promotions.contains(&(rsc.conf_id.clone(), nid))
    };
    world.leaves(child).iter().any(has_failed) && !promoted_for_good(world, child)
}

/// Whether an instance is promoted on a node that is still joining. It cannot be demoted yet, so it counts against
/// `promoted-max`.
fn is_out_of_reach(world: &Assignment<'_>, child: Rid) -> bool {
    let rsc = &world.rscs[child];
    let joins = |&nid: &Nid| world.nodes[nid].pending && !world.presence[nid].unclean;
    rsc.running_on.iter().any(joins)
        && world.leaves(child).iter().any(|&leaf| world.rscs[leaf].role == Role::Promoted)
        && !promoted_for_good(world, child)
}

fn no_promotion(world: &Assignment<'_>) -> bool {
    world.opts.no_quorum == NoQuorum::Demote && !world.quorum
}

/// Whether the next role can still change.
fn role_open(role: Option<Role>) -> bool {
    matches!(role, None | Some(Role::Started | Role::Unpromoted | Role::Promoted))
}

fn set_role(world: &mut Assignment<'_>, rid: Rid, role: Role) {
    let rsc = &world.rscs[rid];
    if rsc.is_primitive() && !rsc.is_managed() && world.choice[rid].next_role.is_some() {
        // An unmanaged resource keeps its role.
        return;
    }
    world.choice[rid].next_role = Some(role);
    for child in world.rscs[rid].children.clone() {
        if world.choice[child].next_role != Some(Role::Stopped) {
            set_role(world, child, role);
        }
    }
}

/// Whether an instance or one of its members is promoted and unmanaged.
pub(super) fn promoted_for_good(world: &Assignment<'_>, rid: Rid) -> bool {
    let fixed = |r: Rid| !world.rscs[r].is_managed() && world.rscs[r].role == Role::Promoted;
    fixed(rid) || world.rscs[rid].children.iter().any(|&c| fixed(c))
}

fn demoted(world: &mut Assignment<'_>, rid: Rid) {
    if !promoted_for_good(world, rid)
        && world.choice[rid].next_role.is_none_or(|r| r == Role::Started || r == Role::Promoted)
    {
        set_role(world, rid, Role::Unpromoted);
    }
}

/// The final promotion score of each instance: its own score, the clone's score on its node, and the preferences of
/// resources colocated with the promoted role.
fn rank(world: &Assignment<'_>, state: &mut Assign, clone: Rid) -> Vec<(i32, Rid)> {
    let bundle = world.rscs[clone].parent.filter(|&p| world.rscs[p].is_bundle());
    let mut worth = world.choice[clone].allowed.clone();
    let children = world.ranked.get(&clone).unwrap_or(&world.rscs[clone].children).clone();
    let own = |child: Rid| world.choice[child].promotion.unwrap_or(-INF);
    for &child in &children {
        if let Some(nid) = world.choice[child].assigned
            && own(child) >= 0
            && worth[nid].present
        {
            worth[nid].score = sum(worth[nid].score, own(child));
        }
    }
    // Resources outside a bundle have scores for the hosts, not for the bundle nodes.
    let mut outside: Scores = match bundle {
        Some(_) => {
            let mut hosts: Scores = world.nodes.map(|_| Cand::OPEN).into();
            for nid in children.iter().filter_map(|&c| world.choice[c].assigned) {
                let host = &mut hosts[world.host_of(nid)];
                host.score = sum(host.score, worth[nid].score);
            }
            hosts
        }
        None => std::mem::take(&mut worth),
    };
    let owner = bundle.unwrap_or(clone);
    state.merging[owner] = true;
    for i in colocate::colocs_as_primary(world, owner) {
        let coloc = &world.constraints.colocations[i];
        if coloc.primary_role == Some(Role::Promoted) && colocate::influences(world, coloc) {
            let wish = Wish {
                coloc: Some(coloc),
                factor: colocate::share(coloc),
                keep_positive: true,
                toward: Toward::Dependents,
            };
            colocate::merge(world, state, coloc.dependent, &mut outside, wish);
        }
    }
    state.merging[owner] = false;
    let total = |child: Rid| {
        let score = own(child);
        let Some(nid) = world.choice[child].assigned else { return score };
        if promoted_for_good(world, child) {
            return INF;
        }
        if score < 0 {
            return score;
        }
        outside[if bundle.is_some() { world.host_of(nid) } else { nid }].score
    };
    children.iter().map(|&c| (total(c), c)).collect()
}

fn first_score(world: &mut Assignment<'_>, child: Rid) {
    let rsc = &world.rscs[child];
    let Some(nid) = world.choice[child].assigned else {
        world.choice[child].promotion = None;
        return;
    };
    let target = rsc.meta.target_role;
    let stopped = |r: &Rid| {
        let member = &world.rscs[*r];
        world.choice[*r].next_role == Some(Role::Stopped)
            && member.meta.target_role == Some(Role::Stopped)
    };
    let score = match world.choice[child].next_role {
        Some(Role::Stopped) => -INF,
        // A group with a disabled member is not promoted.
        _ if rsc.children.iter().any(stopped) => -INF,
        _ if target == Some(Role::Unpromoted) => -INF,
        _ if world.leaves(child).iter().any(|&l| world.rscs[l].promotion_failed) => -INF,
        _ => promotion_score(world, child, nid).unwrap_or(-1),
    };
    let score = if promoted_for_good(world, child) { INF } else { score };
    world.choice[child].promotion = Some(score);
}

/// Location and colocation constraints about the promoted role.
fn by_constraints(world: &mut Assignment<'_>, state: &mut Assign, clone: Rid, child: Rid) {
    let Some(inside) = world.choice[child].assigned else { return };
    // An instance in a container is where the container is.
    let nid = world.host_of(inside);
    let bundle = world.rscs[clone].parent.filter(|&p| world.rscs[p].is_bundle());
    if world.choice[child].promotion.is_none_or(|p| p <= -INF) {
        return;
    }
    let mut gain = 0;
    for location in &world.constraints.locations {
        if location.role == Some(Role::Promoted)
            && (location.rid == clone || location.rid == child || Some(location.rid) == bundle)
        {
            for &(n, score) in &location.nodes {
                if n == nid || n == inside {
                    gain = sum(gain, score);
                }
            }
        }
    }
    let base = world.choice[child].promotion.unwrap_or(0);
    let wanted = sum(base, gain);
    // A missing ticket matters only if the instance could otherwise be promoted.
    let barred = wanted >= 0 && world.no_promotion.contains(&child);
    world.choice[child].promotion = Some(if barred { -INF } else { wanted });
    // Apply role colocations, assigning their primaries first.
    let as_dependent: Vec<usize> = colocate::colocs_as_dependent(world, clone)
        .into_iter()
        .chain(bundle.map(|b| colocate::colocs_as_dependent(world, b)).unwrap_or_default())
        .collect();
    for i in as_dependent {
        let coloc = world.constraints.colocations[i].clone();
        if coloc.dependent_role.is_some_and(|r| r >= Role::Unpromoted) {
            super::resource(world, state, coloc.primary, None);
            colocate::apply(world, child, coloc.primary, &coloc);
        }
    }
}
