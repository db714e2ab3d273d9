//! Reads a resource instance's state from the instance table, and decides the response to its failures.

use rota_cib::constraint::Role;
use rota_cib::status::{OperationRecord, normalize_degraded_rc, operation_key};
use rota_types::{NodeName, OpKind, Text, strip_instance_suffix};

use super::failure::{definition_changed, failure_expired};
use super::on_fail::{escalate_on_fail, on_fail, restrict_after_failure};
use super::record::{ban_for_error, clear_on_fail, interpret_exit_code};
use super::summary::{HistorySummary, OnFail, active_role, status, target_rc};
use crate::model::{BanReason, NodeIdx, ResourceHealth, ResourceIdx, WorkingSet};
use crate::observed::{ObservedInstance, ObservedRole, ProbeNeed, UnfinishedWork};

/// Fills in `summary`; `ops` are in call order. Returns whether the state is known without a probe.
pub(super) fn unpack_instance(
    world: &mut WorkingSet<'_>,
    summary: &mut HistorySummary,
    (name, observed): (&Text, &ObservedInstance),
    ops: &[&OperationRecord],
) -> bool {
    let (rid, nid) = (summary.rid, summary.nid);
    if world.is_assumed_down(nid) {
        return false;
    }
    summary.role = match observed.role {
        ObservedRole::Stopped => Role::Stopped,
        ObservedRole::Started | ObservedRole::Uncertain => active_role(world, rid),
        ObservedRole::Promoted => Role::Promoted,
    };
    summary.role_is_unknown = observed.role == ObservedRole::Uncertain;
    let mut needs_probe = observed.probe == ProbeNeed::Now;
    for op in ops {
        let (rc, is_unresolved) =
            (normalize_degraded_rc(op.rc), observed.open_failures.contains(&op.call_id));
        let result = match op.op_status {
            status::DONE | status::ERROR | status::NOT_SUPPORTED => {
                interpret_exit_code(world, rid, op, rc, target_rc(op)).0
            }
            other => other,
        };
        if failure_expired(world, nid, rid, op, result, rc) {
            needs_probe |=
                (is_unresolved || op.is_probe()) && observed.probe == ProbeNeed::IfFailureExpires;
            if is_unresolved && op.interval_ms > 0 {
                world.expired_monitors.insert((
                    rid,
                    nid,
                    operation_key(name, &op.operation, op.interval_ms),
                ));
            }
        } else if result != status::DONE {
            handle_failure(world, summary, op, result, is_unresolved);
        } else if is_unresolved && rc == 7 {
            // An administrator has stopped an unmanaged resource.
            summary.role = Role::Stopped;
        }
    }
    // A stopped orphan needs no probe, because its history is deleted instead.
    let rsc = &world.rscs[rid];
    needs_probe &= !(world.is_deleted(rid) && observed.role == ObservedRole::Stopped);
    let is_formerly_unique = rsc.anonymous && name.contains(':');
    if needs_probe && world.nodes[nid].status.online {
        if observed.role != ObservedRole::Stopped {
            world.options.probe_due.insert((name.clone(), NodeName(world.nodes[nid].name.clone())));
        }
        // The probe expects nothing there, and aborts the transition otherwise. An instance of a
        // formerly unique clone is probed under its old name only while it counts as active.
        if !is_formerly_unique && !is_shown_active_by_guest(world, rid, (name, observed)) {
            summary.role = Role::Stopped;
        }
        return false;
    }
    // A stopped instance with a number says nothing about the anonymous one that would start here.
    let is_known = !needs_probe && (!is_formerly_unique || summary.role > Role::Stopped);
    if is_known && !world.rscs[rid].known_on.contains(&nid) {
        world.rscs[rid].known_on.push(nid);
    }
    apply_unfinished_work(world, summary, observed.unfinished.as_ref());
    true
}

/// Whether a guest's session shows that this instance of its container or connection is active. If it counted as
/// stopped until its probe, the guest would be taken for lost, and be fenced.
fn is_shown_active_by_guest(
    world: &WorkingSet<'_>,
    rid: ResourceIdx,
    (name, observed): (&Text, &ObservedInstance),
) -> bool {
    let rows =
        world.options.observed.iter().flat_map(|it| it.values()).filter_map(|it| it.get(name));
    world.serves_connected_guest(rid)
        && observed.open_failures.is_empty()
        && rows.filter(|it| it.role != ObservedRole::Stopped).count() == 1
}

fn handle_failure(
    world: &mut WorkingSet<'_>,
    summary: &mut HistorySummary,
    op: &OperationRecord,
    result: i32,
    is_unresolved: bool,
) {
    let (rid, nid) = (summary.rid, summary.nid);
    // `on-fail=ignore` does not cover a missing agent, a failed probe (no known state), or an unconfigured reload (the
    // instance table adopts a failed reload's parameters only if that operation is configured).
    let is_default =
        op.kind() == OpKind::ReloadAgent && world.op_conf(rid, &op.operation, 0).is_none();
    let may_ignore = op.op_status != status::NOT_INSTALLED && !op.is_probe() && !is_default;
    if may_ignore && on_fail(world, nid, rid, op) == OnFail::Ignore {
        world.rscs[rid].failure_ignored = true;
        return;
    }
    let before = (summary.on_fail, summary.max_role_after_failure);
    let severity = escalate_on_fail(world, op, summary);
    summary.on_fail = summary.on_fail.max(if may_ignore { severity } else { OnFail::Recover });
    let is_outdated = || op.digest.is_some() && definition_changed(world, nid, rid, op);
    if result == status::ERROR_FATAL && is_outdated() {
        ban_except_where_active(world, summary);
    } else {
        ban_for_error(world, summary, result);
    }
    if !is_unresolved {
        clear_on_fail(world, rid, summary);
        // A probe that found no usable agent only bans the node, whatever `on-fail` says.
        if summary.on_fail < before.0 || op.is_probe() && matches!(op.rc, 2 | 5) {
            (summary.on_fail, summary.max_role_after_failure) = before;
        }
        return;
    }
    restrict_after_failure(world, op, summary);
    if op.kind() == OpKind::Demote && summary.role == Role::Promoted {
        // Another demote would fail too, so stop the instance unless it is blocked or unmanaged.
        summary.demotion_failed = true;
        if severity == OnFail::Block {
            summary.max_role_after_failure = Some(Role::Stopped);
        } else if world.rscs[rid].is_managed() && !world.nodes[nid].maintenance {
            summary.role = Role::Unpromoted;
        }
    }
}

/// A fatal error of rejected or replaced parameters says nothing about the instances that are active on other nodes.
fn ban_except_where_active(world: &mut WorkingSet<'_>, summary: &HistorySummary) {
    for nid in world.nodes.ids() {
        if nid == summary.nid || !is_active_on(world, summary.rid, nid) {
            world.ban(world.ban_target(summary.rid), nid, BanReason::HardError);
        }
    }
}

/// Whether the instance table has the resource as active on a node. An anonymous instance has any number there, because
/// those of a formerly unique clone keep theirs.
fn is_active_on(world: &WorkingSet<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let rsc = &world.rscs[rid];
    let is_instance = |name: &Text| {
        if rsc.anonymous {
            strip_instance_suffix(name) == rsc.conf_id
        } else {
            *name == rsc.history_id
        }
    };
    let rows = world.options.observed.as_ref().and_then(|it| it.get(&world.nodes[nid].name));
    rows.into_iter()
        .flatten()
        .any(|(name, row)| row.role != ObservedRole::Stopped && is_instance(name))
}

fn apply_unfinished_work(
    world: &mut WorkingSet<'_>,
    summary: &mut HistorySummary,
    unfinished: Option<&UnfinishedWork>,
) {
    let (rid, nid) = (summary.rid, summary.nid);
    match unfinished {
        None => {}
        Some(UnfinishedWork::SourceCleanup) => {
            summary.role = Role::Stopped;
            world.rscs[rid].dangling_migrations.push(nid);
        }
        Some(UnfinishedWork::MigrationTo(target)) => {
            world.rscs[rid].migration_source = Some(nid);
            world.rscs[rid].migration_target = world.node_by_name.get(target).copied();
        }
        Some(UnfinishedWork::Restart) => {
            world.rscs[rid].condition.escalate(ResourceHealth::FailedMustStop)
        }
    }
}
