//! Placement of clone instances.

use rota_cib::constraint::Role;

use super::assignment::AssignPhase;
use super::colocate::{self, MergeParams};
use super::ranking::NodeRanking;
use super::sort::merge_sort;
use super::state::ColocationDirection;
use super::{
    AssignState, add_dependent_scores, colocs_as_dependent, colocs_as_primary, is_allowed_on,
    primitive,
};
use crate::assign::{Assignment, ScoreSource};
use crate::model::{NodeIdx, NodeScore, ResourceIdx, Scores};
use crate::score::INF;

/// Working state for placing the instances of one clone or bundle.
struct InstanceDistribution {
    owner: ResourceIdx,
    /// The instances that are blocked where they failed, with those nodes.
    blocked_instances: Vec<(ResourceIdx, NodeIdx)>,
    ranking: Option<NodeRanking>,
}

/// Assigns a clone's instances, and roles if it is promotable.
pub(super) fn assign(world: &mut Assignment<'_>, state: &mut AssignState, rid: ResourceIdx) {
    if world.placement[rid].phase != AssignPhase::NotStarted {
        return;
    }
    world.placement[rid].phase = AssignPhase::InProgress;
    if world.rscs[rid].promotable {
        super::add_promotion_scores(world, rid);
        world.record_tree_scores(rid, ScoreSource::Promotion);
    }
    for i in colocs_as_dependent(world, rid) {
        let primary = world.constraints.colocations[i].primary;
        super::assign_resource(world, state, primary, None);
    }
    for i in colocs_as_primary(world, rid) {
        add_dependent_scores(world, state, i, rid);
        world.record_scores(rid, ScoreSource::DependentPreference(i));
    }
    state.report_scores(world, "pcmk__clone_assign", rid);
    for child in world.rscs[rid].children.clone() {
        state.report_scores(world, "pcmk__clone_assign", child);
        for member in world.rscs[child].children.clone() {
            state.report_scores(world, "pcmk__clone_assign", member);
        }
    }
    let (max, node_max) = match world.rscs[rid].clone_conf() {
        Some(conf) => (conf.max, conf.node_max),
        None => (0, 0),
    };
    let children = world.rscs[rid].children.clone();
    assign_instances(world, state, rid, &children, max, node_max);
    world.placement[rid].phase = AssignPhase::Done;
    if world.rscs[rid].promotable {
        super::set_roles(world, state, rid);
    }
    let active = children.iter().any(|&c| world.placement[c].will_run());
    world.placement[rid].next_role = Some(if active { Role::Started } else { Role::Stopped });
}

/// Assigns at most `max` instances in total and `node_max` per node. Active instances keep their nodes as far as an
/// even distribution allows.
pub(crate) fn assign_instances(
    world: &mut Assignment<'_>,
    state: &mut AssignState,
    owner: ResourceIdx,
    instances: &[ResourceIdx],
    max: usize,
    node_max: usize,
) {
    let mut order: Vec<ResourceIdx> = instances.to_vec();
    sort_instances(world, state, owner, &mut order);
    world.promotion_order.insert(owner, order.clone());
    let open: Vec<NodeIdx> =
        world.nodes.ids().filter(|&n| is_allowed_on(world, owner, n)).collect();
    let fair_share = if open.is_empty() {
        1
    } else {
        let share = (max / open.len()).max(1);
        share.min(node_max.max(1))
    };
    let ranking = NodeRanking::for_clone(world, state, owner, instances);
    let distribution = &mut InstanceDistribution {
        owner,
        blocked_instances: blocked_instances(world, owner),
        ranking,
    };
    let mut assigned = 0;
    for &instance in &order {
        if assigned >= max {
            break;
        }
        if !world.placement[instance].is_provisional() || world.rscs[instance].orphan {
            continue;
        }
        let Some(current) = allowed_current_node(world, state, owner, instance, fair_share) else {
            continue;
        };
        if try_keep_current_node(world, state, distribution, instance, current, max - assigned) {
            assigned += 1;
        }
    }
    for &instance in &order {
        if !world.placement[instance].is_provisional() {
            continue;
        }
        if assigned >= max && !world.rscs[instance].orphan {
            // The clone already has `max` instances.
            ban_tree(world, instance);
            world.record_tree_scores(instance, ScoreSource::CloneMax);
            assign_instance(world, state, distribution, instance, None);
            continue;
        }
        if assign_instance(world, state, distribution, instance, None).is_some() {
            assigned += 1;
        }
    }
}

fn ban_tree(world: &mut Assignment<'_>, rid: ResourceIdx) {
    world.ban_all(rid);
    for child in world.rscs[rid].children.clone() {
        ban_tree(world, child);
    }
}

/// The node that an instance runs on, if the instance may stay there.
fn allowed_current_node(
    world: &Assignment<'_>,
    state: &AssignState,
    owner: ResourceIdx,
    instance: ResourceIdx,
    fair_share: usize,
) -> Option<NodeIdx> {
    if world.rscs[instance].has_failed() {
        return None;
    }
    let current = *world.rscs[instance].running_on.first()?;
    if !is_allowed_on(world, owner, current) || !is_allowed_on(world, instance, current) {
        return None;
    }
    let count = state.instance_counts.get(&(owner, current)).copied().unwrap_or(0);
    (count < fair_share).then_some(current)
}

/// Tries to keep an instance on its current node.
///
/// If another node scores higher, that node is reserved for a later instance and the assignment is retried, as long as
/// instances remain.
fn try_keep_current_node(
    world: &mut Assignment<'_>,
    state: &mut AssignState,
    distribution: &mut InstanceDistribution,
    instance: ResourceIdx,
    current: NodeIdx,
    remaining: usize,
) -> bool {
    let parts = world.subtree(instance);
    let saved: Vec<(ResourceIdx, Scores)> =
        parts.iter().map(|&r| (r, world.placement[r].scores.clone())).collect();
    let mut reserved: Vec<NodeIdx> = Vec::new();
    let mut kept = false;
    while reserved.len() < remaining {
        let chosen = assign_instance(world, state, distribution, instance, Some(current));
        if chosen == Some(current) {
            kept = true;
            break;
        }
        // A cloned group that found no node is not retried. The reserved nodes go to the next instance.
        if chosen.is_none() && world.rscs[instance].is_group() {
            break;
        }
        primitive::unassign(world, state, instance);
        for (r, allowed) in &saved {
            world.placement[*r].scores.clone_from(allowed);
            world.record_scores(*r, ScoreSource::Reverted);
        }
        // Reserve the chosen node by leaving its instance count raised for the next attempt.
        match chosen {
            Some(nid) => reserved.push(nid),
            None => break,
        }
    }
    for nid in reserved {
        if let Some(count) = state.instance_counts.get_mut(&(distribution.owner, nid)) {
            *count -= 1;
        }
        distribution.ranking.iter_mut().for_each(NodeRanking::rewind);
    }
    kept
}

/// Assigns one instance, excluding nodes that are full.
fn assign_instance(
    world: &mut Assignment<'_>,
    state: &mut AssignState,
    distribution: &mut InstanceDistribution,
    instance: ResourceIdx,
    prefer: Option<NodeIdx>,
) -> Option<NodeIdx> {
    let owner = distribution.owner;
    let node_max = world.max_per_node(owner).unwrap_or(0);
    if !world.placement[instance].is_provisional() {
        return None;
    }
    let in_bundle = world.in_bundle(owner);
    let is_free = |nid: NodeIdx| {
        // A bundled instance belongs to its replica's node, even if the replica will not run.
        let is_available = match in_bundle && world.nodes[nid].container.is_some() {
            true => world.placement[owner].scores[nid].effective() >= 0,
            false => is_allowed_on(world, owner, nid),
        };
        is_available && state.instance_counts.get(&(owner, nid)).copied().unwrap_or(0) < node_max
    };
    let is_open = |nid: NodeIdx| {
        let others = distribution
            .blocked_instances
            .iter()
            .filter(|&&(other, at)| at == nid && other != instance);
        is_free(nid) && others.count() < node_max.max(1)
    };
    state.shortlist =
        distribution.ranking.as_mut().and_then(|it| it.shortlist(world, instance, is_open));
    let is_closed =
        |&nid: &NodeIdx| world.placement[instance].scores[nid].is_candidate && !is_open(nid);
    let closed: Vec<NodeIdx> = primitive::candidate_nodes(world, state).filter(is_closed).collect();
    let is_partial =
        state.shortlist.is_some() && distribution.ranking.as_ref().is_some_and(|it| !it.is_plain);
    let parts = world.subtree(instance);
    for &rid in &parts {
        world.placement[rid].scores.ban(&closed);
        world.placement[rid].has_partial_scores |= is_partial;
    }
    world.record_tree_scores(instance, ScoreSource::CloneNodeMax);
    let chosen = super::assign_resource(world, state, instance, prefer);
    state.shortlist = None;
    // An unmanaged group member on another node changes that node's load, and so its rank.
    if parts.iter().any(|&rid| world.placement[rid].assigned.is_some_and(|n| Some(n) != chosen)) {
        distribution.ranking = None;
    }
    if let Some(nid) = chosen {
        *state.instance_counts.entry((owner, nid)).or_default() += 1;
    }
    chosen
}

/// The failed and blocked instances, with their nodes. Starting another instance on such a node, as `crm_simulate`
/// does, would disturb the instance that waits for an administrator.
fn blocked_instances(world: &Assignment<'_>, owner: ResourceIdx) -> Vec<(ResourceIdx, NodeIdx)> {
    let mut all = Vec::new();
    for &other in &world.rscs[owner].children {
        if !world.rscs[other].anonymous {
            continue;
        }
        let parts = std::iter::once(&other).chain(&world.rscs[other].children);
        let blocked = parts
            .map(|&part| &world.rscs[part])
            .filter(|r| r.is_primitive() && r.is_blocked() && r.has_failed());
        let mut active_nodes: Vec<NodeIdx> =
            blocked.flat_map(|r| r.running_on.iter().copied()).collect();
        active_nodes.sort_unstable();
        active_nodes.dedup();
        all.extend(active_nodes.into_iter().map(|nid| (other, nid)));
    }
    all
}

/// The sort keys that determine the assignment order of instances.
struct InstanceSortKey {
    /// The current node of the instance or of its first active member.
    current_node: Option<NodeIdx>,
    /// The number of nodes on which the instance is active.
    active_node_count: usize,
    /// Whether the instance's scores allow it to stay on its current node.
    may_stay: bool,
    /// Whether the instance's current node is usable, and whether it is online and not shutting down.
    node_usable_and_online: (bool, bool),
    failed: bool,
    /// The colocation score of the instance's current node.
    colocation_score: i32,
}

fn sort_key(
    world: &Assignment<'_>,
    owner: ResourceIdx,
    rid: ResourceIdx,
    coloc_scores: &Scores,
) -> InstanceSortKey {
    let leaves = world.leaves(rid);
    let running = |&l: &ResourceIdx| world.rscs[l].running_on.iter().copied();
    let mut all: Vec<NodeIdx> = leaves.iter().flat_map(running).collect();
    let current = world.rscs[rid].running_on.first().or(all.first()).copied();
    all.sort_unstable();
    all.dedup();
    let state = |n: NodeIdx| {
        (super::is_node_usable(world, n), world.presence[n].online && !world.presence[n].shutdown)
    };
    // Let an instance stay if colocations outweigh its negative score; otherwise an inactive instance would replace it
    // in every transition.
    let may_stay = |n: NodeIdx| {
        let own = world.placement[rid].scores[n].effective();
        own >= 0 || (own > -INF && world.placement[owner].scores[n].effective() >= INF)
    };
    InstanceSortKey {
        current_node: current,
        active_node_count: all.len(),
        may_stay: current.is_none_or(may_stay),
        node_usable_and_online: current.map_or((false, false), state),
        failed: leaves.iter().any(|&l| world.rscs[l].has_failed()),
        colocation_score: current.map_or(-INF, |n| coloc_scores[n].effective()),
    }
}

/// Sorts instances for assignment. In order of precedence: active on fewer nodes, allowed to stay, higher priority,
/// active, on a better node, not failed, higher colocation score, lower instance number. The size of an instance's own
/// score, including stickiness, does not count.
fn sort_instances(
    world: &Assignment<'_>,
    state: &mut AssignState,
    owner: ResourceIdx,
    list: &mut Vec<ResourceIdx>,
) {
    use std::cmp::Ordering;
    let coloc_scores = colocation_scores(world, state, owner);
    let keys: Vec<(ResourceIdx, InstanceSortKey)> =
        list.iter().map(|&r| (r, sort_key(world, owner, r, &coloc_scores))).collect();
    let compare = |&i: &usize, &j: &usize| -> Ordering {
        let ((a, x), (b, y)) = (&keys[i], &keys[j]);
        let number = || crate::unpack::nodes::compare_names(&world.rscs[*a].id, &world.rscs[*b].id);
        let both = x.current_node.is_some() && y.current_node.is_some();
        let several =
            if both { x.active_node_count.cmp(&y.active_node_count) } else { Ordering::Equal };
        let first = several
            .then(y.may_stay.cmp(&x.may_stay))
            .then_with(|| world.placement[*b].priority.cmp(&world.placement[*a].priority))
            .then(y.current_node.is_some().cmp(&x.current_node.is_some()));
        if !both {
            return first;
        }
        // If neither instance may stay on its node, only the instance number breaks the tie.
        let by_colocation = if x.node_usable_and_online.0 {
            y.colocation_score.cmp(&x.colocation_score)
        } else {
            Ordering::Equal
        };
        let better = || {
            y.node_usable_and_online
                .cmp(&x.node_usable_and_online)
                .then(x.failed.cmp(&y.failed))
                .then(by_colocation)
        };
        first.then_with(|| if x.may_stay { better() } else { Ordering::Equal }).then_with(number)
    };
    let mut order = (0..keys.len()).collect();
    // `compare` is not a total order, because inactive instances skip some of the comparisons.
    merge_sort(&mut order, &compare);
    *list = order.into_iter().map(|i| keys[i].0).collect();
}

/// The score of each node from the clone's colocations alone.
fn colocation_scores(
    world: &Assignment<'_>,
    state: &mut AssignState,
    owner: ResourceIdx,
) -> Scores {
    let mut table = world.nodes.map(|_| NodeScore::NEUTRAL).into();
    let as_dependent = colocs_as_dependent(world, owner).into_iter().map(|i| (i, true));
    let as_primary = colocs_as_primary(world, owner).into_iter().map(|i| (i, false));
    for (i, depends) in as_dependent.chain(as_primary) {
        let coloc = &world.constraints.colocations[i];
        if !depends && !colocate::has_influence(world, coloc) {
            continue;
        }
        let params = MergeParams {
            coloc: Some(coloc),
            score_factor: colocate::score_factor(coloc),
            keep_positive: !depends,
            direction: ColocationDirection::Dependents,
        };
        let other = if depends { coloc.primary } else { coloc.dependent };
        colocate::merge_scores(world, state, other, &mut table, params);
    }
    table
}
