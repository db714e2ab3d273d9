//! Live migration: replaces a stop and a start with `migrate_to`, `migrate_from` and a stop on the source.

use std::collections::{BTreeMap, BTreeSet};

use crate::act::actions::{Actions, Aid, Edge, Extra, Outdated, Verb, blank, edge};
use crate::act::changes::outdated_on;
use crate::asked::LiveRule;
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
    let is_compared = world.asked.applies(LiveRule::CompleteRecovery) || world.can_run(source);
    match is_compared.then(|| outdated_on(world, rid, source)).flatten() {
        // A migrated resource keeps its old parameters, so the change would never apply. (Pacemaker migrates it
        // anyway.)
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
        // `migrate_to` is complete or pending, so only `migrate_from` is left.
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

/// Whether a resource may live-migrate between two nodes. `partial` means that the migration has begun.
fn may(world: &Assignment<'_>, rid: Rid, way: (Nid, Nid), partial: bool) -> bool {
    let (source, target) = way;
    let rsc = &world.rscs[rid];
    rsc.meta.allow_migrate
        && rsc.is_managed()
        && !rsc.has_failed()
        && !rsc.start_pending
        && !rsc.is_blocked()
        && rsc.dangling.is_empty()
        // After an abandoned partial migration, the state on the source is unknown.
        && (partial || (rsc.running_on.len() == 1 && rsc.migration_source.is_none()))
        && world.choice[rid].is_to_run()
        && world.presence[source].is_sound()
        && world.presence[target].is_sound()
}

/// Decides which candidate migrations take place, after the flags are settled.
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
    // A restart makes a reload unnecessary.
    for aid in acts.acts.ids() {
        if acts.acts[aid].verb == Verb::Reload
            && let Some(rid) = acts.acts[aid].rid
            && acts.all(rid, Verb::Start).iter().any(|&s| !acts.acts[s].optional)
        {
            acts.acts[aid].optional = true;
        }
    }
}

/// Orders a migration after all predecessors of its start and stop. If a predecessor also migrates, waits for its
/// `migrate_from`.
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
        // Skip the resource's own actions and the collective stop of its parent.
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

/// The successors of each action.
type Waiting = BTreeMap<Aid, Vec<Aid>>;

fn is_demotion(acts: &Actions, aid: Aid) -> bool {
    acts.acts[aid].verb == Verb::Demote && acts.happens(aid)
}

/// Builds the successor map, which is needed only if the transition contains a demote.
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

/// Whether the start depends on the stop through a demotion, which rules out migration.
///
/// A dependent of a promoted instance cannot start until the new node is promoted, and the old node cannot be demoted
/// until the dependent has stopped. Migrating it would break the order of demote and promote, and allow two promoted
/// instances. An indirect dependent migrates before all of this, as in Pacemaker.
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

/// The `migrate_to`, `migrate_from`, start and stop of a migration.
type Migration = (Aid, Aid, Aid, Aid);

/// Applies serialization to migrations: `migrate_to` waits for the other resource's start or `migrate_from`.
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

/// Drops optional orders between a migration's stop and the actions of its dependency. The resource stays active, so
/// this is not the stop that the constraint refers to.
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
