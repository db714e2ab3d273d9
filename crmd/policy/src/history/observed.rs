//! Reads an instance from the instance table. The table says what the state is; this decides what its
//! failures call for.

use rota_cib::constraint::Role;
use rota_cib::status::{OperationRecord, operation_key, state_of_exit};
use rota_ids::{NodeName, OpKind, Text};

use super::failure::failure_expired;
use super::on_fail::{note_failure, on_fail, weigh};
use super::reading::{OnFail, Reading, active_role, status, target_rc};
use super::record::{ban_for_error, forgive, judge};
use crate::model::{Condition, World};
use crate::observed::{Observed, ObservedRole, ProbeNeed, Unfinished};

/// Fills in `reading`; `ops` are in call order. Returns whether the state is known without a probe.
pub(super) fn read(
    world: &mut World<'_>,
    reading: &mut Reading,
    (name, observed): (&Text, &Observed),
    ops: &[&OperationRecord],
) -> bool {
    let (rid, nid) = (reading.rid, reading.nid);
    if world.has_left(nid) {
        return false;
    }
    reading.role = match observed.role {
        ObservedRole::Stopped => Role::Stopped,
        ObservedRole::Started | ObservedRole::Uncertain => active_role(world, rid),
        ObservedRole::Promoted => Role::Promoted,
    };
    reading.role_is_open = observed.role == ObservedRole::Uncertain;
    let mut needs_probe = observed.probe == ProbeNeed::Now;
    for op in ops {
        let (rc, is_open) = (state_of_exit(op.rc), observed.open_failures.contains(&op.call_id));
        let result = match op.op_status {
            status::DONE | status::ERROR | status::NOT_SUPPORTED => {
                judge(world, rid, op, rc, target_rc(op)).0
            }
            other => other,
        };
        if failure_expired(world, nid, rid, op, result, rc) {
            needs_probe |=
                (is_open || op.is_probe()) && observed.probe == ProbeNeed::IfFailureExpires;
            if is_open && op.interval_ms > 0 {
                world.lapsed.insert((rid, nid, operation_key(name, &op.operation, op.interval_ms)));
            }
        } else if result != status::DONE {
            respond(world, reading, op, result, is_open);
        } else if is_open && rc == 7 {
            // An administrator has stopped an unmanaged resource.
            reading.role = Role::Stopped;
        }
    }
    // The history of a stopped orphan is deleted instead.
    let rsc = &world.rscs[rid];
    needs_probe &= !(rsc.orphan && rsc.parent.is_none() && observed.role == ObservedRole::Stopped);
    if needs_probe && world.nodes[nid].found.online {
        if observed.role != ObservedRole::Stopped {
            world.asked.doubted.insert((name.clone(), NodeName(world.nodes[nid].name.clone())));
        }
        // The probe expects nothing there, and aborts the transition otherwise. An instance of a
        // formerly unique clone is probed under its old name only while it counts as active.
        if !(world.rscs[rid].anonymous && name.contains(':')) {
            reading.role = Role::Stopped;
        }
        return false;
    }
    if !needs_probe && !world.rscs[rid].known_on.contains(&nid) {
        world.rscs[rid].known_on.push(nid);
    }
    resume(world, reading, observed.unfinished.as_ref());
    true
}

fn respond(
    world: &mut World<'_>,
    reading: &mut Reading,
    op: &OperationRecord,
    result: i32,
    is_open: bool,
) {
    let (rid, nid) = (reading.rid, reading.nid);
    // A missing agent cannot be ignored, and a failed probe leaves no state to continue with.
    // The table adopts the parameters of a failed reload only if that operation is configured.
    let is_default =
        op.kind() == OpKind::ReloadAgent && world.op_conf(rid, &op.operation, 0).is_none();
    let may_ignore = op.op_status != status::NOT_INSTALLED && !op.is_probe() && !is_default;
    if may_ignore && on_fail(world, nid, rid, op) == OnFail::Ignore {
        world.rscs[rid].failure_ignored = true;
        return;
    }
    let before = (reading.on_fail, reading.fail_next);
    let severity = weigh(world, op, reading);
    reading.on_fail = reading.on_fail.max(if may_ignore { severity } else { OnFail::Recover });
    ban_for_error(world, reading, result);
    if !is_open {
        forgive(world, rid, reading);
        if reading.on_fail < before.0 {
            (reading.on_fail, reading.fail_next) = before;
        }
        return;
    }
    note_failure(world, op, reading);
    if op.kind() == OpKind::Demote && reading.role == Role::Promoted {
        // Demoting it again would fail again, so it is stopped, if anything can be done at all.
        reading.demotion_failed = true;
        if severity == OnFail::Block {
            reading.fail_next = Some(Role::Stopped);
        } else if world.rscs[rid].is_managed() && !world.nodes[nid].maintenance {
            reading.role = Role::Unpromoted;
        }
    }
}

fn resume(world: &mut World<'_>, reading: &mut Reading, unfinished: Option<&Unfinished>) {
    let (rid, nid) = (reading.rid, reading.nid);
    match unfinished {
        None => {}
        Some(Unfinished::SourceCleanup) => {
            reading.role = Role::Stopped;
            world.rscs[rid].dangling.push(nid);
        }
        Some(Unfinished::MigrationTo(target)) => {
            world.rscs[rid].migration_source = Some(nid);
            world.rscs[rid].migration_target = world.node_by_name.get(target).copied();
        }
        Some(Unfinished::Restart) => world.rscs[rid].condition.add(Condition::Broken),
    }
}
