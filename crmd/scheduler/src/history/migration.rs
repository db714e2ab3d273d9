//! Interprets the records of complete, partial and failed live migrations.
//!
//! A migration leaves records on two nodes. Records of one node are ordered by call id. Records of different nodes are
//! ordered by result time, or by transition number if the times are missing or equal.

use rota_cib::constraint::Role;
use rota_cib::status::{NodeState, OperationRecord, ResourceHistory};
use rota_types::OpKind;

use super::summary::{HistorySummary, active_role, status};
use crate::model::{NodeIdx, ResourceHealth, ResourceIdx, WorkingSet};
use crate::options::LiveRule;

/// The prefix of a Rota DC's UUID in transition keys. A fixed-width term number follows.
const DC_UUID_PREFIX: &str = "00000000-0000-4000-8000-";

pub(super) fn state_of<'a>(world: &WorkingSet<'a>, nid: NodeIdx) -> Option<&'a NodeState> {
    let node = &world.nodes[nid];
    world.cib.status.nodes.iter().find(|s| s.id == node.id || s.uname == node.name)
}

/// The resource's history on a node.
fn history_on<'a>(
    world: &WorkingSet<'a>,
    nid: NodeIdx,
    rid: ResourceIdx,
) -> Option<&'a ResourceHistory> {
    let name = &world.rscs[rid].history_id;
    state_of(world, nid)?.history.iter().find(|h| h.id == *name)
}

/// The transition number and DC UUID in an operation's transition key.
fn parse_transition_key(op: &OperationRecord) -> Option<(i64, &str)> {
    let key = op.transition_key.as_deref()?;
    let mut parts = key.splitn(4, ':');
    let (_action, number, _rc) = (parts.next()?, parts.next()?, parts.next()?);
    let number = number.parse().ok().filter(|n| *n >= 0)?;
    Some((number, parts.next()?))
}

/// Whether the operation `op` ran after `other`, which was recorded on another node.
fn is_newer(op: &OperationRecord, other: &OperationRecord) -> bool {
    match (op.last_rc_change, other.last_rc_change) {
        (Some(a), Some(b)) if a != b => return a > b,
        _ => {}
    }
    match (parse_transition_key(op), parse_transition_key(other)) {
        // Compare terms too: a new DC may stop the resource in the second in which the migration failed.
        (Some((a, x)), Some((b, y)))
            if x.starts_with(DC_UUID_PREFIX) && y.starts_with(DC_UUID_PREFIX) =>
        {
            (x, a) > (y, b)
        }
        (Some((a, x)), Some((b, y))) => x == y && a > b,
        _ => false,
    }
}

/// Whether a record supersedes an older migration: a start, stop or migration, or a monitor that found the resource
/// stopped.
fn supersedes_migration(op: &OperationRecord) -> bool {
    match op.kind() {
        OpKind::Monitor => op.rc == 7,
        OpKind::Start | OpKind::Stop | OpKind::MigrateTo | OpKind::MigrateFrom => {
            op.op_status != status::PENDING
        }
        _ => false,
    }
}

/// The `migrate_from` record of this migration.
fn migrate_from_record<'a>(
    target_history: &'a ResourceHistory,
    op: &OperationRecord,
) -> Option<&'a OperationRecord> {
    target_history
        .operations
        .iter()
        .filter(|o| {
            o.kind() == OpKind::MigrateFrom
                && o.migrate_source == op.migrate_source
                && o.migrate_target == op.migrate_target
        })
        .max_by_key(|o| o.call_id)
}

/// Whether the target has a state that is newer than the migration.
fn target_has_newer_state(
    target_history: Option<&ResourceHistory>,
    op: &OperationRecord,
    from: Option<&OperationRecord>,
) -> bool {
    target_history.is_some_and(|h| {
        h.operations.iter().filter(|o| supersedes_migration(o)).any(|o| match from {
            Some(from) => o.call_id > from.call_id,
            None => is_newer(o, op),
        })
    })
}

/// Whether the resource's state on a migration target is known. If not, the target is probed and nothing is assumed.
fn is_state_known(target_history: Option<&ResourceHistory>) -> bool {
    target_history
        .is_some_and(|h| h.operations.iter().any(|o| o.op_status != status::PENDING && o.rc != 193))
}

/// Determines where a resource is after a successful `migrate_to` on this node.
pub(super) fn unpack_migrate_to(
    world: &mut WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    op: &OperationRecord,
    summary: &mut HistorySummary,
    history: &ResourceHistory,
) {
    if op.migrate_source.is_none() {
        return;
    }
    let Some(target) = &op.migrate_target else { return };
    // A newer start, stop or `migrate_from` on the source supersedes the migration.
    let newer_on_source = history.operations.iter().any(|o| {
        o.call_id > op.call_id
            && matches!(o.kind(), OpKind::Start | OpKind::Stop | OpKind::MigrateFrom)
            && o.op_status == status::DONE
    });
    if newer_on_source {
        return;
    }
    let Some(&t) = world.node_by_name.get(target) else {
        // The target node has since been removed, so recover the resource from the source.
        summary.role = Role::Started;
        world.rscs[rid].condition.escalate(ResourceHealth::FailedMustStop);
        return;
    };
    let target_history = history_on(world, t, rid);
    let known = is_state_known(target_history);
    let from = target_history
        .and_then(|h| migrate_from_record(h, op))
        .filter(|o| o.op_status != status::PENDING);
    let newer_on_target = target_has_newer_state(target_history, op, from);
    match from {
        Some(from) if from.op_status == status::DONE && from.rc == 0 => {
            // The migration is complete except for the stop on the source (a dangling migration).
            summary.role = Role::Stopped;
            if !newer_on_target && !world.rscs[rid].dangling_migrations.contains(&nid) {
                world.rscs[rid].dangling_migrations.push(nid);
            }
        }
        Some(_) if world.nodes[t].status.online && !newer_on_target => {
            world.add_running(rid, t);
            summary.role = Role::Started;
        }
        // The state on the target is unknown and will be probed.
        None if !known && world.nodes[t].status.online => {
            summary.role = active_role(world, rid);
            // Stop the resource on the source, where a monitor would otherwise report a failure meanwhile.
            if world.options.applies(LiveRule::CompleteRecovery) {
                world.rscs[rid].condition.escalate(ResourceHealth::FailedMustStop);
            }
        }
        None if world.nodes[t].status.online && !newer_on_target => {
            // The migration is still in progress.
            world.add_running(rid, t);
            if world.nodes[nid].status.online {
                world.rscs[rid].migration_target = Some(t);
                world.rscs[rid].migration_source = Some(nid);
            } else {
                world.rscs[rid].migration_target = None;
            }
            summary.role = Role::Started;
        }
        Some(_) | None => {
            // The target is offline or has newer state without a completed migration, so recover the resource from the
            // source.
            summary.role = Role::Started;
            world.rscs[rid].condition.escalate(ResourceHealth::FailedMustStop);
        }
    }
}

/// Handles a failed `migrate_to`, after which the resource may nevertheless be active on the target.
pub(super) fn unpack_failed_migrate_to(
    world: &mut WorkingSet<'_>,
    rid: ResourceIdx,
    op: &OperationRecord,
) {
    let Some(target) = &op.migrate_target else { return };
    let Some(&t) = world.node_by_name.get(target) else { return };
    let target_history = history_on(world, t, rid);
    let known = is_state_known(target_history);
    let from = target_history.and_then(|h| migrate_from_record(h, op));
    if known && world.nodes[t].status.online && !target_has_newer_state(target_history, op, from) {
        world.add_running(rid, t);
    }
}

/// Handles a failed `migrate_from`, after which the resource may still be active on the source.
pub(super) fn unpack_failed_migrate_from(
    world: &mut WorkingSet<'_>,
    rid: ResourceIdx,
    op: &OperationRecord,
) {
    let Some(source) = &op.migrate_source else { return };
    let Some(&s) = world.node_by_name.get(source) else { return };
    let last = |kind: OpKind| {
        history_on(world, s, rid)
            .and_then(|h| h.operations.iter().filter(|o| o.kind() == kind).map(|o| o.call_id).max())
    };
    if last(OpKind::MigrateTo) > last(OpKind::Stop) && world.nodes[s].status.online {
        world.add_running(rid, s);
    }
}
