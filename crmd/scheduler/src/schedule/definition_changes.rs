//! Compares recorded operations with the configuration to find changed and removed definitions.

use rota_cib::Text;
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_execution::transition::digest::parameters_digest;
use rota_types::OpKind;

use crate::assign::Assignment;
use crate::model::{HistoryCleanup, NoQuorumPolicy, NodeIdx, Requires, ResourceIdx};
use crate::options::LiveRule;
use crate::schedule::actions::{ActionKind, ActionReason, Actions, ParamChange};
use crate::schedule::history_records::{differs_only_by_redaction, is_last_failure};
use crate::schedule::{create, recurring};

/// Finds the active recurring operations, and the resource definitions that have changed.
pub(crate) fn detect_changes(world: &Assignment<'_>, acts: &mut Actions) {
    for &(rid, nid, history) in &world.histories {
        check_history(world, acts, rid, nid, history);
    }
    acts.first_after_drift_check = acts.acts.next_id();
}

fn check_history(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
    history: &ResourceHistory,
) {
    let rsc = &world.rscs[rid];
    // Definitions are not compared on a node that resources are leaving.
    let node = &world.nodes[nid];
    // A resource that is active on any node in maintenance is in maintenance everywhere.
    let maintained = rsc.maintenance
        || node.maintenance
        || rsc.running_on.iter().any(|&n| world.nodes[n].maintenance);
    let in_maintenance = node.maintenance && world.presence[nid].is_online_clean() && !node.pending;
    let in_use = world.can_run(nid) || in_maintenance;
    if !in_use {
        for op in records_since_start(world, history).iter().filter(|o| o.interval_ms > 0) {
            let key = (op.operation.clone(), op.interval_ms);
            acts.drift.active_ops.entry((rid, nid)).or_default().push(key);
        }
        return;
    }
    if rsc.orphan {
        let gone = !rsc.running_on.contains(&nid) && rsc.parent.is_none();
        if gone && rsc.is_managed() {
            acts.drift.cleanups.push(HistoryCleanup::DeleteHistory { rid, nid });
        }
        return;
    }
    if !maintained && rsc.is_managed() && agent_changed(world, rid, history) {
        acts.drift.cleanups.push(HistoryCleanup::DeleteHistory { rid, nid });
        request_unfencing(world, acts, rid, nid, "Device definition changed");
        let rsc = &world.rscs[rid];
        if rsc.running_on.contains(&nid) {
            create::ensure_action(world, acts, rid, ActionKind::Stop, Some(nid), false);
            acts.drift.agent_changed.insert(rid);
            if will_run(world, rid) {
                clear_stale_failures(world, acts, rid, nid);
            }
        }
        return;
    }
    // A reconnecting remote node will be probed again.
    if !rsc.running_on.contains(&nid) || world.connecting_nodes.contains(&nid) {
        return;
    }
    let ops = records_since_start(world, history);
    if maintained {
        // Cancel the recurring monitors, which must not interfere with maintenance.
        for op in ops.iter().filter(|o| o.interval_ms > 0 && !is_last_failure(o)) {
            let aid = recurring::cancel(world, acts, rid, nid, &op.operation, op.interval_ms);
            acts.acts[aid].reason = Some(ActionReason::MaintenanceMode);
        }
        return;
    }
    for op in ops {
        if op.interval_ms > 0 {
            check_recurring(world, acts, rid, nid, op);
        } else {
            check_definition(world, acts, rid, nid, op);
        }
    }
}

/// The reload or restart that a resource on a node needs to match its configuration. [`detect_changes`] skips nodes that
/// resources are leaving, because everything stops there, but a migrating resource does not stop.
pub(crate) fn param_change_on(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
) -> Option<ParamChange> {
    let mut change = None;
    for (.., history) in world.histories.iter().filter(|(of, on, _)| (*of, *on) == (rid, nid)) {
        if agent_changed(world, rid, history) {
            return Some(ParamChange::Restart);
        }
        for op in records_since_start(world, history).into_iter().filter(|op| op.interval_ms == 0) {
            match param_change(world, rid, nid, op) {
                Some(ParamChange::Restart) => return Some(ParamChange::Restart),
                reload => change = reload.or(change),
            }
        }
    }
    change
}

/// The reload or restart needed to replace this record's parameters with the current ones. `None` if they are equal, or
/// if the record does not show how the resource runs.
fn param_change(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
    op: &OperationRecord,
) -> Option<ParamChange> {
    let task = match op.kind() {
        // Migrations and promotions are compared as starts.
        OpKind::Start | OpKind::MigrateFrom | OpKind::Promote => OpKind::Start,
        OpKind::Demote => OpKind::Demote,
        OpKind::Monitor if op.rc != 7 => OpKind::Monitor,
        _ => return None,
    };
    let digest = world.digest(world.planned_call(rid, Some(nid), task.name(), op.interval_ms));
    if op.digest.as_ref() == Some(&digest) || differs_only_by_redaction(world, rid, nid, op) {
        return None;
    }
    // A pending start may have read the old parameters, so restart instead of reloading.
    if !world.rscs[rid].start_pending && is_reloadable(world, rid, nid, op) {
        return Some(ParamChange::Reload(op.digest.clone().unwrap_or_default()));
    }
    Some(ParamChange::Restart)
}

/// The records since the last start, oldest first. Earlier ones are obsolete.
fn records_since_start<'h>(
    world: &Assignment<'_>,
    history: &'h ResourceHistory,
) -> Vec<&'h OperationRecord> {
    let mut ops: Vec<&OperationRecord> = history.operations.iter().collect();
    ops.sort_by(|a, b| crate::history::compare_by_call_order(a, b));
    // A history from the instance table holds only the current definition and the running monitors.
    if world.options.observed.is_some() {
        ops.retain(|op| !is_last_failure(op));
        return ops;
    }
    let last =
        |kinds: &[OpKind]| ops.iter().rposition(|o| kinds.contains(&o.kind()) && o.op_status == 0);
    let stop = last(&[OpKind::Stop]);
    let mut start = last(&[OpKind::Start, OpKind::MigrateFrom]);
    if start.is_none() {
        // The start is implied by a role change, or by the probe that found the resource running.
        let role_change = last(&[OpKind::Promote, OpKind::Demote]);
        let after = stop.map_or(0, |s| s + 1);
        let found = ops[after..]
            .iter()
            .position(|o| o.kind() == OpKind::Monitor && matches!(o.rc, 0 | 8))
            .map(|i| i + after);
        start = role_change.or(found);
    }
    if stop > start {
        return Vec::new();
    }
    let from = start.unwrap_or(0);
    ops.split_off(from.min(ops.len()))
}

fn agent_changed(world: &Assignment<'_>, rid: ResourceIdx, history: &ResourceHistory) -> bool {
    let Some(conf) = world.conf(rid) else { return false };
    let differs = |recorded: &Option<Text>, now: &str| recorded.as_ref().is_some_and(|r| r != now);
    differs(&history.class, &conf.class)
        || differs(&history.agent, &conf.agent)
        || (history.provider.is_some() && history.provider != conf.provider)
}

fn check_recurring(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
    op: &OperationRecord,
) {
    let configured = world.op_conf(rid, &op.operation, op.interval_ms).map(|o| o.enabled);
    if configured != Some(true) {
        if is_last_failure(op) {
            return;
        }
        if world.placement[rid].assigned.is_none() || !world.placement[rid].will_run() {
            // Stopping the resource cancels the operation.
            return;
        }
        if world.props.stop_orphan_actions {
            let reason = if configured.is_none() {
                ActionReason::OperationRemoved
            } else {
                ActionReason::OperationDisabled
            };
            let aid = recurring::cancel(world, acts, rid, nid, &op.operation, op.interval_ms);
            acts.acts[aid].reason = Some(reason);
        }
        return;
    }
    let digest = world.digest(world.planned_call(rid, Some(nid), &op.operation, op.interval_ms));
    let key = (op.operation.clone(), op.interval_ms);
    acts.drift.recorded_ops.entry((rid, nid)).or_default().push(key.clone());
    if op.digest.as_ref() != Some(&digest) && !differs_only_by_redaction(world, rid, nid, op) {
        clear_stale_failures(world, acts, rid, nid);
        return;
    }

    // Reschedule an operation whose result has expired or is still pending.
    let expired = op.op_status == -1 || world.expired_monitors.contains(&(rid, nid, op.id.clone()));
    let active = acts.drift.active_ops.entry((rid, nid)).or_default();
    if expired {
        active.retain(|k| *k != key);
        acts.drift.expired_ops.entry((rid, nid)).or_default().push(key);
    } else {
        active.push(key);
    }
}

fn check_definition(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
    op: &OperationRecord,
) {
    if !world.rscs[rid].is_managed() {
        return;
    }
    let Some(change) = param_change(world, rid, nid, op) else { return };

    // Without a digest, the parameters of a failed attempt are unknown.
    let (has_digest, succeeded) = (op.digest.is_some(), op.op_status == 0);
    if (has_digest && succeeded) || ((has_digest || succeeded) && will_run(world, rid)) {
        clear_stale_failures(world, acts, rid, nid);
    }
    request_unfencing(world, acts, rid, nid, "Device parameters changed");
    let is_reloaded = matches!(change, ParamChange::Reload(_));
    acts.drift.param_changes.insert(rid, change);
    if is_reloaded {
        return;
    }
    let Some(target) = world.placement[rid].assigned else { return };
    let aid = create::ensure_action(world, acts, rid, ActionKind::Start, Some(target), false);
    acts.acts[aid].optional = false;
    // Under `no-quorum-policy=freeze` the resource stays stopped, because a node without quorum executes no start.
    let is_frozen = !world.quorum && world.props.no_quorum == NoQuorumPolicy::Freeze;
    if is_frozen && world.rscs[rid].meta.requires != Requires::Nothing {
        acts.acts[aid].runnable = false;
    }
    if !acts.acts[aid].has_blocking_reason {
        acts.acts[aid].reason = Some(ActionReason::DefinitionChanged);
    }
}

/// Requests unfencing of the node again if the changed resource is an unfencing device.
fn request_unfencing(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
    reason: &'static str,
) {
    if crate::schedule::fence::provides_unfencing(world, rid)
        && !acts.drift.nodes_to_unfence.iter().any(|(n, _)| *n == nid)
    {
        acts.drift.nodes_to_unfence.push((nid, reason));
    }
}

/// Whether a resource will run on some node after the transition.
fn will_run(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    world.placement[rid].assigned.is_some() && world.placement[rid].will_run()
}

/// Clears failures that occurred with old parameters, since they say nothing about the current ones.
fn clear_stale_failures(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
) {
    let counted = world.rscs[rid].fail_counts.iter().any(|(n, c)| *n == nid && c.count > 0);
    let known = world
        .cleanups
        .iter()
        .chain(&acts.drift.cleanups)
        .any(|chore| chore.clears_failures_of(rid, nid));
    if counted && !known && !reload_has_failed(world, rid, nid) {
        let reason = "resource parameters have changed";
        acts.drift.cleanups.push(HistoryCleanup::ClearFailures { rid, nid, reason });
    }
}

/// Whether the last failure is a reload with the present parameters.
fn reload_has_failed(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let own = world.rscs[rid].history_indices.iter().map(|&at| &world.histories[at]);
    let mut ops = own.filter(|(_, on, _)| *on == nid).flat_map(|(.., history)| &history.operations);
    let current_digest =
        || world.digest(world.planned_call(rid, Some(nid), ActionKind::Reload.name(), 0));
    world.options.applies(LiveRule::CompleteRecovery)
        && ops.any(|op| {
            is_last_failure(op)
                && op.kind() == OpKind::ReloadAgent
                && op.digest == Some(current_digest())
        })
}

/// Whether the parameters have changed since the last `migrate_to` on `source` in a way that needs a restart.
pub(crate) fn changed_since_migrate_to(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    source: NodeIdx,
) -> bool {
    let here = world.histories.iter().filter(|(of, on, _)| (*of, *on) == (rid, source));
    let ops = here.flat_map(|(.., history)| &history.operations);
    let migrate_to = ops.filter(|op| op.kind() == OpKind::MigrateTo).max_by_key(|op| op.call_id);
    migrate_to.is_some_and(|op| {
        let now = world.digest(world.planned_call(rid, Some(source), OpKind::MigrateTo.name(), 0));
        op.digest.as_ref().is_some_and(|then| *then != now)
            && !is_reloadable(world, rid, source, op)
    })
}

/// Whether only reloadable parameters have changed.
fn is_reloadable(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
    op: &OperationRecord,
) -> bool {
    let (Some(recorded), Some(names)) = (&op.restart_digest, &op.force_restart) else {
        return false;
    };
    if op.kind() == OpKind::Monitor && op.interval_ms == 0 && op.digest.is_none() {
        return false;
    }
    // Operation-specific parameters reach the agent only through that operation.
    let own = world.op_conf(rid, &op.operation, op.interval_ms).and_then(|o| o.source);
    if own.is_some_and(|source| !source.parameters.is_empty()) {
        return false;
    }
    let params = world.op_params(world.planned_call(rid, Some(nid), &op.operation, op.interval_ms));
    let listed: Vec<&str> = names.split_whitespace().collect();
    let restart_params: Vec<(Text, Text)> = params
        .iter()
        .filter(|(n, _)| listed.contains(&n.as_str()) && !n.starts_with("CRM_meta_"))
        .cloned()
        .collect();
    parameters_digest(&restart_params) == *recorded
}
