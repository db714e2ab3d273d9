//! Interprets individual operation records.

use rota_cib::constraint::Role;
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_types::OpKind;

use super::failure::failure_expired;
use super::migration::{state_of, unpack_migrate_to};
use super::on_fail::{on_fail, unpack_failure};
use super::summary::{HistorySummary, OnFail, active_role, status, target_rc};
use crate::model::{BanReason, NodeIdx, ResourceHealth, ResourceIdx, WorkingSet};
use crate::options::LiveRule;

/// Orders records by call id. A pending record without one is the newest, unless its time is earlier.
pub(crate) fn compare_by_call_order(
    a: &OperationRecord,
    b: &OperationRecord,
) -> std::cmp::Ordering {
    if a.call_id == b.call_id {
        return match (a.last_rc_change, b.last_rc_change) {
            (Some(x), Some(y)) => x.cmp(&y),
            _ => std::cmp::Ordering::Equal,
        };
    }
    match (a.call_id < 0, b.call_id < 0) {
        (true, false) => compare_pending(a, b),
        (false, true) => compare_pending(b, a).reverse(),
        _ => a.call_id.cmp(&b.call_id),
    }
}

/// Orders a record without a call id relative to another.
pub(super) fn compare_pending(
    pending: &OperationRecord,
    other: &OperationRecord,
) -> std::cmp::Ordering {
    match (pending.last_rc_change, other.last_rc_change) {
        (Some(x), Some(y)) if x < y => std::cmp::Ordering::Less,
        _ => std::cmp::Ordering::Greater,
    }
}

/// Updates `summary` with the role and failure in one record.
pub(super) fn unpack_record(
    world: &mut WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    op: &OperationRecord,
    summary: &mut HistorySummary,
    history: &ResourceHistory,
) {
    let kind = op.kind();
    if matches!(kind, OpKind::Notify | OpKind::MetaData | OpKind::Delete | OpKind::Cancel) {
        return;
    }
    let probe = op.is_probe();
    if op.op_status == status::CANCELLED {
        return;
    }
    if op.op_status == status::PENDING {
        unpack_pending(world, op, summary);
        return;
    }
    let expected_rc = target_rc(op);
    let rc = rota_cib::status::normalize_degraded_rc(op.rc);
    if world.is_assumed_down(nid) {
        // The node left gracefully, so its resources are stopped.
        return;
    }
    let (mut result, mut implied_role) = (op.op_status, None);
    if result == status::DONE || result == status::ERROR || result == status::NOT_SUPPORTED {
        (result, implied_role) = interpret_exit_code(world, rid, op, rc, expected_rc);
    }
    let expired = failure_expired(world, nid, rid, op, result, rc);
    if expired {
        // An expired record no longer shows the state, so the resource may need another probe.
        if op.interval_ms > 0 {
            // Pacemaker trusts the monitor's earlier success. A live cluster restarts the monitor to get a current result.
            if world.options.applies(LiveRule::CompleteRecovery)
                || !has_earlier_success(op, history)
            {
                world.expired_monitors.insert((rid, nid, op.id.clone()));
            }
        } else if leaves_role_unknown(op, history) && can_probe(world, nid) {
            summary.role = Role::Stopped;
            world.rscs[rid].known_on.retain(|node| *node != nid);
        }
        return;
    }
    // A probe with an unknown result leaves the state unknown.
    if !(probe && op.rc == 193) {
        mark_state_known(world, nid, rid);
    }
    if let Some(role) = implied_role {
        summary.role = role;
    }
    if op.interval_ms == 0 {
        summary.demotion_failed = kind == OpKind::Demote && result != status::DONE && rc != 7;
    }
    let reports_role = result == status::DONE || implied_role.is_some();
    summary.role_is_unknown = !reports_role && (summary.role_is_unknown || probe);
    apply_result(world, op, summary, result, history);
}

fn has_earlier_success(failure: &OperationRecord, history: &ResourceHistory) -> bool {
    history.operations.iter().any(|op| {
        (&op.operation, op.interval_ms) == (&failure.operation, failure.interval_ms)
            && op.call_id < failure.call_id
            && !op.has_failed()
    })
}

/// Whether `op` is a promote or demote and all other records are monitors. The monitor results may predate `op`, and
/// trusting an old "unpromoted" result would allow a second promotion.
fn leaves_role_unknown(op: &OperationRecord, history: &ResourceHistory) -> bool {
    matches!(op.kind(), OpKind::Promote | OpKind::Demote)
        && history
            .operations
            .iter()
            .all(|other| other.interval_ms > 0 || other.call_id == op.call_id)
}

/// Whether a node can be probed.
fn can_probe(world: &WorkingSet<'_>, nid: NodeIdx) -> bool {
    let node = &world.nodes[nid];
    node.status.online && node.discovery_enabled && world.props.startup_probes
}

/// Applies an unexpired record whose effective status is `result`.
fn apply_result(
    world: &mut WorkingSet<'_>,
    op: &OperationRecord,
    summary: &mut HistorySummary,
    result: i32,
    history: &ResourceHistory,
) {
    let (rid, nid) = (summary.rid, summary.nid);
    let (expected_rc, rc) = (target_rc(op), rota_cib::status::normalize_degraded_rc(op.rc));
    // A missing agent cannot be ignored.
    let ignored = result != status::DONE && op.op_status != status::NOT_INSTALLED && {
        let severity = on_fail(world, nid, rid, op);
        severity == OnFail::Ignore
            || (severity == OnFail::RestartContainer && op.kind() == OpKind::Stop)
    };
    match result {
        _ if ignored => {
            apply_success(world, op, summary, expected_rc.unwrap_or(0), history);
            world.rscs[rid].failure_ignored = true;
        }
        status::DONE => apply_success(world, op, summary, rc, history),
        _ => {
            unpack_failure(world, nid, rid, op, summary, rc);
            ban_for_error(world, summary, result);
        }
    }
}

/// Bans the resource from the node after a hard error, and from all nodes after a fatal error.
pub(super) fn ban_for_error(world: &mut WorkingSet<'_>, summary: &HistorySummary, result: i32) {
    let target = world.ban_target(summary.rid);
    match result {
        status::ERROR_FATAL => {
            for nid in world.nodes.ids() {
                world.ban(target, nid, BanReason::HardError);
            }
        }
        // Do not ban a resource inside a bundle replica, which has no other node; its fail count decides.
        status::NOT_INSTALLED | status::ERROR_HARD if !world.runs_inside_replica(summary.rid) => {
            world.ban(target, summary.nid, BanReason::HardError);
        }
        _ => {}
    }
}

/// Applies the record of a pending operation.
fn unpack_pending(world: &mut WorkingSet<'_>, op: &OperationRecord, summary: &mut HistorySummary) {
    let (rid, nid) = (summary.rid, summary.nid);
    // A pending record expires like a failure if the node can be probed again. The DC's records of in-flight actions
    // have no time and never expire.
    let may_be_old = op.last_rc_change.is_some() && can_probe(world, nid);
    if may_be_old && failure_expired(world, nid, rid, op, op.op_status, op.rc) {
        return;
    }
    // Only a pending start or promote implies the resource's resulting state.
    if matches!(op.kind(), OpKind::Start | OpKind::Promote) {
        mark_state_known(world, nid, rid);
    }
    apply_pending(world, nid, rid, op, summary);
}

/// Marks the resource's state on this node as known.
fn mark_state_known(world: &mut WorkingSet<'_>, nid: NodeIdx, rid: ResourceIdx) {
    if !world.rscs[rid].known_on.contains(&nid) {
        world.rscs[rid].known_on.push(nid);
    }
}

/// Compares the exit code with the expected one. Returns the effective status, and the role if the code implies one.
pub(super) fn interpret_exit_code(
    world: &WorkingSet<'_>,
    rid: ResourceIdx,
    op: &OperationRecord,
    rc: i32,
    expected_rc: Option<i32>,
) -> (i32, Option<Role>) {
    let kind = op.kind();
    let probe = op.is_probe();
    // An administrator may have stopped an unmanaged resource.
    let unmanaged = !world.rscs[rid].meta.managed || world.rscs[rid].maintenance;
    match rc {
        0 => {
            if probe && expected_rc.is_some_and(|w| w != 0 && w != 7) {
                return (status::DONE, None);
            }
            match expected_rc {
                Some(w) if w != 0 && !probe => (status::ERROR, None),
                _ => (status::DONE, None),
            }
        }
        7 => {
            let reports_state = kind == OpKind::Monitor || kind == OpKind::Start;
            // A stop succeeds only with exit code 0 ("Pacemaker Administration", "Actions").
            if probe || expected_rc == Some(7) || (unmanaged && reports_state) {
                (status::DONE, Some(Role::Stopped))
            } else {
                (status::ERROR, None)
            }
        }
        8 => {
            if probe || expected_rc == Some(8) {
                (status::DONE, Some(Role::Promoted))
            } else {
                (status::ERROR, Some(Role::Promoted))
            }
        }
        9 => (status::ERROR, Some(Role::Promoted)),
        2..=6 => {
            if rc == 3 && op.interval_ms > 0 {
                return (status::NOT_SUPPORTED, None);
            }
            match rc {
                6 => (status::ERROR_FATAL, None),
                _ => (status::ERROR_HARD, None),
            }
        }
        // Any other code is an error, even if it was expected.
        _ => (status::ERROR, None),
    }
}

pub(super) fn apply_pending(
    world: &mut WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    op: &OperationRecord,
    summary: &mut HistorySummary,
) {
    match op.kind() {
        OpKind::Start => {
            world.rscs[rid].start_pending = true;
            if summary.role < Role::Started {
                summary.role = active_role(world, rid);
            }
        }
        OpKind::Promote => summary.role = Role::Promoted,
        OpKind::MigrateTo if world.nodes[nid].status.unclean => {
            // The source was lost during the migration, so the state on the target is unknown.
            if let Some(target) = &op.migrate_target
                && let Some(&t) = world.node_by_name.get(target)
            {
                let done = state_of(world, t)
                    .and_then(|s| s.history.iter().find(|h| h.id == world.rscs[rid].history_id))
                    .is_some_and(|h| {
                        h.operations.iter().any(|o| {
                            matches!(o.kind(), OpKind::MigrateFrom) && o.op_status == status::DONE
                        })
                    });
                if !done && world.nodes[t].status.online {
                    // Count the resource as active on the target, and stop it before it starts anywhere.
                    world.add_running(rid, t);
                    let active = active_role(world, rid);
                    let rsc = &mut world.rscs[rid];
                    rsc.migration_source = Some(nid);
                    rsc.role = rsc.role.max(active);
                    rsc.condition.escalate(ResourceHealth::MustStop);
                }
            }
        }
        _ => {}
    }
    let record_pending = world
        .op_conf(rid, &op.operation, op.interval_ms)
        .is_none_or(|o| rota_cib::options::RECORD_PENDING.get_or_default(&o.options));
    // A pending probe must not hide an operation that is pending on another node.
    if world.rscs[rid].pending_task.is_none() && record_pending && !op.is_probe() {
        world.rscs[rid].pending_task = Some((op.operation.clone(), nid));
    }
}

pub(super) fn apply_success(
    world: &mut WorkingSet<'_>,
    op: &OperationRecord,
    summary: &mut HistorySummary,
    rc: i32,
    history: &ResourceHistory,
) {
    let (rid, nid) = (summary.rid, summary.nid);
    let mut clears = false;
    summary.promotion_failed = false;
    if rc == 7 {
        // An expected "not running" determines the state, whatever the operation.
        summary.role = Role::Stopped;
        clear_on_fail(world, rid, summary);
        return;
    }
    let promoted = rc == 8;
    if promoted {
        summary.role = Role::Promoted;
    }
    match op.kind() {
        OpKind::Monitor => {
            let same = summary.last_failure.as_ref().is_some_and(|(name, interval_ms)| {
                *name == op.operation && *interval_ms == op.interval_ms
            });
            clears = same;
            if !promoted && summary.role < Role::Started {
                summary.role = active_role(world, rid);
            }
        }
        OpKind::Start => {
            summary.role = active_role(world, rid);
            world.rscs[rid].role_implied_by_start = true;
            clears = true;
        }
        OpKind::Stop => {
            summary.stop_failed_hard = false;
            summary.role = Role::Stopped;
            clears = true;
        }
        OpKind::Promote => {
            summary.role = Role::Promoted;
            clears = true;
        }
        OpKind::Demote => {
            // A demote recovers from a failure of the promoted role, but not of the resource itself.
            clears = summary.on_fail == OnFail::Demote;
            summary.role = Role::Unpromoted;
            world.rscs[rid].role_implied_by_start = false;
        }
        OpKind::MigrateFrom => {
            summary.role = Role::Started;
            clears = true;
        }
        OpKind::MigrateTo => unpack_migrate_to(world, nid, rid, op, summary, history),
        _ => {
            if summary.role < Role::Started && !promoted {
                summary.role = active_role(world, rid);
            }
        }
    }
    // A successful monitor without a restart does not cancel fencing.
    let still_needs_fencing = summary.on_fail == OnFail::Fence && op.kind() == OpKind::Monitor;
    if clears && !still_needs_fencing {
        clear_on_fail(world, rid, summary);
    }
}

/// Clears the response to earlier failures after a success, unless it needs a cleanup or affects the node.
pub(super) fn clear_on_fail(
    world: &WorkingSet<'_>,
    rid: ResourceIdx,
    summary: &mut HistorySummary,
) {
    match summary.on_fail {
        // With `reconnect_interval`, the failure applies until the interval has passed.
        OnFail::ResetRemote if super::on_fail::reconnect_interval_s(world, rid) > 0 => {}
        OnFail::Fence if !world.options.applies(LiveRule::NoLateFencing) => {}
        OnFail::Stop | OnFail::Ban | OnFail::Standby => {}
        // A node that quorum protected from fencing must not be fenced later for a recovered failure.
        OnFail::Fence
        | OnFail::Ignore
        | OnFail::Demote
        | OnFail::Recover
        | OnFail::RestartContainer
        | OnFail::Block
        | OnFail::ResetRemote => {
            summary.on_fail = OnFail::Ignore;
            summary.max_role_after_failure = None;
        }
    }
}
