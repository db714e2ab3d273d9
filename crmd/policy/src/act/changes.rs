//! Compares recorded operations with the configuration to find changed and removed definitions.

use rota_cib::Text;
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_ids::OpKind;
use rota_transition::digest::parameters_digest;

use crate::act::actions::{ActionReason, Actions, Outdated, Verb};
use crate::act::records::{hidden_only, is_memory};
use crate::asked::LiveRule;
use crate::assign::Assignment;
use crate::history::marks;
use crate::model::{Chore, Nid, NoQuorum, Requires, Rid};

/// Finds recurring operations that run, and definitions that changed.
pub(crate) fn check(world: &Assignment<'_>, acts: &mut Actions) {
    for &(rid, nid, history) in &world.records {
        one(world, acts, rid, nid, history);
    }
    acts.checked = acts.acts.next_id();
}

fn one(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, nid: Nid, history: &ResourceHistory) {
    let rsc = &world.rscs[rid];
    // Nothing is compared on a node that resources are leaving.
    let node = &world.nodes[nid];
    // A resource that is active on any node in maintenance is in maintenance everywhere.
    let maintained = rsc.maintenance
        || node.maintenance
        || rsc.running_on.iter().any(|&n| world.nodes[n].maintenance);
    let kept = node.maintenance && world.presence[nid].is_sound() && !node.pending;
    let in_use = world.can_run(nid) || kept;
    if !in_use {
        for op in active(world, history).iter().filter(|o| o.interval_ms > 0) {
            let key = (op.operation.clone(), op.interval_ms);
            acts.compared.active_ops.entry((rid, nid)).or_default().push(key);
        }
        return;
    }
    if rsc.orphan {
        let gone = !rsc.running_on.contains(&nid) && rsc.parent.is_none();
        if gone && rsc.is_managed() {
            acts.compared.chores.push(Chore::DeleteHistory { rid, nid });
        }
        return;
    }
    if !maintained && rsc.is_managed() && class_changed(world, rid, history) {
        acts.compared.chores.push(Chore::DeleteHistory { rid, nid });
        let_in_again(world, acts, rid, nid, "Device definition changed");
        let rsc = &world.rscs[rid];
        if rsc.running_on.contains(&nid) {
            crate::act::create::act(world, acts, rid, Verb::Stop, Some(nid), false);
            acts.compared.replaced.insert(rid);
            if goes_on(world, rid) {
                forget_failures(world, acts, rid, nid);
            }
        }
        return;
    }
    // A reconnecting remote node will be probed again.
    if !rsc.running_on.contains(&nid) || world.coming.contains(&nid) {
        return;
    }
    let ops = active(world, history);
    if maintained {
        // Monitors must not interfere with maintenance.
        for op in ops.iter().filter(|o| o.interval_ms > 0 && !is_memory(o)) {
            let aid =
                crate::act::recurring::cancel(world, acts, rid, nid, &op.operation, op.interval_ms);
            acts.acts[aid].reason = Some(ActionReason::MaintenanceMode);
        }
        return;
    }
    for op in ops {
        if op.interval_ms > 0 {
            recurring(world, acts, rid, nid, op);
        } else {
            definition(world, acts, rid, nid, op);
        }
    }
}

/// The reload or restart that a resource on a node needs to match its configuration. [`check`] skips nodes that
/// resources are leaving, because everything stops there, but a migrating resource does not stop.
pub(crate) fn outdated_on(world: &Assignment<'_>, rid: Rid, nid: Nid) -> Option<Outdated> {
    let mut needs = None;
    for (.., history) in world.records.iter().filter(|(of, on, _)| (*of, *on) == (rid, nid)) {
        if class_changed(world, rid, history) {
            return Some(Outdated::Restart);
        }
        for op in active(world, history).into_iter().filter(|op| op.interval_ms == 0) {
            match outdated(world, rid, nid, op) {
                Some(Outdated::Restart) => return Some(Outdated::Restart),
                reload => needs = reload.or(needs),
            }
        }
    }
    needs
}

/// The reload or restart needed to replace this record's parameters with the current ones. `None` if they are equal, or
/// if the record does not show how the resource runs.
fn outdated(world: &Assignment<'_>, rid: Rid, nid: Nid, op: &OperationRecord) -> Option<Outdated> {
    let task = match op.kind() {
        // Migrations and promotions are compared as starts.
        OpKind::Start | OpKind::MigrateFrom | OpKind::Promote => OpKind::Start,
        OpKind::Demote => OpKind::Demote,
        OpKind::Monitor if op.rc != 7 => OpKind::Monitor,
        _ => return None,
    };
    let digest = world.digest(world.planned(rid, Some(nid), task.name(), op.interval_ms));
    if op.digest.as_ref() == Some(&digest) || hidden_only(world, rid, nid, op) {
        return None;
    }
    // A pending start may have read the old parameters, so restart instead of reloading.
    if !world.rscs[rid].start_pending && reloadable(world, rid, nid, op) {
        return Some(Outdated::Reload(op.digest.clone().unwrap_or_default()));
    }
    Some(Outdated::Restart)
}

/// The records since the last start, oldest first. Earlier ones are obsolete.
fn active<'h>(world: &Assignment<'_>, history: &'h ResourceHistory) -> Vec<&'h OperationRecord> {
    let mut ops: Vec<&OperationRecord> = history.operations.iter().collect();
    ops.sort_by(|a, b| crate::history::in_time(a, b));
    // The instance table projects only the current definition and the running monitors.
    if world.asked.observed.is_some() {
        ops.retain(|op| !is_memory(op));
        return ops;
    }
    let last =
        |kinds: &[OpKind]| ops.iter().rposition(|o| kinds.contains(&o.kind()) && o.op_status == 0);
    let stop = last(&[OpKind::Stop]);
    let mut start = last(&[OpKind::Start, OpKind::MigrateFrom]);
    if start.is_none() {
        // The start is implied by a role change, or by the probe that found the resource running.
        let turned = last(&[OpKind::Promote, OpKind::Demote]);
        let after = stop.map_or(0, |s| s + 1);
        let found = ops[after..]
            .iter()
            .position(|o| o.kind() == OpKind::Monitor && matches!(o.rc, 0 | 8))
            .map(|i| i + after);
        start = turned.or(found);
    }
    if stop > start {
        return Vec::new();
    }
    let from = start.unwrap_or(0);
    ops.split_off(from.min(ops.len()))
}

fn class_changed(world: &Assignment<'_>, rid: Rid, history: &ResourceHistory) -> bool {
    let Some(conf) = world.conf(rid) else { return false };
    let differs = |recorded: &Option<Text>, now: &str| recorded.as_ref().is_some_and(|r| r != now);
    differs(&history.class, &conf.class)
        || differs(&history.agent, &conf.agent)
        || (history.provider.is_some() && history.provider != conf.provider)
}

fn recurring(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, nid: Nid, op: &OperationRecord) {
    let configured = world.op_conf(rid, &op.operation, op.interval_ms).map(|o| o.enabled);
    if configured != Some(true) {
        if is_memory(op) {
            return;
        }
        if world.choice[rid].assigned.is_none() || !world.choice[rid].is_to_run() {
            // Stopping the resource cancels the operation.
            return;
        }
        if world.opts.stop_orphan_actions {
            let why = if configured.is_none() {
                ActionReason::OperationRemoved
            } else {
                ActionReason::OperationDisabled
            };
            let aid =
                crate::act::recurring::cancel(world, acts, rid, nid, &op.operation, op.interval_ms);
            acts.acts[aid].reason = Some(why);
        }
        return;
    }
    let digest = world.digest(world.planned(rid, Some(nid), &op.operation, op.interval_ms));
    let key = (op.operation.clone(), op.interval_ms);
    acts.compared.watched_ops.entry((rid, nid)).or_default().push(key.clone());
    if op.digest.as_ref() != Some(&digest) && !hidden_only(world, rid, nid, op) {
        forget_failures(world, acts, rid, nid);
        return;
    }
    // A monitor whose first result was a failure has no other record, so only the marker shows its cancellation.
    if marks::monitor_was_cancelled(op) {
        return;
    }
    // Reschedule an operation whose result has expired or is still pending.
    let lapsed = op.op_status == -1 || world.lapsed.contains(&(rid, nid, op.id.clone()));
    let active = acts.compared.active_ops.entry((rid, nid)).or_default();
    if lapsed {
        active.retain(|k| *k != key);
        acts.compared.lapsed_ops.entry((rid, nid)).or_default().push(key);
    } else {
        active.push(key);
    }
}

fn definition(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    nid: Nid,
    op: &OperationRecord,
) {
    if !world.rscs[rid].is_managed() {
        return;
    }
    let Some(needs) = outdated(world, rid, nid, op) else { return };
    // Without a digest, the parameters of a failed attempt are unknown.
    let (is_known, went_well) = (op.digest.is_some(), op.op_status == 0);
    if (is_known && went_well) || ((is_known || went_well) && goes_on(world, rid)) {
        forget_failures(world, acts, rid, nid);
    }
    let_in_again(world, acts, rid, nid, "Device parameters changed");
    let is_reloaded = matches!(needs, Outdated::Reload(_));
    acts.compared.outdated.insert(rid, needs);
    if is_reloaded {
        return;
    }
    let Some(place) = world.choice[rid].assigned else { return };
    let aid = crate::act::create::act(world, acts, rid, Verb::Start, Some(place), false);
    acts.acts[aid].optional = false;
    // Under `no-quorum-policy=freeze` the resource stays stopped, because a node without quorum executes no start.
    let is_frozen = !world.quorum && world.opts.no_quorum == NoQuorum::Freeze;
    if is_frozen && world.rscs[rid].meta.requires != Requires::Nothing {
        acts.acts[aid].runnable = false;
    }
    if !acts.acts[aid].why_blocked {
        acts.acts[aid].reason = Some(ActionReason::DefinitionChanged);
    }
}

/// Requests unfencing of the node again if the changed resource is an unfencing device.
fn let_in_again(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, nid: Nid, why: &'static str) {
    if crate::act::fence::lets_in(world, rid)
        && !acts.compared.unfence.iter().any(|(n, _)| *n == nid)
    {
        acts.compared.unfence.push((nid, why));
    }
}

/// Whether a resource is to run somewhere.
fn goes_on(world: &Assignment<'_>, rid: Rid) -> bool {
    world.choice[rid].assigned.is_some() && world.choice[rid].is_to_run()
}

/// Clears failures that occurred with old parameters, since they say nothing about the current ones.
fn forget_failures(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, nid: Nid) {
    let counted = world.rscs[rid].fail_counts.iter().any(|(n, c)| *n == nid && c.count > 0);
    let known =
        world.chores.iter().chain(&acts.compared.chores).any(|chore| chore.clears(rid, nid));
    if counted && !known && !reload_has_failed(world, rid, nid) {
        let why = "resource parameters have changed";
        acts.compared.chores.push(Chore::ClearFailures { rid, nid, why });
    }
}

/// Whether the last failure is a reload with the present parameters.
fn reload_has_failed(world: &Assignment<'_>, rid: Rid, nid: Nid) -> bool {
    let own = world.rscs[rid].records.iter().map(|&at| &world.records[at]);
    let mut ops = own.filter(|(_, on, _)| *on == nid).flat_map(|(.., history)| &history.operations);
    let present = || world.digest(world.planned(rid, Some(nid), Verb::Reload.name(), 0));
    world.asked.applies(LiveRule::CompleteRecovery)
        && ops.any(|op| {
            is_memory(op) && op.kind() == OpKind::ReloadAgent && op.digest == Some(present())
        })
}

/// Whether the parameters have changed since the last `migrate_to` on `source` in a way that needs a restart.
pub(crate) fn was_sent_as_another(world: &Assignment<'_>, rid: Rid, source: Nid) -> bool {
    let here = world.records.iter().filter(|(of, on, _)| (*of, *on) == (rid, source));
    let ops = here.flat_map(|(.., history)| &history.operations);
    let sent = ops.filter(|op| op.kind() == OpKind::MigrateTo).max_by_key(|op| op.call_id);
    sent.is_some_and(|op| {
        let now = world.digest(world.planned(rid, Some(source), OpKind::MigrateTo.name(), 0));
        op.digest.as_ref().is_some_and(|then| *then != now) && !reloadable(world, rid, source, op)
    })
}

/// Whether only reloadable parameters have changed.
fn reloadable(world: &Assignment<'_>, rid: Rid, nid: Nid, op: &OperationRecord) -> bool {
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
    let params = world.op_params(world.planned(rid, Some(nid), &op.operation, op.interval_ms));
    let listed: Vec<&str> = names.split_whitespace().collect();
    let kept: Vec<(Text, Text)> = params
        .iter()
        .filter(|(n, _)| listed.contains(&n.as_str()) && !n.starts_with("CRM_meta_"))
        .cloned()
        .collect();
    parameters_digest(&kept) == *recorded
}
