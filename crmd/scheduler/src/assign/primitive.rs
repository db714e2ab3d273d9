//! Placement of one primitive.

use std::cmp::Ordering;

use rota_cib::constraint::Role;

use super::assignment::AssignPhase;
use super::sort::first_sorted;
use super::{AssignState, colocate, finalize_assignment, is_node_usable, utilization};
use crate::assign::{Assignment, ScoreSource};
use crate::model::{NoQuorumPolicy, NodeIdx, NodeType, PlacementStrategy, ResourceIdx};
use crate::score::INF;

/// Assigns a primitive.
pub(super) fn assign(
    world: &mut Assignment<'_>,
    state: &mut AssignState,
    rid: ResourceIdx,
    prefer: Option<NodeIdx>,
) -> Option<NodeIdx> {
    world.options.cancellation.unwind_if_cancelled();
    if let Some(parent) = world.rscs[rid].parent
        && world.placement[parent].phase == AssignPhase::NotStarted
    {
        super::assign_resource(world, state, parent, prefer);
    }
    if !world.placement[rid].is_provisional() {
        return world.placement[rid].assigned;
    }
    if world.placement[rid].phase == AssignPhase::InProgress {
        return None;
    }
    world.placement[rid].phase = AssignPhase::InProgress;
    apply_colocations(world, state, rid);
    if world.placement[rid].next_role == Some(Role::Stopped) {
        world.ban_all(rid);
    } else if !world.rscs[rid].orphan && is_disabled(world, rid) {
        world.placement[rid].next_role = Some(Role::Stopped);
        world.ban_all(rid);
    }
    world.record_scores(rid, ScoreSource::Stopped);
    state.report_scores(world, "pcmk__primitive_assign", rid);
    if !world.placement[rid].is_provisional() {
        // A mandatory colocation has already left the resource without a node.
        return world.placement[rid].assigned;
    }
    let prefer = utilization::ban_insufficient_capacity(world, state, rid).or(prefer);
    world.record_scores(rid, ScoreSource::Utilization);
    let chosen = if world.rscs[rid].orphan && world.rscs[rid].is_managed() {
        world.placement[rid].next_role = Some(Role::Stopped);
        None
    } else if !world.rscs[rid].is_managed() {
        keep_unmanaged(world, rid)
    } else if world.props.stop_all {
        world.placement[rid].next_role = Some(Role::Stopped);
        None
    } else {
        best_node(world, state, rid, prefer)
    };
    commit_assignment(world, state, rid, chosen);
    chosen
}

/// Applies mandatory colocations before optional ones, so that as many as possible are satisfied.
fn apply_colocations(world: &mut Assignment<'_>, state: &mut AssignState, rid: ResourceIdx) {
    let dependent = colocate::colocs_as_dependent(world, rid);
    let primary = colocate::colocs_as_primary(world, rid);
    for mandatory in [true, false] {
        let is_in_pass = |world: &Assignment<'_>, i: usize| {
            (world.constraints.colocations[i].score.abs() >= INF) == mandatory
        };
        for &i in &dependent {
            if is_in_pass(world, i) {
                colocate::colocate_with_primary(world, state, rid, i);
                world.record_scores(rid, ScoreSource::Colocation(i));
            }
        }
        for &i in &primary {
            if is_in_pass(world, i) {
                colocate::add_dependent_scores(world, state, i, rid);
                world.record_scores(rid, ScoreSource::DependentPreference(i));
            }
        }
    }
}

/// Whether the resource's own or inherited `target-role` is Stopped.
fn is_disabled(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    world.rscs[rid].meta.target_role == Some(Role::Stopped)
}

/// Keeps an unmanaged resource on its current node and in its current role.
fn keep_unmanaged(world: &mut Assignment<'_>, rid: ResourceIdx) -> Option<NodeIdx> {
    let rsc = &world.input.rscs[rid];
    let node = rsc.running_on.first().copied();
    world.placement[rid].next_role = Some(if node.is_some() { rsc.role } else { Role::Stopped });
    node
}

/// Picks the best node: by score, free capacity, fewest resources, current node, then name. Names sort lexically, with
/// `node10` before `node2`, as in `crm_simulate`.
fn best_node(
    world: &Assignment<'_>,
    state: &AssignState,
    rid: ResourceIdx,
    prefer: Option<NodeIdx>,
) -> Option<NodeIdx> {
    let rsc = &world.rscs[rid];
    let fits = |nid: NodeIdx| {
        world.placement[rid].scores[nid].effective() >= 0 && is_node_usable(world, nid)
    };
    if let Some(nid) = prefer
        && fits(nid)
    {
        let fitting = candidate_nodes(world, state).filter(|&n| fits(n));
        let best = fitting.map(|n| world.placement[rid].scores[n].score).max().unwrap_or(-INF);
        if world.placement[rid].scores[nid].score >= best {
            return Some(nid);
        }
    }
    // A migrating connection continues to its target.
    if rsc.remote_node.is_some()
        && let Some(target) = rsc.migration_target
        && fits(target)
    {
        return Some(target);
    }
    // A migrating resource counts as being on its source.
    let current = rsc.migration_source.or(rsc.running_on.first().copied());
    let compare = |a: &NodeIdx, b: &NodeIdx| compare_nodes(world, state, rid, current, *a, *b);
    let present = |nid: &NodeIdx| world.placement[rid].scores[*nid].is_candidate;
    let best: Option<NodeIdx> = match world.props.placement {
        PlacementStrategy::Balanced => {
            let nodes: Vec<NodeIdx> =
                state.node_order.iter().rev().copied().filter(present).collect();
            first_sorted(&nodes, &compare).filter(|&nid| fits(nid))
        }
        PlacementStrategy::Default
        | PlacementStrategy::Utilization
        | PlacementStrategy::Minimal => {
            candidate_nodes(world, state).filter(|&nid| fits(nid)).min_by(compare)
        }
    };
    match (best, current) {
        // Prefer the current node in a tie of positive scores. Instances of unique clones have already been tried
        // there.
        (Some(nid), Some(here))
            if !rsc.unique
                && world.placement[rid].scores[nid].score > 0
                && fits(here)
                && world.placement[rid].scores[here].score
                    == world.placement[rid].scores[nid].score =>
        {
            Some(here)
        }
        // Clone instances, which use the shortlist, never fall back to an unavailable guest node.
        _ if state.shortlist.is_some() => best,
        _ => best.or_else(|| unavailable_guest(world, rid, current)),
    }
}

/// The nodes that placement compares: the current shortlist if there is one, otherwise all nodes.
pub(super) fn candidate_nodes<'s>(
    world: &Assignment<'_>,
    state: &'s AssignState,
) -> impl Iterator<Item = NodeIdx> + use<'s> {
    let all = state.shortlist.is_none().then(|| world.nodes.ids());
    all.into_iter().flatten().chain(state.shortlist.iter().flat_map(|it| &it.nodes).copied())
}

/// Compares two nodes for a resource. The better one sorts first.
fn compare_nodes(
    world: &Assignment<'_>,
    state: &AssignState,
    rid: ResourceIdx,
    current: Option<NodeIdx>,
    a: NodeIdx,
    b: NodeIdx,
) -> Ordering {
    let placement = world.props.placement;
    let score = |n: NodeIdx| {
        if is_node_usable(world, n) { world.placement[rid].scores[n].score } else { -INF }
    };
    let by_capacity = || match placement {
        PlacementStrategy::Balanced => {
            utilization::compare_capacity(&state.free_capacity[b], &state.free_capacity[a])
        }
        PlacementStrategy::Default
        | PlacementStrategy::Utilization
        | PlacementStrategy::Minimal => Ordering::Equal,
    };
    let by_load = || match placement {
        PlacementStrategy::Minimal => Ordering::Equal,
        _ => {
            let rank = |n: NodeIdx| (world.resource_counts[n], current != Some(n));
            rank(a).cmp(&rank(b))
        }
    };
    let name = || world.nodes[a].name.cmp(&world.nodes[b].name);
    score(b).cmp(&score(a)).then_with(by_capacity).then_with(by_load).then_with(name)
}

/// If no node is usable, returns an unavailable guest that ranks first, so that the resource is shown as blocked by it,
/// as in `crm_simulate`. Nodes rank by assigned resources, current node, then name.
fn unavailable_guest(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    current: Option<NodeIdx>,
) -> Option<NodeIdx> {
    let allowed = &world.placement[rid].scores;
    let rank = |n: NodeIdx| (world.resource_counts[n], current != Some(n));
    let first = world.nodes.ids().filter(|&n| allowed[n].is_candidate).min_by(|&a, &b| {
        let names = || world.nodes[a].name.cmp(&world.nodes[b].name);
        rank(a).cmp(&rank(b)).then_with(names)
    })?;
    let node = &world.nodes[first];
    // Choose the guest only if capacity does not matter, because its free capacity is unknown.
    let fits = world.props.placement == PlacementStrategy::Default
        || !utilization::needs_capacity(world, rid);
    let absent = fits
        && node.kind == NodeType::Guest
        && !world.presence[first].unclean
        && !node.standby
        && !node.maintenance
        && node.connection.is_some_and(|c| world.placement[c].assigned.is_none());
    (absent && allowed[first].score >= 0).then_some(first)
}

/// Records an assignment, and updates load, capacity and the availability of a connection's node.
fn commit_assignment(
    world: &mut Assignment<'_>,
    state: &mut AssignState,
    rid: ResourceIdx,
    chosen: Option<NodeIdx>,
) {
    finalize_assignment(world, rid, chosen);
    if let Some(remote_node) = world.rscs[rid].remote_node {
        // A remote or guest node is usable only if its connection will run.
        let up = chosen.is_some() && world.placement[rid].will_run();
        // Keep a bundle's node usable, since its resource has no other; the blocked connection start keeps it stopped.
        let inside = world.in_bundle(rid);
        let unseen = world.nodes[remote_node].unseen;
        let presence = &mut world.presence[remote_node];
        if up {
            if !presence.online {
                world.connecting_nodes.insert(remote_node);
            }
            presence.online = true;
            // An unseen node stays unclean if its connection has failed.
            presence.unclean &= !unseen || world.input.rscs[rid].has_failed();
        } else if !inside {
            presence.shutdown = true;
        }
    }
    if let Some(nid) = chosen {
        world.resource_counts[nid] += 1;
        utilization::consume_capacity(world, state, rid, nid);
        if world.props.no_quorum == NoQuorumPolicy::Demote
            && !world.quorum
            && world.placement[rid].next_role == Some(Role::Promoted)
        {
            world.placement[rid].next_role = Some(Role::Unpromoted);
        }
    }
}

/// Reverts a trial assignment.
pub(super) fn unassign(world: &mut Assignment<'_>, state: &mut AssignState, rid: ResourceIdx) {
    for leaf in world.leaves(rid) {
        if let Some(nid) = world.placement[leaf].assigned {
            world.resource_counts[nid] = world.resource_counts[nid].saturating_sub(1);
            utilization::release_capacity(world, state, leaf, nid);
        }
    }
    for r in world.subtree(rid) {
        world.placement[r].assigned = None;
        world.placement[r].phase = AssignPhase::NotStarted;
        world.placement[r].next_role = None;
    }
}
