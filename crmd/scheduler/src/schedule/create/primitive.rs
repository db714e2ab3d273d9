//! Creates and orders the actions of one primitive.

use rota_cib::constraint::Role;

use super::action::ensure_action;
use crate::assign::Assignment;
use crate::model::{MultipleActive, NodeIdx, Requires, ResourceIdx};
use crate::options::LiveRule;
use crate::schedule::actions::{ActionKind, ActionReason, Actions, ParamChange, edge};
use crate::schedule::definition_changes::changed_since_migrate_to;
use crate::schedule::{migrate, recurring};

pub(super) fn create_actions(world: &Assignment<'_>, acts: &mut Actions, rid: ResourceIdx) {
    world.options.cancellation.unwind_if_cancelled();
    let assigned = world.placement[rid].assigned;
    let next = world.placement[rid].next_role.unwrap_or(Role::Stopped);
    stop_dangling_migrations(world, acts, rid);
    let nodes = world.rscs[rid].running_on.clone();
    let partial = resumable_migration(world, rid, assigned, &nodes);
    // If the resource is active on several nodes, prefer the assigned one as its current node.
    let current = match partial {
        Some((source, _)) => Some(source),
        None => assigned.filter(|c| nodes.contains(c)).or_else(|| nodes.first().copied()),
    };
    let recovery = if partial.is_none() {
        multi_active_recovery(world, rid, assigned, &nodes)
    } else {
        MultiActiveRecovery::NotNeeded
    };
    let stays_up = next > Role::Stopped;
    let moving = stays_up && current.is_some() && assigned.is_some() && current != assigned;
    let restarts = match assigned {
        Some(there) if stays_up => create_optional_start(world, acts, rid, there, current),
        Some(_) | None => false,
    };
    let rsc = &world.rscs[rid];
    // A failed unmanaged resource is not restarted.
    let need_stop = (acts.must_stop(world, rid) && current.is_some() && rsc.is_managed())
        || recovery == MultiActiveRecovery::StopAll
        || moving
        || rsc.is_blocked()
        || restarts
        // A resource that is no longer promotable can leave the promoted role only by restarting.
        || (rsc.role == Role::Promoted && !rsc.promotable && rsc.is_managed() && stays_up);
    let role = world.rscs[rid].role;
    // A pending start alone is no reason to stop.
    let start_pending = world.rscs[rid].start_pending
        && nodes.len() == 1
        && !moving
        && !restarts
        && !acts.must_stop(world, rid);
    if role > Role::Stopped && !nodes.is_empty() {
        if recovery == MultiActiveRecovery::StopUnexpected && stays_up {
            stop_unexpected(world, acts, rid, &nodes, assigned);
        } else if need_stop && !start_pending {
            // Do not stop the resource on the target of a continuing migration.
            let leaving: Vec<NodeIdx> = match partial {
                Some((_, target)) => nodes.iter().copied().filter(|&n| n != target).collect(),
                None => nodes.clone(),
            };
            schedule_stops(world, acts, rid, &leaving);
            if recovery == MultiActiveRecovery::StopAll && assigned.is_some() {
                set_multi_active_reason(world, acts, rid);
            }
            // A resource that cannot be stopped is not started again.
            if next > Role::Stopped && !world.rscs[rid].is_blocked() {
                schedule_start(world, acts, rid, assigned, next);
            }
        } else {
            schedule_in_place(world, acts, rid, &nodes, next, assigned);
        }
    } else if next > Role::Stopped {
        schedule_start(world, acts, rid, assigned, next);
    }
    if moving || partial.is_some() {
        migrate::create_if_migratable(world, acts, rid, current, assigned, partial.is_some());
    }
    order_own_actions(world, acts, rid);
    recurring::create(world, acts, rid);
}

/// Stops the resource on the sources of dangling migrations.
fn stop_dangling_migrations(world: &Assignment<'_>, acts: &mut Actions, rid: ResourceIdx) {
    for nid in world.rscs[rid].dangling_migrations.clone() {
        let stop = ensure_action(world, acts, rid, ActionKind::Stop, Some(nid), false);
        acts.acts[stop].reason.get_or_insert(ActionReason::DanglingMigration);
    }
}

/// The recovery of a resource that is active on several nodes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum MultiActiveRecovery {
    /// The resource is active at most once, or is unmanaged.
    NotNeeded,
    /// Stop the resource on all nodes.
    StopAll,
    /// Stop the resource on all nodes except its assigned node.
    StopUnexpected,
}

fn multi_active_recovery(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    assigned: Option<NodeIdx>,
    nodes: &[NodeIdx],
) -> MultiActiveRecovery {
    let meta = &world.rscs[rid].meta;
    // A resource that does not require fencing may run elsewhere before an unclean node is fenced.
    let needs_fencing = matches!(meta.requires, Requires::Fencing | Requires::Unfencing);
    let counts = |n: &&NodeIdx| {
        needs_fencing || (world.presence[**n].online && !world.presence[**n].unclean)
    };
    // An unmanaged resource is not stopped, even if it is active twice.
    if !world.rscs[rid].is_managed() || nodes.iter().filter(counts).count() <= 1 {
        return MultiActiveRecovery::NotNeeded;
    }
    let has_valid_role = world.rscs[rid].role != Role::Promoted || world.rscs[rid].promotable;
    match meta.multiple_active {
        MultipleActive::StopUnexpected
            if has_valid_role && assigned.is_some_and(|c| nodes.contains(&c)) =>
        {
            MultiActiveRecovery::StopUnexpected
        }
        MultipleActive::StopUnexpected
        | MultipleActive::StopStart
        | MultipleActive::StopOnly
        | MultipleActive::Block => MultiActiveRecovery::StopAll,
    }
}

/// Creates an optional start on the assigned node. Returns whether a definition change has already made it required.
fn create_optional_start(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    assigned: NodeIdx,
    current: Option<NodeIdx>,
) -> bool {
    let start = ensure_action(world, acts, rid, ActionKind::Start, Some(assigned), true);
    if world.rscs[rid].start_pending && Some(assigned) == current && world.rscs[rid].is_managed() {
        // Keep the pending start in the graph without causing a restart.
        acts.acts[start].always_in_graph = true;
    }
    !acts.acts[start].optional
}

/// Returns the source and target of a partial migration that can continue because the target is still the assigned
/// node.
fn resumable_migration(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    assigned: Option<NodeIdx>,
    nodes: &[NodeIdx],
) -> Option<(NodeIdx, NodeIdx)> {
    let rsc = &world.rscs[rid];
    let (source, target) = (rsc.migration_source?, rsc.migration_target?);
    (assigned == Some(target)
        && nodes.len() == 2
        && nodes.contains(&source)
        && nodes.contains(&target)
        && rsc.meta.allow_migrate
        // After a parameter change, `migrate_from` would wrongly record the new parameters.
        && !(world.options.applies(LiveRule::CompleteRecovery) && changed_since_migrate_to(world, rid, source))
        && world.placement[rid].will_run())
    .then_some((source, target))
}

/// Stops the resource on all nodes but the assigned one (`multiple-active=stop_unexpected`). Dependents restart,
/// although the remaining instance does not.
fn stop_unexpected(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nodes: &[NodeIdx],
    assigned: Option<NodeIdx>,
) {
    for &nid in nodes.iter().filter(|&&n| Some(n) != assigned) {
        let stop = ensure_action(world, acts, rid, ActionKind::Stop, Some(nid), false);
        acts.acts[stop].reason = Some(ActionReason::MultiplyActive);
    }
    let start = ensure_action(world, acts, rid, ActionKind::Start, assigned, false);
    acts.acts[start].pseudo = true;
}

/// Sets the reason for all stops under `multiple-active=stop_unexpected` when the resource is assigned to a new node.
fn set_multi_active_reason(world: &Assignment<'_>, acts: &mut Actions, rid: ResourceIdx) {
    if world.rscs[rid].meta.multiple_active == MultipleActive::StopUnexpected {
        for stop in acts.find_all(rid, ActionKind::Stop) {
            acts.acts[stop].reason = Some(ActionReason::MultiplyActive);
        }
    }
}

/// Creates the role changes and an optional restart for a resource that does not move.
fn schedule_in_place(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nodes: &[NodeIdx],
    next_role: Role,
    assigned: Option<NodeIdx>,
) {
    if next_role <= Role::Stopped || assigned.is_none() {
        schedule_stops(world, acts, rid, nodes);
        return;
    }
    let here = assigned;
    let promoted = world.rscs[rid].role == Role::Promoted;
    if promoted {
        // A failed managed resource is demoted and promoted again (`on-fail=demote`).
        let again = world.rscs[rid].has_failed() && world.rscs[rid].is_managed();
        ensure_action(
            world,
            acts,
            rid,
            ActionKind::Demote,
            here,
            next_role == Role::Promoted && !again,
        );
    }
    let needs_fencing =
        matches!(world.rscs[rid].meta.requires, Requires::Fencing | Requires::Unfencing);
    for &nid in nodes {
        // A resource that does not require fencing needs no stop on another node that is to be fenced.
        let stray = world.rscs[rid].is_managed()
            && (needs_fencing || (world.presence[nid].is_online_clean()));
        if stray || Some(nid) == here {
            ensure_action(world, acts, rid, ActionKind::Stop, Some(nid), Some(nid) == here);
        }
    }
    ensure_action(world, acts, rid, ActionKind::Start, here, true);
    if matches!(acts.drift.param_changes.get(&rid), Some(ParamChange::Reload(_)))
        && world.rscs[rid].is_managed()
    {
        ensure_action(world, acts, rid, ActionKind::Reload, here, false);
    }
    if next_role == Role::Promoted {
        let demoting = world.rscs[rid].has_failed() && world.rscs[rid].is_managed() && promoted;
        ensure_action(world, acts, rid, ActionKind::Promote, here, promoted && !demoting);
    }
}

/// Stops the resource on all given nodes, demoting it first if it is promoted.
fn schedule_stops(world: &Assignment<'_>, acts: &mut Actions, rid: ResourceIdx, nodes: &[NodeIdx]) {
    let promoted = world.rscs[rid].role == Role::Promoted;
    for &nid in nodes {
        if promoted {
            let demote = ensure_action(world, acts, rid, ActionKind::Demote, Some(nid), false);
            if !world.rscs[rid].is_managed() || world.rscs[rid].is_blocked() {
                acts.acts[demote].runnable = false;
            }
        }
        // Stop the resource on each node, including the target of an abandoned migration.
        let stop = ensure_action(world, acts, rid, ActionKind::Stop, Some(nid), false);
        if !world.rscs[rid].is_managed() || world.rscs[rid].is_blocked() {
            acts.acts[stop].runnable = false;
        }
    }
}

fn schedule_start(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    assigned: Option<NodeIdx>,
    next_role: Role,
) {
    let start = ensure_action(world, acts, rid, ActionKind::Start, assigned, false);
    if world.rscs[rid].is_blocked() || !world.rscs[rid].is_managed() {
        acts.acts[start].runnable = false;
    }
    if next_role == Role::Promoted {
        let promote = ensure_action(world, acts, rid, ActionKind::Promote, assigned, false);
        if world.rscs[rid].is_blocked() {
            acts.acts[promote].runnable = false;
        }
    }
}

/// Orders the actions of one primitive relative to each other.
fn order_own_actions(world: &Assignment<'_>, acts: &mut Actions, rid: ResourceIdx) {
    let (starts, stops) =
        (acts.find_all(rid, ActionKind::Start), acts.find_all(rid, ActionKind::Stop));
    let (promotes, demotes) =
        (acts.find_all(rid, ActionKind::Promote), acts.find_all(rid, ActionKind::Demote));
    // A monitor that is no longer configured is cancelled after the stop.
    for cancel in acts.find_all(rid, ActionKind::Cancel) {
        for &stop in &stops {
            if acts.acts[stop].node == acts.acts[cancel].node {
                acts.order(stop, cancel, edge::ORDER);
            }
        }
    }
    for &stop in &stops {
        for &start in &starts {
            // Stopping a stray instance on another node must not restart the one that stays.
            let (stop_node, start_node) = (acts.acts[stop].node, acts.acts[start].node);
            let left_over = world.rscs[rid].meta.multiple_active == MultipleActive::StopUnexpected
                || stop_node.is_some_and(|n| world.rscs[rid].dangling_migrations.contains(&n));
            let stray = left_over
                && stop_node != start_node
                && start_node.is_some_and(|n| world.rscs[rid].running_on.contains(&n));
            acts.order(stop, start, if stray { edge::ORDER } else { edge::RESTART });
        }
        for &demote in &demotes {
            let same = acts.acts[demote].node == acts.acts[stop].node;
            acts.order(
                demote,
                stop,
                if same { edge::IMPLIES_FIRST | edge::NO_REASON } else { edge::ORDER },
            );
        }
    }
    for &start in &starts {
        for &promote in &promotes {
            acts.order(start, promote, edge::BLOCKS_THEN | edge::IMPLIES_THEN);
        }
        for &demote in &demotes {
            acts.order(demote, start, edge::ORDER);
        }
    }
    for &demote in &demotes {
        for &promote in &promotes {
            acts.order(demote, promote, edge::IMPLIES_THEN | edge::NO_REASON);
        }
    }
}
