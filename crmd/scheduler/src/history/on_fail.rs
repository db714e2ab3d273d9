//! Determines the response to a failed operation (`on-fail`).

use rota_cib::constraint::Role;
use rota_cib::options::FailurePolicy;
use rota_cib::status::OperationRecord;
use rota_types::{NodeName, OpKind, Text};

use super::migration::{unpack_failed_migrate_from, unpack_failed_migrate_to};
use super::summary::{HistorySummary, OnFail, active_role, status};
use crate::model::{BanReason, FencingExemption, NodeIdx, ResourceIdx, WorkingSet};

/// The configured response to a failure, except where fencing would be useless or would cost quorum.
pub(crate) fn on_fail(
    world: &WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    op: &OperationRecord,
) -> OnFail {
    match configured_on_fail(world, rid, op) {
        OnFail::Fence if fencing_exemption(world, nid, rid, op).is_some() => OnFail::Block,
        // Waiting for fencing that cannot happen would block all other starts.
        OnFail::Fence if is_needed_for_quorum(world, nid) && op.kind() == OpKind::Stop => {
            OnFail::Block
        }
        OnFail::Fence if is_needed_for_quorum(world, nid) => OnFail::Recover,
        other => other,
    }
}

/// Whether fencing this node would cost the cluster its quorum; see [`crate::Options::needed`].
fn is_needed_for_quorum(world: &WorkingSet<'_>, nid: NodeIdx) -> bool {
    world.options.needed.contains(world.nodes[nid].name.as_str())
}

/// The reason, if any, why a failed stop must not cause fencing.
pub(super) fn fencing_exemption(
    world: &WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    op: &OperationRecord,
) -> Option<FencingExemption> {
    let (rsc, node) = (&world.rscs[rid], NodeName(world.nodes[nid].name.clone()));
    let is_listed =
        |id: &Text| world.options.fencing_exemptions.contains(&(id.clone(), node.clone()));
    if op.kind() != OpKind::Stop {
        None
    } else if was_not_executed(op) {
        Some(FencingExemption::NotExecuted)
    } else if [&rsc.id, &rsc.conf_id, &rsc.history_id].into_iter().any(is_listed) {
        Some(FencingExemption::AlreadyCausedFencing)
    } else {
        None
    }
}

/// Whether the system refused to execute the agent. This is a failure of the cluster manager rather than the service,
/// and would recur on every node.
///
/// A stop that could not be executed is recorded as "not installed". Earlier releases recorded only the system's error
/// text.
fn was_not_executed(op: &OperationRecord) -> bool {
    // "Not installed" also covers a package that was removed while its service was running.
    op.op_status == status::NOT_INSTALLED
        || op.op_status == status::ERROR
            && op.exit_reason.as_deref().is_some_and(reports_exec_failure)
}

/// The configured `on-fail` of an operation, or its default.
fn configured_on_fail(world: &WorkingSet<'_>, rid: ResourceIdx, op: &OperationRecord) -> OnFail {
    let fencing = world.props.fencing_enabled;
    let policy = world.failure_policy(rid, &op.operation, op.interval_ms);
    match policy.or_else(|| inherited_policy(world, rid, op)) {
        // Another stop cannot recover from a failed stop.
        Some(FailurePolicy::Fence | FailurePolicy::Stop) if op.kind() == OpKind::Stop => {
            if fencing { OnFail::Fence } else { OnFail::Block }
        }
        Some(FailurePolicy::Fence) if fencing => OnFail::Fence,
        Some(FailurePolicy::Fence | FailurePolicy::Stop) => OnFail::Stop,
        Some(FailurePolicy::Restart) => OnFail::Recover,
        Some(FailurePolicy::Block) => OnFail::Block,
        Some(FailurePolicy::Standby) => OnFail::Standby,
        Some(FailurePolicy::Ignore) => OnFail::Ignore,
        Some(FailurePolicy::Ban) => OnFail::Ban,
        Some(FailurePolicy::RestartContainer) => OnFail::RestartContainer,
        Some(FailurePolicy::Demote) => OnFail::Demote,
        None => default_on_fail(world, rid, op),
    }
}

/// The `on-fail` that a demote takes from the promoted role's monitor. The demote of a dead instance fails too, and
/// replaces the monitor's failure record, so a response that lasts until a cleanup would otherwise be lost.
fn inherited_policy(
    world: &WorkingSet<'_>,
    rid: ResourceIdx,
    op: &OperationRecord,
) -> Option<FailurePolicy> {
    let ops = &world.conf(rid).filter(|_| op.kind() == OpKind::Demote)?.ops;
    ops.iter()
        .filter(|it| it.enabled && it.interval_ms > 0 && it.role == Some(Role::Promoted))
        .filter_map(|it| world.failure_policy(rid, &it.name, it.interval_ms))
        .find(|it| matches!(it, FailurePolicy::Stop | FailurePolicy::Standby | FailurePolicy::Ban))
}

/// The response to a failure if `on-fail` is not set.
fn default_on_fail(world: &WorkingSet<'_>, rid: ResourceIdx, op: &OperationRecord) -> OnFail {
    let (rsc, kind) = (&world.rscs[rid], op.kind());
    let is_connection =
        rsc.remote_node.is_some() && world.conf(rid).is_some_and(|c| c.is_connection());
    // A failed probe loses no connection, and says nothing about a node whose state is already known.
    let is_mere_probe =
        op.is_probe() && rsc.remote_node.is_some_and(|nid| !world.nodes[nid].unseen);
    match kind {
        // A bundled resource restarts in its existing container.
        _ if world.runs_inside_replica(rid) && kind != OpKind::Stop => OnFail::Recover,
        _ if rsc.container.is_some() && !is_connection => OnFail::RestartContainer,
        OpKind::Stop if world.props.fencing_enabled => OnFail::Fence,
        OpKind::Stop => OnFail::Block,
        _ if rsc.container.is_some() => OnFail::RestartContainer,
        // The connection is lost: the remote node is in an unknown state.
        _ if is_connection
            && kind != OpKind::Start
            && !is_mere_probe
            && world.props.fencing_enabled =>
        {
            OnFail::ResetRemote
        }
        _ => OnFail::Recover,
    }
}

pub(super) fn unpack_failure(
    world: &mut WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    op: &OperationRecord,
    summary: &mut HistorySummary,
    rc: i32,
) {
    let kind = op.kind();
    summary.last_failure = Some((op.operation.clone(), op.interval_ms));
    let earlier_response = (summary.on_fail, summary.max_role_after_failure);
    let severity = escalate_on_fail(world, op, summary);
    // If the agent is missing or its parameters are invalid, the probe counts as finding nothing.
    let probe_found_nothing = op.is_probe() && matches!(rc, 2 | 5);
    restrict_after_failure(world, op, summary);
    match kind {
        OpKind::MigrateTo => unpack_failed_migrate_to(world, rid, op),
        OpKind::MigrateFrom => unpack_failed_migrate_from(world, rid, op),
        OpKind::Promote => summary.role = Role::Promoted,
        OpKind::Demote => {
            if severity == OnFail::Block {
                summary.role = Role::Promoted;
                summary.max_role_after_failure = Some(Role::Stopped);
            } else if rc == 7 {
                summary.role = Role::Stopped;
            } else if world.nodes[nid].maintenance || !world.rscs[rid].is_managed() {
                // No stop will follow, so treat the instance as promoted to prevent a second promotion.
                summary.role = Role::Promoted;
            } else {
                summary.role = Role::Unpromoted;
            }
        }
        _ => {}
    }
    if probe_found_nothing && summary.role < Role::Started {
        world.rscs[rid].probe_error = Some(match rc {
            2 => "Invalid parameter",
            _ => "Not installed",
        });
        (summary.on_fail, summary.max_role_after_failure) = earlier_response;
        return;
    }
    if summary.role < Role::Started {
        summary.role = active_role(world, rid);
    }
}

/// Restricts placement after a failure: a failed stop bans the node, and a failed promote is recorded for ranking.
pub(super) fn restrict_after_failure(
    world: &mut WorkingSet<'_>,
    op: &OperationRecord,
    summary: &mut HistorySummary,
) {
    let (rid, nid) = (summary.rid, summary.nid);
    match op.kind() {
        OpKind::Stop => {
            summary.stop_failed_hard = matches!(op.rc, 2..=5);
            world.ban(rid, nid, BanReason::StopFailed);
        }
        OpKind::Promote => {
            summary.promotion_failed = true;
            let id = world.rscs[rid].conf_id.clone();
            world.failed_promotions.insert((id, nid));
        }
        _ => {}
    }
}

/// Returns the response to a failure, and keeps the most severe one in `summary`.
pub(super) fn escalate_on_fail(
    world: &WorkingSet<'_>,
    op: &OperationRecord,
    summary: &mut HistorySummary,
) -> OnFail {
    let (rid, nid) = (summary.rid, summary.nid);
    let mut severity = on_fail(world, nid, rid, op);
    if severity == OnFail::Block {
        let needed = is_needed_for_quorum(world, nid).then_some(FencingExemption::NeededForQuorum);
        summary.fencing_exemption = fencing_exemption(world, nid, rid, op).or(needed);
    }
    if op.op_status == status::NOT_INSTALLED && severity == OnFail::Ignore {
        severity = OnFail::Recover;
    }
    if summary.on_fail < severity {
        summary.on_fail = severity;
        summary.max_role_after_failure = match severity {
            OnFail::Stop => Some(Role::Stopped),
            OnFail::Demote => Some(Role::Unpromoted),
            _ => None,
        };
        if severity == OnFail::ResetRemote && reconnect_interval_s(world, rid) > 0 {
            summary.max_role_after_failure = Some(Role::Stopped);
        }
    }
    severity
}

/// The `reconnect_interval` of a connection in seconds; 0 when there is none.
pub(super) fn reconnect_interval_s(world: &WorkingSet<'_>, rid: ResourceIdx) -> i64 {
    let text = world
        .conf(rid)
        .and_then(|c| c.params.iter().flatten().find_map(|s| s.get("reconnect_interval")));
    text.and_then(|t| crate::nvset_resolver::parse_millis(t)).map_or(0, |ms| (ms / 1000) as i64)
}

/// Whether an exit reason that an earlier release stored says that the agent could not be executed.
fn reports_exec_failure(exit_reason: &str) -> bool {
    // ENOENT, E2BIG, EAGAIN, ENOMEM, EACCES, ENFILE, EMFILE, ETXTBSY
    [2, 7, 11, 12, 13, 23, 24, 26]
        .iter()
        .any(|errno| exit_reason.ends_with(&format!("(os error {errno})")))
}
