//! Live migration: a stop here and a start there become a push, a pull and a clean-up.

use std::collections::{BTreeMap, BTreeSet};

use crate::act::actions::{Actions, Aid, Edge, Extra, Outdated, Verb, blank, edge};
use crate::act::changes::outdated_on;
use crate::assign::Assignment;
use crate::model::{Nid, Rid};

/// Makes the actions of a migration if the resource may migrate.
pub(crate) fn consider(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    current: Option<Nid>,
    chosen: Option<Nid>,
    partial: bool,
) {
    let (Some(source), Some(target)) = (current, chosen) else { return };
    if !may(world, rid, (source, target), partial) {
        return;
    }
    let is_compared = world.asked.awaits_recovery() || world.can_run(source);
    match is_compared.then(|| outdated_on(world, rid, source)).flatten() {
        // What is pushed runs on as it was begun, and the new parameters would never count. (Pacemaker pushes
        // it all the same.)
        Some(Outdated::Restart) if !partial => return,
        Some(reload @ Outdated::Reload(_)) => {
            acts.compared.outdated.entry(rid).or_insert(reload);
        }
        Some(Outdated::Restart) | None => {}
    }
    let (Some(start), Some(stop)) =
        (acts.find(rid, Verb::Start, Some(target)), acts.find(rid, Verb::Stop, Some(source)))
    else {
        return;
    };
    if !acts.acts[start].runnable || !acts.acts[stop].runnable {
        return;
    }
    let make = |acts: &mut Actions, verb: Verb, node: Nid| {
        let mut act = blank(Some(rid), verb, Some(node));
        act.optional = false;
        act.priority = world.choice[rid].priority;
        act.extra = Some(Box::new(Extra {
            source: Some(source),
            target: Some(target),
            ..Extra::default()
        }));
        let aid = acts.add(act);
        acts.of_node.entry(node).or_default().push(aid);
        aid
    };
    acts.acts[start].migratable = true;
    acts.acts[stop].migratable = true;
    let from = make(acts, Verb::MigrateFrom, target);
    if partial {
        // The push was done or is under way: only the pull is left.
        acts.order(from, stop, edge::NEEDS | edge::QUIET);
    } else {
        let to = make(acts, Verb::MigrateTo, source);
        acts.order(to, from, edge::NEEDS | edge::QUIET);
        acts.order(from, stop, edge::NEEDS | edge::QUIET);
    }
    acts.order(stop, start, edge::ORDER);
    acts.order(from, start, edge::ORDER);
    if partial && let Some(extra_stop) = acts.find(rid, Verb::Stop, Some(target)) {
        acts.acts[extra_stop].optional = true;
    }
}

/// Whether a resource may go from one node to another while it runs; `partial`: it is on its way.
fn may(world: &Assignment<'_>, rid: Rid, way: (Nid, Nid), partial: bool) -> bool {
    let (source, target) = way;
    let rsc = &world.rscs[rid];
    rsc.meta.allow_migrate
        && rsc.is_managed()
        && !rsc.has_failed()
        && !rsc.start_pending
        && !rsc.is_blocked()
        && rsc.dangling.is_empty()
        // Where one is half done it is not known whether there is anything to push.
        && (partial || (rsc.running_on.len() == 1 && rsc.migration_source.is_none()))
        && world.choice[rid].is_to_run()
        && world.presence[source].is_sound()
        && world.presence[target].is_sound()
}

/// After all consequences are known: which migrations really are ones.
pub(crate) fn decide(acts: &mut Actions) {
    let mut real: Vec<Migration> = Vec::new();
    let waiting = who_waits(acts);
    let candidates: Vec<Aid> =
        acts.acts.ids().filter(|&a| acts.acts[a].verb == Verb::MigrateFrom).collect();
    for from in candidates {
        let Some(rid) = acts.acts[from].rid else { continue };
        let Some(extra) = acts.acts[from].extra.clone() else { continue };
        let (Some(source), Some(target)) = (extra.source, extra.target) else { continue };
        let start = acts.find(rid, Verb::Start, Some(target));
        let stop = acts.find(rid, Verb::Stop, Some(source));
        let to = acts.find(rid, Verb::MigrateTo, Some(source));
        let (Some(start), Some(stop)) = (start, stop) else { continue };
        let ok = acts.acts[start].migratable
            && acts.acts[stop].migratable
            && acts.acts[start].runnable
            && acts.acts[stop].runnable
            && !acts.acts[start].optional
            && !acts.acts[stop].optional
            && !is_in_its_own_way(acts, &waiting, start, stop);
        if ok {
            acts.acts[start].pseudo = true;
            real.push((to.unwrap_or(from), from, start, stop));
            continue;
        }
        for aid in [Some(from), to].into_iter().flatten() {
            acts.acts[aid].optional = true;
            acts.acts[aid].runnable = false;
        }
    }
    waits_like_its_ends(acts, &real);
    serialized(acts, &real);
    stays_up(acts, &real);
    // What is restarted need not be reloaded.
    for aid in acts.acts.ids() {
        if acts.acts[aid].verb == Verb::Reload
            && let Some(rid) = acts.acts[aid].rid
            && acts.all(rid, Verb::Start).iter().any(|&s| !acts.acts[s].optional)
        {
            acts.acts[aid].optional = true;
        }
    }
}

/// A migration begins when everything is done that its start or its stop would wait for;
/// of another migration, when that has arrived.
fn waits_like_its_ends(acts: &mut Actions, real: &[Migration]) {
    let arrivals: BTreeMap<Aid, Aid> =
        real.iter().map(|&(_, from, start, _)| (start, from)).collect();
    let ends: BTreeMap<Aid, (Aid, Aid)> = real
        .iter()
        .flat_map(|&(push, from, start, stop)| [start, stop].map(|end| (end, (push, from))))
        .collect();
    let edges: Vec<Edge> =
        acts.edges.iter().filter(|e| ends.contains_key(&e.then)).copied().collect();
    for e in edges {
        let (push, from) = ends[&e.then];
        let (rid, waits) = (acts.acts[e.first].rid, acts.acts[push].rid);
        // What it is part of begins to stop and to start with it, not before it.
        let whole = acts.acts[e.first].members.contains(&e.then);
        if rid == waits || (whole && acts.acts[e.first].verb == Verb::Stop) {
            continue;
        }
        let arrived = arrivals.get(&e.first).copied().unwrap_or(e.first);
        if arrived != from && !e.kind.has(edge::TOGETHER | edge::SERIAL) {
            acts.order(arrived, push, edge::ORDER);
        }
    }
}

/// For each action what waits for it.
type Waiting = BTreeMap<Aid, Vec<Aid>>;

fn is_demotion(acts: &Actions, aid: Aid) -> bool {
    acts.acts[aid].verb == Verb::Demote && acts.happens(aid)
}

/// Who waits for whom, where anything is demoted; else nobody asks.
fn who_waits(acts: &Actions) -> Waiting {
    let mut waiting = Waiting::new();
    if acts.acts.ids().any(|aid| is_demotion(acts, aid)) {
        let counts = |kind: edge::Effects| !kind.has(edge::TOGETHER | edge::SERIAL | edge::VOID);
        for e in acts.edges.iter().filter(|e| counts(e.kind) && acts.happens(e.then)) {
            waiting.entry(e.first).or_default().push(e.then);
        }
    }
    waiting
}

/// Whether what must come before the start waits for the stop, by way of a demotion: what runs beside
/// the promoted instance cannot be there before the other node is promoted, and that cannot be before
/// it is gone from here. It is stopped and started then; to push it would cost the order of the two
/// roles, and with it the one master. (What builds on something that builds on the promoted instance is
/// pushed before all that, as Pacemaker does it.)
fn is_in_its_own_way(acts: &Actions, waiting: &Waiting, start: Aid, stop: Aid) -> bool {
    let mut seen = BTreeSet::new();
    let mut todo = vec![(stop, false)];
    let is_promotion = |aid: Aid| !matches!(acts.acts[aid].verb, Verb::Start | Verb::Running);
    while let Some((at, demoted)) = todo.pop() {
        if demoted && is_promotion(at) && waiting.get(&at).is_some_and(|next| next.contains(&start))
        {
            return true;
        }
        if seen.insert((at, demoted)) {
            let next = waiting.get(&at).into_iter().flatten();
            todo.extend(next.map(|then| (*then, demoted || is_demotion(acts, *then))));
        }
    }
    false
}

/// Push, pull, start and stop of a migration.
type Migration = (Aid, Aid, Aid, Aid);

/// What must not be under way at the same time as another start waits for that, or for its arrival
/// if it is a migration, too.
fn serialized(acts: &mut Actions, real: &[Migration]) {
    let starts: BTreeMap<Aid, &Migration> = real.iter().map(|m| (m.2, m)).collect();
    let of_start = |aid: Aid| starts.get(&aid);
    let mut pairs = Vec::new();
    for e in acts.edges.iter().filter(|e| e.kind.has(edge::SERIAL)) {
        let Some(then) = of_start(e.then) else { continue };
        pairs.push(match of_start(e.first) {
            Some(first) => (first.1, then.0, edge::ORDER),
            None => (e.first, then.0, edge::SERIAL),
        });
    }
    for (first, push, kind) in pairs {
        acts.order(first, push, kind);
    }
}

/// What is migrated runs on while that on which it builds is stopped and started, if the order
/// is not mandatory: the stop that ends the migration is not the one that was meant.
fn stays_up(acts: &mut Actions, real: &[Migration]) {
    let stops: BTreeMap<Aid, Aid> = real.iter().map(|&(_, _, start, stop)| (start, stop)).collect();
    let Actions { acts: all, edges, .. } = acts;
    let users = edges.iter().filter(|e| e.kind.has(edge::USER));
    let builds_on: BTreeSet<(Aid, Option<Rid>)> =
        users.filter_map(|e| Some((*stops.get(&e.then)?, all[e.first].rid))).collect();
    for e in edges.iter_mut().filter(|e| e.kind == edge::ORDER | edge::USER) {
        if builds_on.contains(&(e.first, all[e.then].rid)) {
            e.kind |= edge::VOID;
        }
    }
}
