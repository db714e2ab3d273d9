//! Live migration: replaces a stop and a start with `migrate_to`, `migrate_from` and a stop on the source.

use std::collections::{BTreeMap, BTreeSet};

use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};
use crate::options::LiveRule;
use crate::schedule::actions::{
    ActionDetails, ActionIdx, ActionKind, Actions, Edge, ParamChange, edge, new_action,
};
use crate::schedule::definition_changes::param_change_on;
use crate::schedule::probe::is_guest_in_transition;

/// Creates the live migration actions if the resource may migrate.
pub(crate) fn create_if_migratable(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    current: Option<NodeIdx>,
    assigned: Option<NodeIdx>,
    partial: bool,
) {
    let (Some(source), Some(target)) = (current, assigned) else { return };
    if !can_migrate(world, rid, (source, target), partial) {
        return;
    }
    // The admission check refuses `migrate_from` without a probe, and a starting guest is not probed.
    if world.options.applies(LiveRule::CompleteRecovery)
        && is_guest_in_transition(world, target)
        && !partial
    {
        return;
    }
    let is_compared = world.options.applies(LiveRule::CompleteRecovery) || world.can_run(source);
    match is_compared.then(|| param_change_on(world, rid, source)).flatten() {
        // Restart instead: a migrated resource keeps its old parameters. (Pacemaker migrates it anyway.)
        Some(ParamChange::Restart) if !partial => return,
        Some(reload @ ParamChange::Reload(_)) => {
            acts.drift.param_changes.entry(rid).or_insert(reload);
        }
        Some(ParamChange::Restart) | None => {}
    }
    let (Some(start), Some(stop)) = (
        acts.find(rid, ActionKind::Start, Some(target)),
        acts.find(rid, ActionKind::Stop, Some(source)),
    ) else {
        return;
    };
    if !acts.acts[start].runnable || !acts.acts[stop].runnable {
        return;
    }
    let make = |acts: &mut Actions, verb: ActionKind, node: NodeIdx| {
        let mut act = new_action(Some(rid), verb, Some(node));
        act.optional = false;
        act.priority = world.placement[rid].priority;
        act.details = Some(Box::new(ActionDetails {
            migration_source: Some(source),
            migration_target: Some(target),
            ..ActionDetails::default()
        }));
        let aid = acts.add(act);
        acts.by_node.entry(node).or_default().push(aid);
        aid
    };
    acts.acts[start].migratable = true;
    acts.acts[stop].migratable = true;
    let from = make(acts, ActionKind::MigrateFrom, target);
    if partial {
        // `migrate_to` is complete or pending, so only `migrate_from` is left.
        acts.order(from, stop, edge::BLOCKS_THEN | edge::NO_REASON);
    } else {
        let to = make(acts, ActionKind::MigrateTo, source);
        acts.order(to, from, edge::BLOCKS_THEN | edge::NO_REASON);
        acts.order(from, stop, edge::BLOCKS_THEN | edge::NO_REASON);
    }
    acts.order(stop, start, edge::ORDER);
    acts.order(from, start, edge::ORDER);
    if partial && let Some(extra_stop) = acts.find(rid, ActionKind::Stop, Some(target)) {
        acts.acts[extra_stop].optional = true;
    }
}

/// Whether a resource may live-migrate between two nodes. `partial` means that the migration has begun.
fn can_migrate(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    source_and_target: (NodeIdx, NodeIdx),
    partial: bool,
) -> bool {
    let (source, target) = source_and_target;
    let rsc = &world.rscs[rid];
    rsc.meta.allow_migrate
        && rsc.is_managed()
        && !rsc.has_failed()
        && !rsc.start_pending
        && !rsc.is_blocked()
        && rsc.dangling_migrations.is_empty()
        // After an abandoned partial migration, the state on the source is unknown.
        && (partial || (rsc.running_on.len() == 1 && rsc.migration_source.is_none()))
        && world.placement[rid].will_run()
        && world.presence[source].is_online_clean()
        && world.presence[target].is_online_clean()
}

/// Decides which candidate migrations take place, after the action flags have been propagated.
pub(crate) fn finalize_migrations(acts: &mut Actions) {
    let mut migrations: Vec<Migration> = Vec::new();
    let successors = build_successors(acts);
    let candidates: Vec<ActionIdx> =
        acts.acts.ids().filter(|&a| acts.acts[a].kind == ActionKind::MigrateFrom).collect();
    for from in candidates {
        let Some(rid) = acts.acts[from].rid else { continue };
        let Some(extra) = acts.acts[from].details.clone() else { continue };
        let (Some(source), Some(target)) = (extra.migration_source, extra.migration_target) else {
            continue;
        };
        let start = acts.find(rid, ActionKind::Start, Some(target));
        let stop = acts.find(rid, ActionKind::Stop, Some(source));
        let to = acts.find(rid, ActionKind::MigrateTo, Some(source));
        let (Some(start), Some(stop)) = (start, stop) else { continue };
        let ok = acts.acts[start].migratable
            && acts.acts[stop].migratable
            && acts.acts[start].runnable
            && acts.acts[stop].runnable
            && !acts.acts[start].optional
            && !acts.acts[stop].optional
            && !has_demotion_cycle(acts, &successors, start, stop);
        if ok {
            acts.acts[start].pseudo = true;
            migrations.push((to.unwrap_or(from), from, start, stop));
            continue;
        }
        for aid in [Some(from), to].into_iter().flatten() {
            acts.acts[aid].optional = true;
            acts.acts[aid].runnable = false;
        }
    }
    inherit_orderings(acts, &migrations);
    serialize_migrations(acts, &migrations);
    drop_optional_stop_orders(acts, &migrations);
    // A restart makes a reload unnecessary.
    for aid in acts.acts.ids() {
        if acts.acts[aid].kind == ActionKind::Reload
            && let Some(rid) = acts.acts[aid].rid
            && acts.find_all(rid, ActionKind::Start).iter().any(|&s| !acts.acts[s].optional)
        {
            acts.acts[aid].optional = true;
        }
    }
}

/// Orders a migration after all predecessors of its start and stop. If a predecessor also migrates, waits for its
/// `migrate_from`.
fn inherit_orderings(acts: &mut Actions, migrations: &[Migration]) {
    let arrivals: BTreeMap<ActionIdx, ActionIdx> =
        migrations.iter().map(|&(_, from, start, _)| (start, from)).collect();
    let ends: BTreeMap<ActionIdx, (ActionIdx, ActionIdx)> = migrations
        .iter()
        .flat_map(|&(migrate_to, from, start, stop)| {
            [start, stop].map(|end| (end, (migrate_to, from)))
        })
        .collect();
    let edges: Vec<Edge> =
        acts.edges.iter().filter(|e| ends.contains_key(&e.then)).copied().collect();
    for e in edges {
        let (migrate_to, from) = ends[&e.then];
        let (rid, waits) = (acts.acts[e.first].rid, acts.acts[migrate_to].rid);
        // Skip the resource's own actions and the collective stop of its parent.
        let whole = acts.acts[e.first].members.contains(&e.then);
        if rid == waits || (whole && acts.acts[e.first].kind == ActionKind::Stop) {
            continue;
        }
        let arrived = arrivals.get(&e.first).copied().unwrap_or(e.first);
        if arrived != from && !e.flags.has(edge::COLOCATION | edge::SERIALIZE) {
            acts.order(arrived, migrate_to, edge::ORDER);
        }
    }
}

/// The successors of each action.
type Successors = BTreeMap<ActionIdx, Vec<ActionIdx>>;

fn is_demotion(acts: &Actions, aid: ActionIdx) -> bool {
    acts.acts[aid].kind == ActionKind::Demote && acts.is_scheduled(aid)
}

/// Builds the successor map, which is needed only if the transition contains a demote.
fn build_successors(acts: &Actions) -> Successors {
    let mut successors = Successors::new();
    if acts.acts.ids().any(|aid| is_demotion(acts, aid)) {
        let counts = |kind: edge::OrderFlags| {
            !kind.has(edge::COLOCATION | edge::SERIALIZE | edge::NOT_IN_GRAPH)
        };
        for e in acts.edges.iter().filter(|e| counts(e.flags) && acts.is_scheduled(e.then)) {
            successors.entry(e.first).or_default().push(e.then);
        }
    }
    successors
}

/// Whether the start depends on the stop through a demotion, which rules out migration.
///
/// A dependent of a promoted instance cannot start until the new node is promoted, and the old node cannot be demoted
/// until the dependent has stopped. Migrating the dependent would break the order of demote and promote, and allow two
/// promoted instances. An indirect dependent migrates before the demote, as in Pacemaker.
fn has_demotion_cycle(
    acts: &Actions,
    successors: &Successors,
    start: ActionIdx,
    stop: ActionIdx,
) -> bool {
    let mut seen = BTreeSet::new();
    let mut todo = vec![(stop, false)];
    let is_promotion =
        |aid: ActionIdx| !matches!(acts.acts[aid].kind, ActionKind::Start | ActionKind::Running);
    while let Some((at, demoted)) = todo.pop() {
        if demoted
            && is_promotion(at)
            && successors.get(&at).is_some_and(|next| next.contains(&start))
        {
            return true;
        }
        if seen.insert((at, demoted)) {
            let next = successors.get(&at).into_iter().flatten();
            todo.extend(next.map(|then| (*then, demoted || is_demotion(acts, *then))));
        }
    }
    false
}

/// The `migrate_to`, `migrate_from`, start and stop of a migration.
type Migration = (ActionIdx, ActionIdx, ActionIdx, ActionIdx);

/// Applies serialization to migrations: `migrate_to` waits for the other resource's start or `migrate_from`.
fn serialize_migrations(acts: &mut Actions, migrations: &[Migration]) {
    let starts: BTreeMap<ActionIdx, &Migration> = migrations.iter().map(|m| (m.2, m)).collect();
    let of_start = |aid: ActionIdx| starts.get(&aid);
    let mut pairs = Vec::new();
    for e in acts.edges.iter().filter(|e| e.flags.has(edge::SERIALIZE)) {
        let Some(then) = of_start(e.then) else { continue };
        pairs.push(match of_start(e.first) {
            Some(first) => (first.1, then.0, edge::ORDER),
            None => (e.first, then.0, edge::SERIALIZE),
        });
    }
    for (first, migrate_to, kind) in pairs {
        acts.order(first, migrate_to, kind);
    }
}

/// Drops optional orders between a migration's stop and the actions of its dependency. The resource stays active, so
/// this is not the stop that the constraint refers to.
fn drop_optional_stop_orders(acts: &mut Actions, migrations: &[Migration]) {
    let stops: BTreeMap<ActionIdx, ActionIdx> =
        migrations.iter().map(|&(_, _, start, stop)| (start, stop)).collect();
    let Actions { acts: all, edges, .. } = acts;
    let users = edges.iter().filter(|e| e.flags.has(edge::CONSTRAINT));
    let dependencies: BTreeSet<(ActionIdx, Option<ResourceIdx>)> =
        users.filter_map(|e| Some((*stops.get(&e.then)?, all[e.first].rid))).collect();
    for e in edges.iter_mut().filter(|e| e.flags == edge::ORDER | edge::CONSTRAINT) {
        if dependencies.contains(&(e.first, all[e.then].rid)) {
            e.flags |= edge::NOT_IN_GRAPH;
        }
    }
}
