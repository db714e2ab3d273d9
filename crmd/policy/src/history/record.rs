//! Interprets individual operation records.

use rota_cib::constraint::Role;
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_ids::OpKind;

use super::failure::failure_expired;
use super::migrated::{migrated_away, state_of};
use super::on_fail::{failure, on_fail};
use super::reading::{OnFail, Reading, active_role, status, target_rc};
use crate::asked::LiveRule;
use crate::history::marks;
use crate::model::{Banned, Condition, Nid, Rid, World};

/// Orders records by call id. A pending record without one is the newest, unless its time is earlier.
pub(crate) fn in_time(a: &OperationRecord, b: &OperationRecord) -> std::cmp::Ordering {
    if a.call_id == b.call_id {
        return match (a.last_rc_change, b.last_rc_change) {
            (Some(x), Some(y)) => x.cmp(&y),
            _ => std::cmp::Ordering::Equal,
        };
    }
    match (a.call_id < 0, b.call_id < 0) {
        (true, false) => pending_after(a, b),
        (false, true) => pending_after(b, a).reverse(),
        _ => a.call_id.cmp(&b.call_id),
    }
}

/// Orders a record without a call id relative to another.
pub(super) fn pending_after(
    pending: &OperationRecord,
    other: &OperationRecord,
) -> std::cmp::Ordering {
    match (pending.last_rc_change, other.last_rc_change) {
        (Some(x), Some(y)) if x < y => std::cmp::Ordering::Less,
        _ => std::cmp::Ordering::Greater,
    }
}

/// Updates `reading` with the role and failure in one record.
pub(super) fn record(
    world: &mut World<'_>,
    nid: Nid,
    rid: Rid,
    op: &OperationRecord,
    reading: &mut Reading,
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
        under_way(world, op, reading);
        return;
    }
    let wanted = target_rc(op);
    let rc = rota_cib::status::state_of_exit(op.rc);
    if world.has_left(nid) {
        // The node left gracefully, so its resources are stopped.
        return;
    }
    let (mut result, mut why_role) = (op.op_status, None);
    if result == status::DONE || result == status::ERROR || result == status::NOT_SUPPORTED {
        (result, why_role) = judge(world, rid, op, rc, wanted);
    }
    let expired = failure_expired(world, nid, rid, op, result, rc);
    if expired {
        // An expired record no longer shows the state, so the resource may need another probe.
        if op.interval_ms > 0 {
            world.lapsed.insert((rid, nid, op.id.clone()));
        } else if leaves_the_role_open(op, history) && is_asked(world, nid) {
            reading.role = Role::Stopped;
            world.rscs[rid].known_on.retain(|node| *node != nid);
        }
        return;
    }
    // A probe with an unknown result leaves the state unknown.
    if !(probe && op.rc == 193) {
        known(world, nid, rid);
    }
    if let Some(role) = why_role {
        reading.role = role;
    }
    if op.interval_ms == 0 {
        reading.demotion_failed = kind == OpKind::Demote && result != status::DONE && rc != 7;
    }
    let tells_a_role = result == status::DONE || why_role.is_some();
    reading.role_is_open =
        !tells_a_role && (reading.role_is_open || probe || marks::role_is_uncertain(op));
    conclude(world, op, reading, result, history);
    if marks::monitor_recovered(op) {
        // Replay the monitor's later success, whose record is gone.
        success(world, op, reading, op.expected_rc(), history);
    }
}

/// Whether this is a role change and all other records are monitors. Their results may predate it, and trusting an old
/// "unpromoted" would allow a second promotion.
fn leaves_the_role_open(op: &OperationRecord, history: &ResourceHistory) -> bool {
    matches!(op.kind(), OpKind::Promote | OpKind::Demote)
        && history.operations.iter().all(|one| one.interval_ms > 0 || one.call_id == op.call_id)
}

/// Whether a node can be probed.
fn is_asked(world: &World<'_>, nid: Nid) -> bool {
    let node = &world.nodes[nid];
    node.found.online && node.discovery && world.opts.startup_probes
}

/// Applies an unexpired record whose effective status is `result`.
fn conclude(
    world: &mut World<'_>,
    op: &OperationRecord,
    reading: &mut Reading,
    result: i32,
    history: &ResourceHistory,
) {
    let (rid, nid) = (reading.rid, reading.nid);
    let (wanted, rc) = (target_rc(op), rota_cib::status::state_of_exit(op.rc));
    // A missing agent cannot be ignored.
    let ignored = result != status::DONE && op.op_status != status::NOT_INSTALLED && {
        let severity = on_fail(world, nid, rid, op);
        severity == OnFail::Ignore
            || (severity == OnFail::RestartContainer && op.kind() == OpKind::Stop)
    };
    match result {
        _ if ignored => {
            success(world, op, reading, wanted.unwrap_or(0), history);
            world.rscs[rid].failure_ignored = true;
        }
        status::DONE => success(world, op, reading, rc, history),
        _ => {
            failure(world, nid, rid, op, reading, rc);
            ban_for_error(world, reading, result);
        }
    }
}

/// A hard error bans the resource from the node, a fatal one from all nodes.
pub(super) fn ban_for_error(world: &mut World<'_>, reading: &Reading, result: i32) {
    let target = world.instance_top(reading.rid);
    match result {
        status::ERROR_FATAL => {
            for nid in world.nodes.ids() {
                world.ban(target, nid, Banned::HardError);
            }
        }
        // The content of a bundle replica has no other node: its fail count decides.
        status::NOT_INSTALLED | status::ERROR_HARD if !world.is_inside_of_replica(reading.rid) => {
            world.ban(target, reading.nid, Banned::HardError);
        }
        _ => {}
    }
}

/// Applies the record of a pending operation.
fn under_way(world: &mut World<'_>, op: &OperationRecord, reading: &mut Reading) {
    let (rid, nid) = (reading.rid, reading.nid);
    // A pending record expires like a failure if the node can be probed again. The DC's records of in-flight actions
    // have no time and never expire.
    let may_be_old = op.last_rc_change.is_some() && is_asked(world, nid);
    if may_be_old && failure_expired(world, nid, rid, op, op.op_status, op.rc) {
        return;
    }
    // Only these pending operations imply the resulting state.
    if matches!(op.kind(), OpKind::Start | OpKind::Promote) {
        known(world, nid, rid);
    }
    pending(world, nid, rid, op, reading);
}

/// Marks the resource's state on this node as known.
fn known(world: &mut World<'_>, nid: Nid, rid: Rid) {
    if !world.rscs[rid].known_on.contains(&nid) {
        world.rscs[rid].known_on.push(nid);
    }
}

/// Compares the exit code with the expected one. Returns the effective status, and the role if the code implies one.
pub(super) fn judge(
    world: &World<'_>,
    rid: Rid,
    op: &OperationRecord,
    rc: i32,
    wanted: Option<i32>,
) -> (i32, Option<Role>) {
    let kind = op.kind();
    let probe = op.is_probe();
    // An administrator may have stopped an unmanaged resource.
    let unmanaged = !world.rscs[rid].meta.managed || world.rscs[rid].maintenance;
    match rc {
        0 => {
            if probe && wanted.is_some_and(|w| w != 0 && w != 7) {
                return (status::DONE, None);
            }
            match wanted {
                Some(w) if w != 0 && !probe => (status::ERROR, None),
                _ => (status::DONE, None),
            }
        }
        7 => {
            let looked = kind == OpKind::Monitor || kind == OpKind::Start;
            // A stop succeeds only with exit code 0 ("Pacemaker Administration", "Actions").
            if probe || wanted == Some(7) || (unmanaged && looked) {
                (status::DONE, Some(Role::Stopped))
            } else {
                (status::ERROR, None)
            }
        }
        8 => {
            if probe || wanted == Some(8) {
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

pub(super) fn pending(
    world: &mut World<'_>,
    nid: Nid,
    rid: Rid,
    op: &OperationRecord,
    reading: &mut Reading,
) {
    match op.kind() {
        OpKind::Start => {
            world.rscs[rid].start_pending = true;
            if reading.role < Role::Started {
                reading.role = active_role(world, rid);
            }
        }
        OpKind::Promote => reading.role = Role::Promoted,
        OpKind::MigrateTo if world.nodes[nid].found.unclean => {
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
                if !done && world.nodes[t].found.online {
                    // It counts as active there, and is stopped before it starts anywhere.
                    world.add_running(rid, t);
                    let active = active_role(world, rid);
                    let rsc = &mut world.rscs[rid];
                    rsc.migration_source = Some(nid);
                    rsc.role = rsc.role.max(active);
                    rsc.condition.add(Condition::Doomed);
                }
            }
        }
        _ => {}
    }
    let record_pending = world
        .op_conf(rid, &op.operation, op.interval_ms)
        .is_none_or(|o| rota_cib::options::RECORD_PENDING.of(&o.options));
    // A pending probe must not hide an operation that is pending on another node.
    if world.rscs[rid].pending_task.is_none() && record_pending && !op.is_probe() {
        world.rscs[rid].pending_task = Some((op.operation.clone(), nid));
    }
}

pub(super) fn success(
    world: &mut World<'_>,
    op: &OperationRecord,
    reading: &mut Reading,
    rc: i32,
    history: &ResourceHistory,
) {
    let (rid, nid) = (reading.rid, reading.nid);
    let mut clears = false;
    reading.promotion_failed = false;
    if rc == 7 {
        // An expected "not running" determines the state, whatever the operation.
        reading.role = Role::Stopped;
        forgive(world, rid, reading);
        return;
    }
    let promoted = rc == 8;
    if promoted {
        reading.role = Role::Promoted;
    }
    match op.kind() {
        OpKind::Monitor => {
            let same = reading
                .last_failure
                .as_ref()
                .is_some_and(|(name, every)| *name == op.operation && *every == op.interval_ms);
            clears = same;
            if !promoted && reading.role < Role::Started {
                reading.role = active_role(world, rid);
            }
        }
        OpKind::Start => {
            reading.role = active_role(world, rid);
            world.rscs[rid].just_started = true;
            clears = true;
        }
        OpKind::Stop => {
            reading.hopeless = false;
            reading.role = Role::Stopped;
            clears = true;
        }
        OpKind::Promote => {
            reading.role = Role::Promoted;
            clears = true;
        }
        OpKind::Demote => {
            // A demote recovers from a failure of the promoted role, but not of the resource itself.
            clears = reading.on_fail == OnFail::Demote || marks::follows_recovery(op);
            reading.role = Role::Unpromoted;
            world.rscs[rid].just_started = false;
        }
        OpKind::MigrateFrom => {
            reading.role = Role::Started;
            clears = true;
        }
        OpKind::MigrateTo => migrated_away(world, nid, rid, op, reading, history),
        _ => {
            if reading.role < Role::Started && !promoted {
                reading.role = active_role(world, rid);
            }
        }
    }
    // A successful monitor without a restart does not cancel fencing.
    let is_fenced_for_it = reading.on_fail == OnFail::Fence && op.kind() == OpKind::Monitor;
    if clears && !is_fenced_for_it {
        forgive(world, rid, reading);
    }
}

/// Clears the response to earlier failures after a success, unless it needs a cleanup or affects the node.
pub(super) fn forgive(world: &World<'_>, rid: Rid, reading: &mut Reading) {
    match reading.on_fail {
        // With `reconnect_interval`, the failure applies until the interval has passed.
        OnFail::ResetRemote if super::on_fail::reconnect_s(world, rid) > 0 => {}
        OnFail::Fence if !world.asked.applies(LiveRule::NoLateFencing) => {}
        OnFail::Stop | OnFail::Ban | OnFail::Standby => {}
        // A node that was spared for quorum must not be fenced later for a failure that has been recovered.
        OnFail::Fence
        | OnFail::Ignore
        | OnFail::Demote
        | OnFail::Recover
        | OnFail::RestartContainer
        | OnFail::Block
        | OnFail::ResetRemote => {
            reading.on_fail = OnFail::Ignore;
            reading.fail_next = None;
        }
    }
}
