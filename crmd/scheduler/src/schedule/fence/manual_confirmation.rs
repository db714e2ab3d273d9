//! Scheduling when fencing is enabled without a device or watchdog, and so needs manual confirmation.
//!
//! Starts wait for the confirmation as usual. Meanwhile no resource is stopped to make room, so a lost node affects
//! only its own resources ("Deliberate differences" in `docs/contributing/scheduler.md`).

use rota_cib::constraint::Role;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::assign::{Assignment, colocs_as_dependent};
use crate::model::{NodeIdx, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, edge};
use crate::score::INF;

/// Orders stops, demotes and migrations after the fencing, unless they are needed for an independent reason.
pub(crate) fn defer_stops_until_fenced(world: &Assignment<'_>, acts: &mut Actions) {
    if !world.lacks_fencer() || !world.quorum || world.props.stop_all {
        return;
    }
    let is_awaited = |&aid: &ActionIdx| !acts.acts[aid].pseudo && acts.is_scheduled(aid);
    let mut fences: Vec<ActionIdx> =
        acts.fence_by_node.values().copied().filter(is_awaited).collect();
    fences.sort_unstable();
    if fences.is_empty() {
        return;
    }
    let stops: Vec<(ActionIdx, ResourceIdx, NodeIdx)> = acts
        .acts
        .enumerate()
        .filter(|(aid, act)| {
            matches!(act.kind, ActionKind::Stop | ActionKind::Demote | ActionKind::MigrateTo)
                && is_awaited(aid)
        })
        .filter_map(|(aid, act)| Some((aid, act.rid?, act.node?)))
        .collect();
    let bans = banned_resources(world);
    let must = stops.iter().filter(|&&(_, rid, nid)| {
        must_stop_or_demote(world, rid, nid) || is_banned_on(world, &bans, rid, nid)
    });
    let free = with_predecessors(acts, must.map(|&(aid, _, _)| aid).collect());
    let mut deferred: Vec<ActionIdx> = stops.iter().map(|&(aid, _, _)| aid).collect();
    // Keep monitoring an instance while its role change waits, or a failure would go unnoticed.
    let changes_role = |rid: ResourceIdx| {
        [ActionKind::Promote, ActionKind::Demote]
            .into_iter()
            .flat_map(|verb| acts.find_all(rid, verb))
            .any(|aid| acts.is_scheduled(aid))
    };
    let cancels = acts
        .acts
        .enumerate()
        .filter(|(_, act)| act.kind == ActionKind::Cancel && act.rid.is_some_and(changes_role));
    deferred.extend(cancels.map(|(aid, _)| aid));
    for aid in deferred.into_iter().filter(|aid| !free.contains(aid)) {
        fences.iter().for_each(|&fence| acts.order(fence, aid, edge::ORDER));
    }
}

/// Whether a resource must stop or demote on a node because of its own state or the node's.
fn must_stop_or_demote(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let rsc = &world.rscs[rid];
    let is_lowered =
        |role: Role| role == Role::Stopped || (role == Role::Unpromoted && rsc.role > role);
    let active_count =
        rsc.running_on.iter().filter(|&&n| world.presence[n].is_online_clean()).count();
    rsc.has_failed()
        || rsc.must_stop()
        || rsc.orphan
        || active_count > 1
        || rsc.meta.target_role.is_some_and(is_lowered)
        || rsc.max_role().is_some()
        || lacks_colocation_primary(world, rid)
        || !world.can_run(nid)
}

/// Whether the resource has a mandatory colocation with a primary that will run nowhere.
fn lacks_colocation_primary(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    let ancestors = std::iter::successors(Some(rid), |&part| world.rscs[part].parent);
    let colocations = ancestors.flat_map(|ancestor| colocs_as_dependent(world, ancestor));
    let mut mandatory =
        colocations.map(|at| &world.constraints.colocations[at]).filter(|coloc| coloc.score >= INF);
    mandatory.any(|coloc| {
        world.leaves(coloc.primary).iter().all(|&leaf| !world.placement[leaf].will_run())
    })
}

/// Resources that are banned from a node, or from all nodes (`None`) for lack of a ticket.
fn banned_resources(world: &Assignment<'_>) -> FxHashSet<(ResourceIdx, Option<NodeIdx>)> {
    let mut found = FxHashSet::default();
    for location in &world.constraints.locations {
        let banned = location.node_scores.iter().filter(|&&(_, score)| score <= -INF);
        found.extend(banned.map(|&(nid, _)| (location.rid, Some(nid))));
    }
    for need in &world.constraints.tickets {
        let ticket = world.ticket(&need.ticket);
        if !ticket.granted || ticket.standby {
            found.insert((need.rid, None));
        }
    }
    found
}

/// Whether `bans` contains the resource or one of its ancestors for this node.
fn is_banned_on(
    world: &Assignment<'_>,
    bans: &FxHashSet<(ResourceIdx, Option<NodeIdx>)>,
    rid: ResourceIdx,
    nid: NodeIdx,
) -> bool {
    let mut ancestors = std::iter::successors(Some(rid), |&part| world.rscs[part].parent);
    ancestors
        .any(|ancestor| bans.contains(&(ancestor, None)) || bans.contains(&(ancestor, Some(nid))))
}

/// The given actions and their transitive predecessors.
fn with_predecessors(acts: &Actions, mut todo: Vec<ActionIdx>) -> FxHashSet<ActionIdx> {
    let mut inputs: FxHashMap<ActionIdx, Vec<ActionIdx>> = FxHashMap::default();
    for e in acts.edges.iter().filter(|e| {
        !e.flags.has(edge::COLOCATION | edge::NOT_IN_GRAPH) && acts.is_scheduled(e.first)
    }) {
        inputs.entry(e.then).or_default().push(e.first);
    }
    let mut seen = FxHashSet::default();
    while let Some(aid) = todo.pop() {
        if seen.insert(aid) {
            todo.extend(inputs.get(&aid).into_iter().flatten());
        }
    }
    seen
}
