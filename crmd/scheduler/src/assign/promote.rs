//! Promotable clones: which instances are promoted.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_types::NodeName;
use smol_str::format_smolstr;

use super::AssignState;
use super::colocate::{self, MergeParams};
use super::promotion_slots::PromotionSlots;
use super::state::ColocationDirection;
use crate::assign::Assignment;
use crate::model::{NoQuorumPolicy, NodeIdx, NodeScore, ResourceIdx, Scores};
use crate::options::LiveRule;
use crate::score::{INF, format_score, sum};

/// Adds positive promotion scores to the placement scores of the instances.
pub(crate) fn add_scores(world: &mut Assignment<'_>, clone: ResourceIdx) {
    for child in world.rscs[clone].children.clone() {
        for nid in world.nodes.ids() {
            if world.placement[child].scores[nid].effective() < 0
                || !super::is_node_usable(world, nid)
            {
                continue;
            }
            if let Some(score) = promotion_score(world, child, nid)
                && score > 0
            {
                let cand = &mut world.placement[child].scores[nid];
                cand.score = sum(cand.score, score);
                // Assign the likely promoted instance first.
                if world.placement[child].priority < score {
                    world.placement[child].priority = score;
                }
            }
        }
    }
}

/// The promotion score that the agent has set in the `master-*` node attribute.
fn promotion_score(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> Option<i32> {
    let rsc = &world.rscs[rid];
    if rsc.is_group() {
        // Add the members' scores as plain integers, so one member's -INFINITY can be outweighed.
        let scores = rsc.children.iter().filter_map(|&m| promotion_score(world, m, nid));
        return scores.reduce(i32::saturating_add);
    }
    if !score_applies_on(world, rid, nid) {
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
/// The score applies to the instance that runs on the node, or to all instances if the node was probed and runs none.
/// An instance whose state is unknown everywhere uses the scores of all nodes.
fn score_applies_on(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let rsc = &world.rscs[rid];
    if rsc.running_on.contains(&nid) || (rsc.running_on.is_empty() && rsc.known_on.is_empty()) {
        return true;
    }
    if rsc.anonymous
        && let Some(owner) = world.instance_owner(rid)
    {
        let is_sibling = |&other: &ResourceIdx| {
            world.rscs[other].conf_id == rsc.conf_id && world.instance_owner(other) == Some(owner)
        };
        let known = world.clone_probed_nodes.get(&(owner, rsc.conf_id.clone()));
        if known.is_some_and(|nodes| nodes.contains(&nid))
            && !world.nodes[nid].running.iter().any(is_sibling)
        {
            return true;
        }
    }
    rsc.known_on.contains(&nid)
}

/// Decides the roles of a clone's instances once they have nodes.
pub(crate) fn set_roles(world: &mut Assignment<'_>, state: &mut AssignState, clone: ResourceIdx) {
    let children = world.rscs[clone].children.clone();
    for &child in &children {
        init_promotion_score(world, child);
        apply_role_constraints(world, state, clone, child);
    }
    let rank = final_promotion_scores(world, state, clone);
    let mut order: Vec<(i32, ResourceIdx)> = rank;
    world.record_ranks(&order);
    order.sort_by_key(|&(score, r)| (-score, std::cmp::Reverse(world.rscs[r].role)));
    rank_healthy_promoted_first(world, &mut order);
    order.sort_by_key(|&(_, child)| has_failed_promotion(world, child));
    for &(score, child) in &order {
        let line = {
            let rsc = &world.rscs[child];
            match world.placement[child].assigned {
                Some(n) => format!(
                    "{} promotion score on {}: {}",
                    rsc.id,
                    world.nodes[n].name,
                    format_score(score)
                ),
                None => format!("{} promotion score (inactive): {}", rsc.id, format_score(-INF)),
            }
        };
        state.push_score_line(|| line);
    }
    world.promotion_order.insert(clone, order.iter().map(|&(_, child)| child).collect());
    promote_top_ranked_instances(world, clone, &order);
}

/// Promotes instances in the given order up to the limits, and leaves the rest unpromoted.
fn promote_top_ranked_instances(
    world: &mut Assignment<'_>,
    clone: ResourceIdx,
    order: &[(i32, ResourceIdx)],
) {
    let (max, node_max) =
        world.rscs[clone].clone_conf().map_or((0, 0), |c| (c.promoted_max, c.promoted_node_max));
    let mut promoted =
        order.iter().filter(|&&(_, child)| is_promoted_on_pending_node(world, child)).count();
    let mut per_node: rustc_hash::FxHashMap<NodeIdx, usize> = rustc_hash::FxHashMap::default();
    let mut slots = PromotionSlots::new(world, order, max);
    for &(_, child) in order {
        let rsc = &world.rscs[child];
        let Some(nid) = world.placement[child].assigned else { continue };
        let has_slot = slots.has_slot_for(world, child, promoted);
        if promoted >= max || is_promoted_on_pending_node(world, child) {
            set_unpromoted(world, child);
            continue;
        }
        let count = per_node.entry(nid).or_default();
        let may_promote = has_slot
            && world.placement[child].promotion_score.is_some_and(|p| p >= 0)
            && (*count < node_max || !rsc.is_managed())
            && world.placement[clone].scores[nid].is_candidate
            && (rsc.is_managed() || is_promoted_unmanaged(world, child))
            && can_change_role(world.placement[child].next_role)
            && rsc.children.iter().all(|&c| world.placement[c].assigned.is_some())
            && !quorum_forbids_promotion(world)
            && world.will_replica_run(nid);
        if may_promote {
            *count += 1;
            promoted += 1;
            set_role(world, child, Role::Promoted);
        } else {
            // An unmanaged promoted instance is never demoted, so it counts against `promoted-max`.
            promoted += usize::from(is_promoted_unmanaged(world, child));
            set_unpromoted(world, child);
        }
    }
}

/// Ranks a healthy promoted instance before instances that failed while promoted or are not running yet. Their data may
/// be stale: a primary that returns after a power cut must not take over just because its node is preferred. The score
/// of a running instance reflects its data.
fn rank_healthy_promoted_first(world: &Assignment<'_>, order: &mut [(i32, ResourceIdx)]) {
    let is_promoted = |child: ResourceIdx| world.rscs[child].role == Role::Promoted;
    let has_failed =
        |child: ResourceIdx| world.leaves(child).iter().any(|&l| world.rscs[l].has_failed());
    let is_healthy = |&(score, child): &(i32, ResourceIdx)| {
        score >= 0
            && is_promoted(child)
            && !has_failed(child)
            && world.placement[child].assigned.is_some()
    };
    let Some(last) = order.iter().rposition(is_healthy) else { return };
    // The sort is stable, so no other instances change order.
    let is_stopped = |child: ResourceIdx| {
        world.options.applies(LiveRule::StablePromotion) && world.rscs[child].role <= Role::Stopped
    };
    order[..=last]
        .sort_by_key(|&(_, child)| is_stopped(child) || is_promoted(child) && has_failed(child));
}

/// Whether an instance ranks last because a promotion failed on its node. Otherwise the promotion would be retried
/// forever, demoting the working instance each time.
pub(crate) fn has_failed_promotion(world: &Assignment<'_>, child: ResourceIdx) -> bool {
    if !world.options.applies(LiveRule::StablePromotion) || world.failed_promotions.is_empty() {
        return false;
    }
    let Some(nid) = world.placement[child].assigned else { return false };
    let has_failed = |&leaf: &ResourceIdx| {
        let rsc = &world.rscs[leaf];
        rsc.role != Role::Promoted && world.failed_promotions.contains(&(rsc.conf_id.clone(), nid))
    };
    world.leaves(child).iter().any(has_failed) && !is_promoted_unmanaged(world, child)
}

/// Whether an instance is promoted on a node that is still joining. It cannot be demoted yet, so it counts against
/// `promoted-max`.
fn is_promoted_on_pending_node(world: &Assignment<'_>, child: ResourceIdx) -> bool {
    let rsc = &world.rscs[child];
    let joins = |&nid: &NodeIdx| world.nodes[nid].pending && !world.presence[nid].unclean;
    rsc.running_on.iter().any(joins)
        && world.leaves(child).iter().any(|&leaf| world.rscs[leaf].role == Role::Promoted)
        && !is_promoted_unmanaged(world, child)
}

fn quorum_forbids_promotion(world: &Assignment<'_>) -> bool {
    world.props.no_quorum == NoQuorumPolicy::Demote && !world.quorum
}

/// Whether the next role can still change.
fn can_change_role(role: Option<Role>) -> bool {
    matches!(role, None | Some(Role::Started | Role::Unpromoted | Role::Promoted))
}

fn set_role(world: &mut Assignment<'_>, rid: ResourceIdx, role: Role) {
    let rsc = &world.rscs[rid];
    if rsc.is_primitive() && !rsc.is_managed() && world.placement[rid].next_role.is_some() {
        // An unmanaged resource keeps its role.
        return;
    }
    world.placement[rid].next_role = Some(role);
    for child in world.rscs[rid].children.clone() {
        if world.placement[child].next_role != Some(Role::Stopped) {
            set_role(world, child, role);
        }
    }
}

/// Whether an instance or one of its members is promoted and unmanaged.
pub(super) fn is_promoted_unmanaged(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    let fixed =
        |r: ResourceIdx| !world.rscs[r].is_managed() && world.rscs[r].role == Role::Promoted;
    fixed(rid) || world.rscs[rid].children.iter().any(|&c| fixed(c))
}

fn set_unpromoted(world: &mut Assignment<'_>, rid: ResourceIdx) {
    if !is_promoted_unmanaged(world, rid)
        && world.placement[rid].next_role.is_none_or(|r| r == Role::Started || r == Role::Promoted)
    {
        set_role(world, rid, Role::Unpromoted);
    }
}

/// The final promotion score of each instance: its own score, the clone's score on its node, and the preferences of
/// resources colocated with the promoted role.
fn final_promotion_scores(
    world: &Assignment<'_>,
    state: &mut AssignState,
    clone: ResourceIdx,
) -> Vec<(i32, ResourceIdx)> {
    let bundle = world.rscs[clone].parent.filter(|&p| world.rscs[p].is_bundle());
    let mut node_scores = world.placement[clone].scores.clone();
    let children = world.promotion_order.get(&clone).unwrap_or(&world.rscs[clone].children).clone();
    let own = |child: ResourceIdx| world.placement[child].promotion_score.unwrap_or(-INF);
    for &child in &children {
        if let Some(nid) = world.placement[child].assigned
            && own(child) >= 0
            && node_scores[nid].is_candidate
        {
            node_scores[nid].score = sum(node_scores[nid].score, own(child));
        }
    }
    // Resources outside a bundle have scores for the hosts, not for the bundle nodes.
    let mut outside: Scores = match bundle {
        Some(_) => {
            let mut hosts: Scores = world.nodes.map(|_| NodeScore::NEUTRAL).into();
            for nid in children.iter().filter_map(|&c| world.placement[c].assigned) {
                let host = &mut hosts[world.host_of(nid)];
                host.score = sum(host.score, node_scores[nid].score);
            }
            hosts
        }
        None => std::mem::take(&mut node_scores),
    };
    let owner = bundle.unwrap_or(clone);
    state.on_merge_path[owner] = true;
    for i in colocate::colocs_as_primary(world, owner) {
        let coloc = &world.constraints.colocations[i];
        if coloc.primary_role == Some(Role::Promoted) && colocate::has_influence(world, coloc) {
            let params = MergeParams {
                coloc: Some(coloc),
                score_factor: colocate::score_factor(coloc),
                keep_positive: true,
                direction: ColocationDirection::Dependents,
            };
            colocate::merge_scores(world, state, coloc.dependent, &mut outside, params);
        }
    }
    state.on_merge_path[owner] = false;
    let total = |child: ResourceIdx| {
        let score = own(child);
        let Some(nid) = world.placement[child].assigned else { return score };
        if is_promoted_unmanaged(world, child) {
            return INF;
        }
        if score < 0 {
            return score;
        }
        outside[if bundle.is_some() { world.host_of(nid) } else { nid }].score
    };
    children.iter().map(|&c| (total(c), c)).collect()
}

fn init_promotion_score(world: &mut Assignment<'_>, child: ResourceIdx) {
    let rsc = &world.rscs[child];
    let Some(nid) = world.placement[child].assigned else {
        world.placement[child].promotion_score = None;
        return;
    };
    let target = rsc.meta.target_role;
    let stopped = |r: &ResourceIdx| {
        let member = &world.rscs[*r];
        world.placement[*r].next_role == Some(Role::Stopped)
            && member.meta.target_role == Some(Role::Stopped)
    };
    let score = match world.placement[child].next_role {
        Some(Role::Stopped) => -INF,
        // A group with a disabled member is not promoted.
        _ if rsc.children.iter().any(stopped) => -INF,
        _ if target == Some(Role::Unpromoted) => -INF,
        _ if world.leaves(child).iter().any(|&l| world.rscs[l].promotion_failed) => -INF,
        _ if awaited_primary(world, child, nid).is_some() => -INF,
        _ => promotion_score(world, child, nid).unwrap_or(-1),
    };
    let score = if is_promoted_unmanaged(world, child) { INF } else { score };
    world.placement[child].promotion_score = Some(score);
}

/// The former primary's node, if it keeps this instance from being promoted on `nid`.
pub(crate) fn awaited_primary<'w>(
    world: &'w Assignment<'_>,
    instance: ResourceIdx,
    nid: NodeIdx,
) -> Option<&'w NodeName> {
    let held = &world.options.held_promotions;
    if held.is_empty() || world.rscs[instance].role == Role::Promoted {
        return None;
    }
    let mut holders =
        world.leaves(instance).into_iter().filter_map(|it| held.get(&world.rscs[it].conf_id));
    holders.find(|it| it.0 != world.nodes[world.host_of(nid)].name)
}

/// Applies the location and colocation constraints on the promoted role to an instance's promotion score.
fn apply_role_constraints(
    world: &mut Assignment<'_>,
    state: &mut AssignState,
    clone: ResourceIdx,
    child: ResourceIdx,
) {
    let Some(inside) = world.placement[child].assigned else { return };
    // For an instance in a bundle container, constraints refer to the container's host.
    let nid = world.host_of(inside);
    let bundle = world.rscs[clone].parent.filter(|&p| world.rscs[p].is_bundle());
    if world.placement[child].promotion_score.is_none_or(|p| p <= -INF) {
        return;
    }
    let mut gain = 0;
    for location in &world.constraints.locations {
        if location.role == Some(Role::Promoted)
            && (location.rid == clone || location.rid == child || Some(location.rid) == bundle)
        {
            for &(n, score) in &location.node_scores {
                if n == nid || n == inside {
                    gain = sum(gain, score);
                }
            }
        }
    }
    let base = world.placement[child].promotion_score.unwrap_or(0);
    let wanted = sum(base, gain);
    // A missing ticket matters only if the instance could otherwise be promoted.
    let banned = wanted >= 0 && world.promotion_banned.contains(&child);
    world.placement[child].promotion_score = Some(if banned { -INF } else { wanted });
    // Apply role colocations, assigning their primaries first.
    let as_dependent: Vec<usize> = colocate::colocs_as_dependent(world, clone)
        .into_iter()
        .chain(bundle.map(|b| colocate::colocs_as_dependent(world, b)).unwrap_or_default())
        .collect();
    for i in as_dependent {
        let coloc = world.constraints.colocations[i].clone();
        if coloc.dependent_role.is_some_and(|r| r >= Role::Unpromoted) {
            super::assign_resource(world, state, coloc.primary, None);
            colocate::apply(world, child, coloc.primary, &coloc);
        }
    }
}
