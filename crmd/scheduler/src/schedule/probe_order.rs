//! Orders probes before the actions that depend on their results.

use rota_cib::constraint::Role;
use rota_types::OpKind;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::assign::Assignment;
use crate::model::{GuestSession, MultipleActive, ResourceIdx, ResourceKind};
use crate::options::LiveRule;
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, MemberRule, edge};
use crate::schedule::probe::may_be_active;

/// Adds the orderings of probes. Must run after all other orderings exist.
///
/// The rules match Pacemaker's recorded graphs: a resource is probed everywhere before it starts, migrates or reloads,
/// but not before it stops. For a clone instance, the whole clone waits.
pub(crate) fn order_probes(world: &Assignment<'_>, acts: &mut Actions) {
    let mut probes: FxHashMap<ResourceIdx, Vec<ActionIdx>> = FxHashMap::default();
    for (aid, act) in acts.acts.enumerate() {
        if let Some(rid) = act.rid
            && act.details.as_ref().is_some_and(|e| e.is_probe)
        {
            probes.entry(rid).or_default().push(aid);
        }
    }
    let successors = implied_starts(acts);
    let mut before: Vec<(ActionIdx, ActionIdx, edge::OrderFlags)> = Vec::new();
    let mut rids: Vec<ResourceIdx> = probes.keys().copied().collect();
    rids.sort_unstable();
    for rid in rids {
        let mut thens = actions_awaiting_probe(world, acts, rid);
        let stops = dependent_stops(world, acts, &successors, rid);
        thens.extend(stops.into_iter().map(|then| (then, edge::ADVISORY)));
        if world.serves_connected_guest(rid) {
            // The resource counts as active before its probe, so it can have these actions too.
            let own =
                [ActionKind::Monitor, ActionKind::Stop].map(|it| acts.find_all(rid, it)).concat();
            thens.extend(
                own.into_iter()
                    .filter(|it| {
                        !probes[&rid].contains(it)
                            && !acts.acts[*it].pseudo
                            && acts.acts[*it].node.is_some_and(|nid| may_be_active(world, rid, nid))
                    })
                    .map(|it| (it, edge::ORDER)),
            );
        }
        for &probe in &probes[&rid] {
            // A probe on a node that is being fenced blocks nothing. A joining node can be probed soon, so starts wait
            // for it.
            let joins = acts.acts[probe].node.is_some_and(|nid| world.nodes[nid].pending);
            if joins && world.instance_owner(rid).is_some() {
                let starts = acts.find_all(rid, ActionKind::Start).into_iter();
                before
                    .extend(starts.map(|then| (probe, then, edge::BLOCKS_THEN | edge::NO_REASON)));
            }
            // Do not stop an active resource because of a probe over a connection that may never start.
            let is_connecting =
                acts.acts[probe].node.is_some_and(|nid| world.connecting_nodes.contains(&nid));
            let is_active = !world.rscs[rid].running_on.is_empty();
            let will_probe = (acts.acts[probe].runnable || joins) && !(is_connecting && is_active);
            let kind = |kind: edge::OrderFlags| if will_probe { kind } else { edge::ORDER };
            before.extend(thens.iter().map(|&(then, k)| (probe, then, kind(k))));
            before.extend(
                waiting_promotions(world, acts, rid, probe).map(|then| (probe, then, edge::ORDER)),
            );
        }
    }
    for (rid, then) in stop_successors(world, acts) {
        let probes = probes.get(&rid).into_iter().flatten();
        before.extend(probes.map(|&probe| (probe, then, edge::ORDER)));
    }
    for (rid, then) in anti_colocated_starts(world, acts) {
        let there = acts.acts[then].node;
        let here = |&&probe: &&ActionIdx| there.is_none() || acts.acts[probe].node == there;
        let probes = probes.get(&rid).into_iter().flatten().filter(here);
        before.extend(probes.map(|&probe| (probe, then, edge::ORDER)));
    }
    for (probe, then, kind) in before {
        acts.order(probe, then, kind);
    }
}

/// Orders actions after the probes whose results may make them unnecessary, or may undo them.
pub(crate) fn await_decisive_probes(world: &Assignment<'_>, acts: &mut Actions) {
    // Simulations, in which no probe fails, keep Pacemaker's order.
    if world.options.observed.is_none() {
        return;
    }
    let mut waiting = std::collections::BTreeMap::<ActionIdx, Vec<ActionIdx>>::new();
    for (rid, rsc) in world.rscs.enumerate() {
        for probe in probes_for_second_instance(world, acts, rid) {
            waiting.insert(probe, colocated_actions(world, acts, rid));
        }
        // The probe on the destination of a healthy resource may find that it cannot run there.
        if let ([source], Some(target)) = (&rsc.running_on[..], world.placement[rid].assigned)
            && *source != target
            && world.can_run(*source)
            && !rsc.has_failed()
            && world.instance_owner(rid).is_none()
            && let Some(probe) = acts.find(rid, ActionKind::Monitor, Some(target))
            && let Some(stop) = acts.find(rid, ActionKind::Stop, Some(*source))
        {
            waiting.entry(probe).or_default().push(stop);
        }
    }
    // A probe that waits for other actions may be waiting for one of these.
    for edge in acts.edges.iter().filter(|it| !acts.acts[it.first].optional) {
        waiting.remove(&edge.then);
    }
    for (probe, actions) in waiting {
        actions.into_iter().for_each(|then| acts.order(probe, then, edge::ORDER));
    }
}

/// The probes of an active resource on other nodes where it may be active too, as during a refresh. Their results decide
/// whether `multiple-active` applies.
fn probes_for_second_instance(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: ResourceIdx,
) -> Vec<ActionIdx> {
    let rsc = &world.rscs[rid];
    let restarts_anyway = rsc.must_stop() && rsc.meta.multiple_active == MultipleActive::StopStart;
    if world.options.probe_due.is_empty()
        || rsc.running_on.is_empty()
        || rsc.anonymous
        || restarts_anyway
    {
        return Vec::new();
    }
    let mut probes = acts.find_all(rid, ActionKind::Monitor);
    probes.retain(|&aid| {
        let act = &acts.acts[aid];
        act.interval_ms == 0 && act.node.is_some_and(|nid| may_be_active(world, rid, nid))
    });
    probes
}

/// The role changes of a resource and of the resources that follow its placement.
fn colocated_actions(world: &Assignment<'_>, acts: &Actions, rid: ResourceIdx) -> Vec<ActionIdx> {
    let (mut open, mut seen, mut found) = (vec![rid], FxHashSet::default(), Vec::new());
    while let Some(rid) = open.pop() {
        if seen.insert(rid) {
            found.extend(
                [ActionKind::Demote, ActionKind::Stop, ActionKind::Start, ActionKind::Promote]
                    .map(|kind| acts.find_all(rid, kind))
                    .concat(),
            );
            let colocations = crate::assign::colocs_as_primary(world, rid).into_iter();
            open.extend(
                colocations.flat_map(|i| world.leaves(world.constraints.colocations[i].dependent)),
            );
        }
    }
    found
}

/// An unprobed instance may be promoted, so the admission check refuses another promotion until its probe has run.
fn waiting_promotions(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: ResourceIdx,
    probe: ActionIdx,
) -> impl Iterator<Item = ActionIdx> {
    let is_uncertain = acts.acts[probe].node.is_some_and(|nid| {
        let is_required = world.options.applies(LiveRule::CompleteRecovery)
            && (world.nodes[nid].connection.is_none()
                || world.nodes[nid].session == GuestSession::Unknown);
        is_required || may_be_active(world, rid, nid)
    });
    let clone = world.instance_owner(rid).filter(|_| is_uncertain);
    clone.into_iter().flat_map(|clone| acts.find_all(clone, ActionKind::Promote))
}

/// The actions of a resource and its ancestors that wait for its probes.
fn actions_awaiting_probe(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: ResourceIdx,
) -> Vec<(ActionIdx, edge::OrderFlags)> {
    let mut thens = Vec::new();
    let mut add = |rid: ResourceIdx, verb: ActionKind, kind: edge::OrderFlags| {
        thens.extend(acts.find_all(rid, verb).into_iter().map(|then| (then, kind)));
    };
    let parent = world.rscs[rid].parent;
    match world.instance_owner(rid).filter(|&owner| world.rscs[owner].is_clone()) {
        // A probe may find an instance on any node, so the start of the whole clone waits.
        Some(clone) => {
            add(clone, ActionKind::Start, edge::ORDER);
            if parent == Some(clone) {
                add(clone, ActionKind::Stopped, edge::ORDER);
            }
        }
        None => add(rid, ActionKind::Start, edge::BLOCKS_THEN | edge::NO_REASON),
    }
    add(rid, ActionKind::MigrateTo, edge::ORDER);
    add(rid, ActionKind::Reload, edge::ORDER);
    match parent.map(|p| (p, &world.rscs[p].kind)) {
        Some((group, ResourceKind::Group { .. })) => add(group, ActionKind::Stopped, edge::ORDER),
        Some((_, ResourceKind::Bundle(conf)))
            if conf.replicas.iter().any(|r| r.container == rid) =>
        {
            conf.clone.into_iter().for_each(|clone| add(clone, ActionKind::Start, edge::ORDER));
        }
        _ => {}
    }
    thens
}

/// The stops of the dependents that restart if `rid` starts. They wait for its probes, which show whether it must
/// start.
fn dependent_stops(
    world: &Assignment<'_>,
    acts: &Actions,
    successors: &FxHashMap<ActionIdx, Vec<ActionIdx>>,
    rid: ResourceIdx,
) -> Vec<ActionIdx> {
    let mut starts = acts.find_all(rid, ActionKind::Start);
    let owner = world.instance_owner(rid).filter(|&owner| world.rscs[owner].is_clone());
    // Dependents of a clone follow its completion or notification pseudo-actions.
    let ups = [ActionKind::Running, ActionKind::Promoted, ActionKind::NotifyPseudo];
    let ups = ups.into_iter().flat_map(|up| owner.map(|clone| acts.find_all(clone, up)));
    starts.extend(ups.flatten());
    let mut seen: FxHashSet<ActionIdx> = starts.iter().copied().collect();
    let mut stops = Vec::new();
    while let Some(start) = starts.pop() {
        for &then in successors.get(&start).into_iter().flatten() {
            if seen.insert(then) {
                starts.push(then);
                let Some(rid) = acts.acts[then].rid else { continue };
                starts.extend(acts.find_all(rid, ActionKind::Running));
                stops.extend(acts.find_all(rid, ActionKind::Stop));
            }
        }
    }
    // Ignore stops that fencing implies.
    stops.retain(|&stop| {
        !acts.acts[stop].pseudo || acts.acts[stop].member_rule != MemberRule::NotCollective
    });
    stops
}

/// Maps each start, promote and completion pseudo-action to the starts that it makes required.
fn implied_starts(acts: &Actions) -> FxHashMap<ActionIdx, Vec<ActionIdx>> {
    let mut found: FxHashMap<ActionIdx, Vec<ActionIdx>> = FxHashMap::default();
    for e in acts.edges.iter().filter(|e| e.flags.has(edge::IMPLIES_THEN)) {
        let (first, then) = (acts.acts[e.first].kind, acts.acts[e.then].kind);
        let brings_up = matches!(
            first,
            ActionKind::Start
                | ActionKind::Running
                | ActionKind::Promote
                | ActionKind::Promoted
                | ActionKind::NotifyPseudo
        );
        if brings_up && then == ActionKind::Start {
            found.entry(e.first).or_default().push(e.then);
        }
    }
    found
}

/// Actions ordered after a resource's stop, even if none is scheduled. They also wait for its probes, which may find it
/// running.
fn stop_successors(world: &Assignment<'_>, acts: &Actions) -> Vec<(ResourceIdx, ActionIdx)> {
    let mut found = Vec::new();
    for e in &acts.edges {
        let (first, then) = (&acts.acts[e.first], &acts.acts[e.then]);
        let (Some(rid), Some(other)) = (first.rid, then.rid) else { continue };
        let role = matches!(
            then.kind,
            ActionKind::Start
                | ActionKind::Stop
                | ActionKind::Stopped
                | ActionKind::Demote
                | ActionKind::MigrateTo
        );
        if first.kind == ActionKind::Stop && role && rid != other && world.rscs[rid].is_primitive()
        {
            // If the other resource restarts, its stop waits rather than its start.
            let down = then.kind == ActionKind::Start
                && !acts.find_all(other, ActionKind::Stop).is_empty();
            if world.rscs[rid].container != Some(other) && !down {
                found.push((rid, e.then));
            }
            if then.kind == ActionKind::Stop {
                // A migrating resource leaves its node with `migrate_to`.
                found.extend(
                    acts.find_all(other, ActionKind::MigrateTo).into_iter().map(|to| (rid, to)),
                );
            }
        }
    }
    for group in world.rscs.iter() {
        if !matches!(group.kind, ResourceKind::Group { ordered: true, .. }) {
            continue;
        }
        for pair in group.children.windows(2) {
            found.extend(
                acts.find_all(pair[0], ActionKind::Stop).into_iter().map(|then| (pair[1], then)),
            );
        }
    }
    for clone in world.rscs.iter().filter(|r| r.clone_conf().is_some_and(|c| c.ordered)) {
        let mut stops: Vec<ActionIdx> = Vec::new();
        for &instance in clone.children.iter().filter(|&&c| world.rscs[c].is_primitive()) {
            found.extend(stops.iter().map(|&stop| (instance, stop)));
            stops.extend(acts.find_all(instance, ActionKind::Stop));
        }
    }
    for order in &world.constraints.orders {
        if order.first_action == OpKind::Stop && world.rscs[order.first].is_primitive() {
            let verb = ActionKind::from_kind(order.then_action).into_iter();
            let thens = verb.flat_map(|verb| acts.find_all(order.then, verb));
            found.extend(thens.map(|then| (order.first, then)));
        }
    }
    found.sort_unstable();
    found.dedup();
    found
}

/// Starts that wait for the probe of an anti-colocated resource, or of another replica of the same bundle.
fn anti_colocated_starts(world: &Assignment<'_>, acts: &Actions) -> Vec<(ResourceIdx, ActionIdx)> {
    let mut found = Vec::new();
    let mut pair = |probed: ResourceIdx, starting: ResourceIdx| {
        found.extend(
            acts.find_all(starting, ActionKind::Start).into_iter().map(|then| (probed, then)),
        );
    };
    for coloc in world.constraints.colocations.iter().filter(|c| c.score <= -crate::score::INF) {
        let plain = |role: Option<Role>| role.is_none_or(|r| r == Role::Started);
        if plain(coloc.dependent_role) && plain(coloc.primary_role) {
            pair(coloc.primary, coloc.dependent);
            pair(coloc.dependent, coloc.primary);
        }
    }
    for conf in world.rscs.iter().filter_map(|r| r.bundle_conf()) {
        for one in &conf.replicas {
            for other in conf.replicas.iter().filter(|r| r.container != one.container) {
                pair(one.container, other.container);
            }
        }
    }
    found
}
