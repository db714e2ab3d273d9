//! Fencing is enabled without a device or watchdog, so it needs manual confirmation.
//!
//! Starts wait for the confirmation as usual. Meanwhile no resource is stopped to make room, so a lost node affects
//! only its own resources ("Deliberate differences" in `docs/compatibility.md`).

use rota_cib::constraint::Role;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::act::actions::{Actions, Aid, Verb, edge};
use crate::assign::{Assignment, colocs_as_dependent};
use crate::model::{Nid, Rid};
use crate::score::INF;

/// Orders stops, demotes and migrations after the fencing, unless they are needed for an independent reason.
pub(crate) fn hold_back(world: &Assignment<'_>, acts: &mut Actions) {
    if !world.lacks_fencer() || !world.quorum || world.opts.stop_all {
        return;
    }
    let is_awaited = |&aid: &Aid| !acts.acts[aid].pseudo && acts.happens(aid);
    let mut fences: Vec<Aid> = acts.fences.values().copied().filter(is_awaited).collect();
    fences.sort_unstable();
    if fences.is_empty() {
        return;
    }
    let ends: Vec<(Aid, Rid, Nid)> = acts
        .acts
        .each()
        .filter(|(aid, act)| {
            matches!(act.verb, Verb::Stop | Verb::Demote | Verb::MigrateTo) && is_awaited(aid)
        })
        .filter_map(|(aid, act)| Some((aid, act.rid?, act.node?)))
        .collect();
    let unwanted = unwanted(world);
    let must = ends
        .iter()
        .filter(|&&(_, rid, nid)| is_due(world, rid, nid) || is_among(world, &unwanted, rid, nid));
    let free = with_all_before(acts, must.map(|&(aid, _, _)| aid).collect());
    let mut held: Vec<Aid> = ends.iter().map(|&(aid, _, _)| aid).collect();
    // Keep monitoring an instance while its role change waits, or a failure would go unnoticed.
    let changes_role = |rid: Rid| {
        [Verb::Promote, Verb::Demote]
            .into_iter()
            .flat_map(|verb| acts.all(rid, verb))
            .any(|aid| acts.happens(aid))
    };
    let cancels = acts
        .acts
        .each()
        .filter(|(_, act)| act.verb == Verb::Cancel && act.rid.is_some_and(changes_role));
    held.extend(cancels.map(|(aid, _)| aid));
    for aid in held.into_iter().filter(|aid| !free.contains(aid)) {
        fences.iter().for_each(|&fence| acts.order(fence, aid, edge::ORDER));
    }
}

/// Whether a resource must stop or demote on a node because of its own state or the node's.
fn is_due(world: &Assignment<'_>, rid: Rid, nid: Nid) -> bool {
    let rsc = &world.rscs[rid];
    let is_lowered =
        |role: Role| role == Role::Stopped || (role == Role::Unpromoted && rsc.role > role);
    let places = rsc.running_on.iter().filter(|&&n| world.presence[n].is_sound()).count();
    rsc.has_failed()
        || rsc.must_stop()
        || rsc.orphan
        || places > 1
        || rsc.meta.target_role.is_some_and(is_lowered)
        || rsc.role_at_most().is_some()
        || is_forsaken(world, rid)
        || !world.can_run(nid)
}

/// Whether the resource has a mandatory colocation with a primary that will run nowhere.
fn is_forsaken(world: &Assignment<'_>, rid: Rid) -> bool {
    let wholes = std::iter::successors(Some(rid), |&part| world.rscs[part].parent);
    let ties = wholes.flat_map(|whole| colocs_as_dependent(world, whole));
    let mut musts =
        ties.map(|at| &world.constraints.colocations[at]).filter(|tie| tie.score >= INF);
    musts.any(|tie| world.leaves(tie.primary).iter().all(|&leaf| !world.choice[leaf].is_to_run()))
}

/// Resources that are banned from a node, or from all nodes (`None`) for lack of a ticket.
fn unwanted(world: &Assignment<'_>) -> FxHashSet<(Rid, Option<Nid>)> {
    let mut found = FxHashSet::default();
    for location in &world.constraints.locations {
        let banned = location.nodes.iter().filter(|&&(_, score)| score <= -INF);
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

/// Whether `list` contains the resource or one of its ancestors for this node.
fn is_among(
    world: &Assignment<'_>,
    list: &FxHashSet<(Rid, Option<Nid>)>,
    rid: Rid,
    nid: Nid,
) -> bool {
    let mut wholes = std::iter::successors(Some(rid), |&part| world.rscs[part].parent);
    wholes.any(|whole| list.contains(&(whole, None)) || list.contains(&(whole, Some(nid))))
}

/// The given actions and their transitive predecessors.
fn with_all_before(acts: &Actions, mut todo: Vec<Aid>) -> FxHashSet<Aid> {
    let mut inputs: FxHashMap<Aid, Vec<Aid>> = FxHashMap::default();
    for e in acts
        .edges
        .iter()
        .filter(|e| !e.kind.has(edge::TOGETHER | edge::VOID) && acts.happens(e.first))
    {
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
