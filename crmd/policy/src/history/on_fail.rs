//! Determines the response to a failed operation (`on-fail`).

use rota_cib::constraint::Role;
use rota_cib::status::OperationRecord;
use rota_ids::{NodeName, OpKind, Text};

use super::migrated::{failed_migrate_from, failed_migrate_to};
use super::reading::{OnFail, Reading, active_role, status};
use crate::asked::LiveRule;
use crate::model::{Banned, Nid, Rid, Spared, World};
use crate::values::get;

/// The configured response to a failure, except where fencing would be useless or would cost quorum.
pub(crate) fn on_fail(world: &World<'_>, nid: Nid, rid: Rid, op: &OperationRecord) -> OnFail {
    match configured(world, rid, op) {
        OnFail::Fence if spared(world, nid, rid, op).is_some() => OnFail::Block,
        // Waiting for fencing that cannot happen would block all other starts.
        OnFail::Fence if is_needed(world, nid) && op.kind() == OpKind::Stop => OnFail::Block,
        OnFail::Fence if is_needed(world, nid) => OnFail::Recover,
        other => other,
    }
}

/// See [`crate::Options::needed`].
fn is_needed(world: &World<'_>, nid: Nid) -> bool {
    world.asked.needed.contains(world.nodes[nid].name.as_str())
}

/// The reason, if any, why a failed stop must not cause fencing.
pub(super) fn spared(
    world: &World<'_>,
    nid: Nid,
    rid: Rid,
    op: &OperationRecord,
) -> Option<Spared> {
    let (rsc, node) = (&world.rscs[rid], NodeName(world.nodes[nid].name.clone()));
    let is_listed = |id: &Text| world.asked.spared.contains(&(id.clone(), node.clone()));
    if op.kind() != OpKind::Stop {
        None
    } else if was_not_executed(op) {
        Some(Spared::NotExecuted)
    } else if [&rsc.id, &rsc.conf_id, &rsc.history_id].into_iter().any(is_listed) {
        Some(Spared::CostANode)
    } else {
        None
    }
}

/// Whether the system refused to execute the agent. This is a failure of the cluster manager rather than the service,
/// and would recur on every node.
///
/// Such a stop is recorded as "not installed". Earlier releases recorded only the system's error text.
fn was_not_executed(op: &OperationRecord) -> bool {
    // This includes a package that was removed while its service was running.
    op.op_status == status::NOT_INSTALLED
        || op.op_status == status::ERROR
            && op.exit_reason.as_deref().is_some_and(crate::compat::reports_exec_failure)
}

/// The configured `on-fail` of an operation, or its default.
fn configured(world: &World<'_>, rid: Rid, op: &OperationRecord) -> OnFail {
    let kind = op.kind();
    let conf = world.op_conf(rid, &op.operation, op.interval_ms);
    let configured = match conf {
        Some(conf) => get(&conf.options, "on-fail").cloned(),
        // A default of `ignore` does not apply to stops, or a resource that failed to stop would also start elsewhere.
        None => get(&world.op_defaults(rid, &op.operation, op.interval_ms), "on-fail")
            .cloned()
            .filter(|word| kind != OpKind::Stop || !matches!(word.as_str(), "ignore" | "nothing")),
    };
    // The operations that allow `on-fail=demote` ("Pacemaker Explained", "Operation Properties").
    let is_of_promoted = kind == OpKind::Promote
        || kind == OpKind::Monitor
            && op.interval_ms > 0
            && conf.is_some_and(|conf| conf.role == Some(Role::Promoted));
    let fencing = world.opts.fencing;
    // Ignore values that are invalid for the action, so that a mistake does not leave a service down.
    let value = match configured.as_deref() {
        Some("block") => Some(OnFail::Block),
        Some("fence") if fencing => Some(OnFail::Fence),
        Some("fence") if kind == OpKind::Stop => Some(OnFail::Block),
        Some("fence") => Some(OnFail::Stop),
        Some("standby") if kind != OpKind::Stop => Some(OnFail::Standby),
        // Ignoring a failed demote would allow a second promoted instance.
        Some("ignore" | "nothing")
            if kind == OpKind::Demote && world.asked.applies(LiveRule::CompleteRecovery) =>
        {
            None
        }
        Some("ignore" | "nothing") => Some(OnFail::Ignore),
        Some("migrate" | "ban") => Some(OnFail::Ban),
        Some("stop") => Some(OnFail::Stop),
        Some("restart") => Some(OnFail::Recover),
        Some("restart-container") if world.rscs[rid].container.is_some() => {
            Some(OnFail::RestartContainer)
        }
        Some("demote") if is_of_promoted => Some(OnFail::Demote),
        Some(_) | None => None,
    };
    // `on-fail=stop` cannot recover from a failed stop.
    if kind == OpKind::Stop && value == Some(OnFail::Stop) {
        return if fencing { OnFail::Fence } else { OnFail::Block };
    }
    value.unwrap_or_else(|| by_default(world, rid, op))
}

/// The response to a failure if `on-fail` is not set.
fn by_default(world: &World<'_>, rid: Rid, op: &OperationRecord) -> OnFail {
    let (rsc, kind) = (&world.rscs[rid], op.kind());
    let is_connection = rsc.serves.is_some() && world.conf(rid).is_some_and(|c| c.is_connection());
    // A failed probe loses no connection, and says nothing about a node whose state is already known.
    let only_looked = op.is_probe() && rsc.serves.is_some_and(|nid| !world.nodes[nid].unseen);
    match kind {
        // A bundled resource restarts in its existing container.
        _ if world.is_inside_of_replica(rid) && kind != OpKind::Stop => OnFail::Recover,
        _ if rsc.container.is_some() && !is_connection => OnFail::RestartContainer,
        OpKind::Stop if world.opts.fencing => OnFail::Fence,
        OpKind::Stop => OnFail::Block,
        _ if rsc.container.is_some() => OnFail::RestartContainer,
        // The connection is lost: the remote node is in an unknown state.
        _ if is_connection && kind != OpKind::Start && !only_looked && world.opts.fencing => {
            OnFail::ResetRemote
        }
        _ => OnFail::Recover,
    }
}

pub(super) fn failure(
    world: &mut World<'_>,
    nid: Nid,
    rid: Rid,
    op: &OperationRecord,
    reading: &mut Reading,
    rc: i32,
) {
    let kind = op.kind();
    reading.last_failure = Some((op.operation.clone(), op.interval_ms));
    let severity = weigh(world, op, reading);
    // If the agent is missing or its parameters are invalid, the probe counts as finding nothing.
    let probe_found_nothing = op.is_probe() && matches!(rc, 2 | 5);
    note_failure(world, op, reading);
    match kind {
        OpKind::MigrateTo => failed_migrate_to(world, rid, op),
        OpKind::MigrateFrom => failed_migrate_from(world, rid, op),
        OpKind::Promote => reading.role = Role::Promoted,
        OpKind::Demote => {
            if severity == OnFail::Block {
                reading.role = Role::Promoted;
                reading.fail_next = Some(Role::Stopped);
            } else if rc == 7 {
                reading.role = Role::Stopped;
            } else if world.nodes[nid].maintenance || !world.rscs[rid].is_managed() {
                // No stop will follow, so treat the instance as promoted to prevent a second promotion.
                reading.role = Role::Promoted;
            } else {
                reading.role = Role::Unpromoted;
            }
        }
        _ => {}
    }
    if probe_found_nothing && reading.role < Role::Started {
        world.rscs[rid].probe_error = Some(match rc {
            2 => "Invalid parameter",
            _ => "Not installed",
        });
        if reading.on_fail == OnFail::Recover {
            reading.on_fail = OnFail::Ignore;
        }
        return;
    }
    if reading.role < Role::Started {
        reading.role = active_role(world, rid);
    }
}

/// The consequences of a failed stop or promotion for placement.
pub(super) fn note_failure(world: &mut World<'_>, op: &OperationRecord, reading: &mut Reading) {
    let (rid, nid) = (reading.rid, reading.nid);
    match op.kind() {
        OpKind::Stop => {
            reading.hopeless = matches!(op.rc, 2..=5);
            world.ban(rid, nid, Banned::StopFailed);
        }
        OpKind::Promote => {
            reading.promotion_failed = true;
            let id = world.rscs[rid].conf_id.clone();
            world.failed_promotions.insert((id, nid));
        }
        _ => {}
    }
}

/// Returns the response to a failure, and keeps the most severe one in `reading`.
pub(super) fn weigh(world: &World<'_>, op: &OperationRecord, reading: &mut Reading) -> OnFail {
    let (rid, nid) = (reading.rid, reading.nid);
    let mut severity = on_fail(world, nid, rid, op);
    if severity == OnFail::Block {
        let needed = is_needed(world, nid).then_some(Spared::NodeNeeded);
        reading.spared = spared(world, nid, rid, op).or(needed);
    }
    if op.op_status == status::NOT_INSTALLED && severity == OnFail::Ignore {
        severity = OnFail::Recover;
    }
    if reading.on_fail < severity {
        reading.on_fail = severity;
        reading.fail_next = match severity {
            OnFail::Stop => Some(Role::Stopped),
            OnFail::Demote => Some(Role::Unpromoted),
            _ => None,
        };
        if severity == OnFail::ResetRemote && reconnect_s(world, rid) > 0 {
            reading.fail_next = Some(Role::Stopped);
        }
    }
    severity
}

/// The `reconnect_interval` of a connection in seconds; 0 when there is none.
pub(super) fn reconnect_s(world: &World<'_>, rid: Rid) -> i64 {
    let text = world
        .conf(rid)
        .and_then(|c| c.params.iter().flatten().find_map(|s| s.get("reconnect_interval")));
    text.and_then(|t| crate::values::millis(t)).map_or(0, |ms| (ms / 1000) as i64)
}
