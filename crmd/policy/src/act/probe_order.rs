//! Orders probes before the actions that depend on their results.

use rota_cib::constraint::Role;
use rota_ids::OpKind;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::act::actions::{Actions, Aid, Collect, Verb, edge};
use crate::act::probe::may_be_active;
use crate::assign::Assignment;
use crate::model::{Kind, Rid};

/// Adds the orderings of probes. Must run after all other orderings exist.
///
/// The rules match Pacemaker's recorded graphs: a resource is probed everywhere before it starts, migrates or reloads,
/// but not before it stops. For a clone instance, the whole clone waits.
pub(crate) fn order(world: &Assignment<'_>, acts: &mut Actions) {
    let mut probes: FxHashMap<Rid, Vec<Aid>> = FxHashMap::default();
    for (aid, act) in acts.acts.each() {
        if let Some(rid) = act.rid
            && act.extra.as_ref().is_some_and(|e| e.probe)
        {
            probes.entry(rid).or_default().push(aid);
        }
    }
    let followers = followers(acts);
    let mut before: Vec<(Aid, Aid, edge::Effects)> = Vec::new();
    let mut rids: Vec<Rid> = probes.keys().copied().collect();
    rids.sort_unstable();
    for rid in rids {
        let mut thens = own(world, acts, rid);
        let stops = restarted(world, acts, &followers, rid);
        thens.extend(stops.into_iter().map(|then| (then, edge::ORDER)));
        for &probe in &probes[&rid] {
            // A probe on a node that is being fenced blocks nothing. A joining node can be probed soon, so starts wait
            // for it.
            let joins = acts.acts[probe].node.is_some_and(|nid| world.nodes[nid].pending);
            // Do not stop an active resource because of a probe over a connection that may never start.
            let is_far = acts.acts[probe].node.is_some_and(|nid| world.coming.contains(&nid));
            let is_at_work = !world.rscs[rid].running_on.is_empty();
            let looks = (acts.acts[probe].runnable || joins) && !(is_far && is_at_work);
            let kind = |kind: edge::Effects| if looks { kind } else { edge::ORDER };
            before.extend(thens.iter().map(|&(then, k)| (probe, then, kind(k))));
            before
                .extend(promotions(world, acts, rid, probe).map(|then| (probe, then, edge::ORDER)));
        }
    }
    for (rid, then) in after_stops(world, acts) {
        let probes = probes.get(&rid).into_iter().flatten();
        before.extend(probes.map(|&probe| (probe, then, edge::ORDER)));
    }
    for (rid, then) in apart(world, acts) {
        let there = acts.acts[then].node;
        let here = |&&probe: &&Aid| there.is_none() || acts.acts[probe].node == there;
        let probes = probes.get(&rid).into_iter().flatten().filter(here);
        before.extend(probes.map(|&probe| (probe, then, edge::ORDER)));
    }
    for (probe, then, kind) in before {
        acts.order(probe, then, kind);
    }
}

/// An instance that may be active may also be promoted. The promotion of another one waits for its
/// probe, even if no instance starts.
fn promotions(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: Rid,
    probe: Aid,
) -> impl Iterator<Item = Aid> {
    let is_doubted = acts.acts[probe].node.is_some_and(|nid| may_be_active(world, rid, nid));
    let clone = world.instance_owner(rid).filter(|_| is_doubted);
    clone.into_iter().flat_map(|clone| acts.all(clone, Verb::Promote))
}

/// The actions of a resource and its ancestors that wait for its probes.
fn own(world: &Assignment<'_>, acts: &Actions, rid: Rid) -> Vec<(Aid, edge::Effects)> {
    let mut thens = Vec::new();
    let mut add = |rid: Rid, verb: Verb, kind: edge::Effects| {
        thens.extend(acts.all(rid, verb).into_iter().map(|then| (then, kind)));
    };
    let parent = world.rscs[rid].parent;
    match world.instance_owner(rid).filter(|&owner| world.rscs[owner].is_clone()) {
        // An instance may be found anywhere: all instances wait.
        Some(clone) => {
            add(clone, Verb::Start, edge::ORDER);
            if parent == Some(clone) {
                add(clone, Verb::Stopped, edge::ORDER);
            }
        }
        None => add(rid, Verb::Start, edge::NEEDS | edge::QUIET),
    }
    add(rid, Verb::MigrateTo, edge::ORDER);
    add(rid, Verb::Reload, edge::ORDER);
    match parent.map(|p| (p, &world.rscs[p].kind)) {
        Some((group, Kind::Group { .. })) => add(group, Verb::Stopped, edge::ORDER),
        Some((_, Kind::Bundle(conf))) if conf.replicas.iter().any(|r| r.container == rid) => {
            conf.clone.into_iter().for_each(|clone| add(clone, Verb::Start, edge::ORDER));
        }
        _ => {}
    }
    thens
}

/// The stops of dependents that restart if this resource starts. Only the probes show whether it has to start.
fn restarted(
    world: &Assignment<'_>,
    acts: &Actions,
    followers: &FxHashMap<Aid, Vec<Aid>>,
    rid: Rid,
) -> Vec<Aid> {
    let mut starts = acts.all(rid, Verb::Start);
    let owner = world.instance_owner(rid).filter(|&owner| world.rscs[owner].is_clone());
    // Dependents of a clone follow its completion or notification pseudo-actions.
    let ups = [Verb::Running, Verb::Promoted, Verb::Notice];
    let ups = ups.into_iter().flat_map(|up| owner.map(|clone| acts.all(clone, up)));
    starts.extend(ups.flatten());
    let mut seen: FxHashSet<Aid> = starts.iter().copied().collect();
    let mut stops = Vec::new();
    while let Some(start) = starts.pop() {
        for &then in followers.get(&start).into_iter().flatten() {
            if seen.insert(then) {
                starts.push(then);
                let Some(rid) = acts.acts[then].rid else { continue };
                starts.extend(acts.all(rid, Verb::Running));
                stops.extend(acts.all(rid, Verb::Stop));
            }
        }
    }
    // Ignore stops that fencing implies.
    stops.retain(|&stop| !acts.acts[stop].pseudo || acts.acts[stop].collect != Collect::No);
    stops
}

/// Maps each start, promote and completion pseudo-action to the starts that it makes required.
fn followers(acts: &Actions) -> FxHashMap<Aid, Vec<Aid>> {
    let mut found: FxHashMap<Aid, Vec<Aid>> = FxHashMap::default();
    for e in acts.edges.iter().filter(|e| e.kind.has(edge::FORCES)) {
        let (first, then) = (acts.acts[e.first].verb, acts.acts[e.then].verb);
        let brings_up = matches!(
            first,
            Verb::Start | Verb::Running | Verb::Promote | Verb::Promoted | Verb::Notice
        );
        if brings_up && then == Verb::Start {
            found.entry(e.first).or_default().push(e.then);
        }
    }
    found
}

/// Actions ordered after a resource's stop, even if none is scheduled. They also wait for its probes, which may find it
/// running.
fn after_stops(world: &Assignment<'_>, acts: &Actions) -> Vec<(Rid, Aid)> {
    let mut found = Vec::new();
    for e in &acts.edges {
        let (first, then) = (&acts.acts[e.first], &acts.acts[e.then]);
        let (Some(rid), Some(other)) = (first.rid, then.rid) else { continue };
        let role = matches!(
            then.verb,
            Verb::Start | Verb::Stop | Verb::Stopped | Verb::Demote | Verb::MigrateTo
        );
        if first.verb == Verb::Stop && role && rid != other && world.rscs[rid].is_primitive() {
            // If the other resource restarts, its stop waits rather than its start.
            let down = then.verb == Verb::Start && !acts.all(other, Verb::Stop).is_empty();
            if world.rscs[rid].container != Some(other) && !down {
                found.push((rid, e.then));
            }
            if then.verb == Verb::Stop {
                // A migrating resource leaves its node with `migrate_to`.
                found.extend(acts.all(other, Verb::MigrateTo).into_iter().map(|to| (rid, to)));
            }
        }
    }
    for group in world.rscs.iter() {
        if !matches!(group.kind, Kind::Group { ordered: true, .. }) {
            continue;
        }
        for two in group.children.windows(2) {
            found.extend(acts.all(two[0], Verb::Stop).into_iter().map(|then| (two[1], then)));
        }
    }
    for clone in world.rscs.iter().filter(|r| r.clone_conf().is_some_and(|c| c.ordered)) {
        let mut stops: Vec<Aid> = Vec::new();
        for &instance in clone.children.iter().filter(|&&c| world.rscs[c].is_primitive()) {
            found.extend(stops.iter().map(|&stop| (instance, stop)));
            stops.extend(acts.all(instance, Verb::Stop));
        }
    }
    for order in &world.constraints.orders {
        if order.first_action == OpKind::Stop && world.rscs[order.first].is_primitive() {
            let verb = Verb::from_kind(order.then_action).into_iter();
            let thens = verb.flat_map(|verb| acts.all(order.then, verb));
            found.extend(thens.map(|then| (order.first, then)));
        }
    }
    found.sort_unstable();
    found.dedup();
    found
}

/// Starts that wait for the probe of an anti-colocated resource, or of another replica of the same bundle.
fn apart(world: &Assignment<'_>, acts: &Actions) -> Vec<(Rid, Aid)> {
    let mut found = Vec::new();
    let mut pair = |goes: Rid, comes: Rid| {
        found.extend(acts.all(comes, Verb::Start).into_iter().map(|then| (goes, then)));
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
