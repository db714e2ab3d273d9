//! A Cib that is to be planned with: as it will be when what is under way has ended.

use std::collections::BTreeMap;

use rota_cib::change::{Change, RecordedOperation};
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_cib::{Cib, Config};
use rota_executor::action_request::ActionRequest;
use rota_ids::{NodeName, Text, WallTime, strip_instance_suffix};
use rota_transition::{OpKey, ResourceOp};

use super::records::{blank_record, is_watched_at_most, name_reload, transition_key};
use super::roles::{RELOAD, found_at_worst, keep_recovered, keep_through_reload};

/// Writes an operation that may be under way into a Cib that is to be planned with, as pending.
///
/// Only what changes where the resource may be active: whether anything else was done is not known.
///
/// It is under way now, so it has the time of now, or of what is newest there by the node's own
/// clock: a record without a time, or with the time of its beginning, would be taken for a failure
/// that has expired where there is a `failure-timeout`, and for older than what it follows.
pub fn write_pending(
    cib: &mut Cib,
    node: &NodeName,
    op: &ResourceOp,
    order: Option<&ActionRequest>,
    now: WallTime,
) {
    if !matches!(op.operation.as_str(), "start" | "promote" | "migrate_to" | "migrate_from") {
        return;
    }
    let Some(history) = history_for(cib, node, op) else { return };
    let record = OperationRecord {
        last_rc_change: Some(newest_change(history, now)),
        id: format!("{}_pending_0", op.resource).into(),
        rc: 193,
        op_status: -1,
        call_id: -1,
        ..blank_record(node, op, transition_key(op, order))
    };
    history.operations.push(record);
}

/// Writes an operation under way into a Cib that is to be planned with, as ended well.
pub fn write_done(
    cib: &mut Cib,
    node: &NodeName,
    op: &ResourceOp,
    order: Option<&ActionRequest>,
    now: WallTime,
) {
    if op.is_notification() || op.is_probe {
        return;
    }
    let Some(state) = cib.status.nodes.iter().find(|state| state.uname == node.0) else { return };
    // Its answer will not be believed: see [`super::says_too_little`]. (A service stayed stopped: its failure had
    // expired while a monitor of it was under way.)
    if op.interval > 0 && op.operation == "monitor" && is_watched_at_most(state, &op.resource) {
        return;
    }
    if op.operation == RELOAD && super::reload_would_mislead(cib, node, &op.resource) {
        return;
    }
    let id = state.id.clone();
    let history = state.history.iter().find(|history| history.id == op.resource);
    let (time, call) = history.map_or((now.0, 1), |history| {
        let call = history.operations.iter().map(|record| record.call_id).max();
        (newest_change(history, now), call.unwrap_or(0) + 1)
    });
    let mut done = op.clone();
    name_reload(&mut done);
    let mut record = OperationRecord {
        rc: op.expected_rc,
        op_status: 0,
        call_id: call,
        last_run: (op.interval == 0).then_some(time),
        last_rc_change: Some(time),
        ..blank_record(node, &done, transition_key(op, order))
    };
    if let Some(history) = history {
        keep_through_reload(history, &mut record);
    }
    let resource = ResourceHistory {
        id: op.resource.clone(),
        class: Some(op.class.clone()),
        provider: op.provider.clone(),
        agent: Some(op.agent.clone()),
        ..ResourceHistory::default()
    };
    let mut change =
        Change::RecordOperation(Box::new(RecordedOperation { node: id, resource, record }));
    keep_recovered(cib, std::slice::from_mut(&mut change));
    // A record is never refused.
    let _ = rota_cib::change::apply(cib, &change, now);
}

/// Writes into a Cib that is to be planned with that an operation is no longer repeated.
pub fn write_ended(cib: &mut Cib, node: &NodeName, key: &OpKey) {
    let Some(state) = cib.status.nodes.iter_mut().find(|state| state.uname == node.0) else {
        return;
    };
    for history in state.history.iter_mut().filter(|history| history.id == key.resource) {
        let is_it = |record: &OperationRecord| {
            record.operation == key.operation && record.interval_ms == key.interval
        };
        super::settling::mark_settled(history);
        history.operations.retain(|record| !is_it(record));
    }
}

pub(super) fn newest_change(history: &ResourceHistory, now: WallTime) -> i64 {
    let times = history.operations.iter().filter_map(|record| record.last_rc_change);
    times.max().map_or(now.0, |newest| newest.max(now.0))
}

/// What a node has on record of a resource; made if there is nothing.
pub(super) fn history_for<'c>(
    cib: &'c mut Cib,
    node: &NodeName,
    op: &ResourceOp,
) -> Option<&'c mut ResourceHistory> {
    let state = cib.status.nodes.iter_mut().find(|state| state.uname == node.0)?;
    let at = state.history.iter().position(|history| history.id == op.resource);
    let at = at.unwrap_or_else(|| {
        state.history.push(ResourceHistory {
            id: op.resource.clone(),
            class: Some(op.class.clone()),
            provider: op.provider.clone(),
            agent: Some(op.agent.clone()),
            ..ResourceHistory::default()
        });
        state.history.len() - 1
    });
    state.history.get_mut(at)
}

/// Whether anything is known of what a resource did on a node.
pub fn has_history(cib: &Cib, node: &NodeName, resource: &Text) -> bool {
    let mut states = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    states.any(|state| state.history.iter().any(|history| history.id == *resource))
}

/// Whether a resource is up on a node as far as its history there says, and nothing that failed is the last of
/// it: a failure that has expired is no history, and what it left is there all the same.
pub fn is_up_by_history(cib: &Cib, node: &NodeName, resource: &Text) -> bool {
    let mut states = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    let is_up = |one: &ResourceHistory| {
        let last = last_once(&one.operations);
        one.id == *resource
            && seems_active(&one.operations)
            && last.is_some_and(|last| !last.has_failed())
    };
    states.any(|state| state.history.iter().any(is_up))
}

/// The last operation on record that was not repeated.
pub(super) fn last_once(operations: &[OperationRecord]) -> Option<&OperationRecord> {
    operations.iter().filter(|op| op.interval_ms == 0).max_by_key(|op| op.call_id)
}

/// Whether the last look at a resource could not even begin, for want of the agent or of what it needs: it runs
/// nowhere then that anybody knows of, and the policy engine leaves it alone. (A host that had left in peace was
/// shot for a configuration file that it does not have.)
pub fn had_nothing_to_look_with(operations: &[OperationRecord]) -> bool {
    const INVALID_PARAMETER: i32 = 2;
    let last = last_once(operations);
    last.is_some_and(|last| last.operation == "monitor" && last.rc == INVALID_PARAMETER)
}

/// Whether what is on record last may have left a resource active.
pub fn seems_active(operations: &[OperationRecord]) -> bool {
    const NOT_INSTALLED: i32 = 5;
    const NOT_RUNNING: i32 = 7;
    let Some(last) = last_once(operations) else { return false };
    match last.operation.as_str() {
        "stop" | "migrate_to" => last.has_failed(),
        "monitor" => !matches!(last.rc, NOT_INSTALLED | NOT_RUNNING),
        _ => true,
    }
}

/// Whether a recurring look has failed since anything else was done, and not by finding nothing: one of the stopped
/// role has found what somebody began by hand. (The host left with it, and it was started on another one.)
pub fn was_sighted(operations: &[OperationRecord]) -> bool {
    const NOT_RUNNING: i32 = 7;
    let since = last_once(operations).map(|last| last.call_id);
    let mut looks = operations.iter().filter(|op| op.interval_ms > 0 && Some(op.call_id) > since);
    looks.any(|look| look.has_failed() && look.rc != NOT_RUNNING)
}

/// What speaks for a resource being active on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    /// Something was tried there that may have left it active.
    Faint,
    /// It was seen to run.
    Up,
}

/// The primitives of which the history of a node has any sign, be it among those that were `forgotten`.
pub fn signs(
    cib: &Cib,
    node: &NodeName,
    forgotten: Option<&Vec<ResourceHistory>>,
) -> BTreeMap<Text, Sign> {
    let states = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    let mut signs = BTreeMap::new();
    for one in states.flat_map(|state| &state.history).chain(forgotten.into_iter().flatten()) {
        let operations = &one.operations;
        let is_active = seems_active(operations) && !had_nothing_to_look_with(operations);
        if is_active || was_sighted(operations) {
            let is_up = is_active && last_once(operations).is_some_and(|last| !last.has_failed());
            let known = signs.entry(strip_instance_suffix(&one.id).into()).or_insert(Sign::Faint);
            *known = if is_up { Sign::Up } else { *known };
        }
    }
    signs
}

/// Records a resource as found running on a node.
pub fn write_found(cib: &mut Cib, node: &NodeName, what: ResourceHistory) {
    let history = found(&cib.config, what);
    super::replace_history(cib, node, history);
}

/// A history that says nothing but that the resource was found running.
pub(super) fn found(config: &Config, what: ResourceHistory) -> ResourceHistory {
    let found = OperationRecord {
        id: format!("{}_last_0", what.id).into(),
        key: Some(format!("{}_monitor_0", what.id).into()),
        operation: "monitor".into(),
        rc: found_at_worst(config, &what.id),
        call_id: 1,
        ..OperationRecord::default()
    };
    ResourceHistory { operations: vec![found], ..what }
}

/// Writes down whatever nobody has looked for on a node as found running there, or `all` that is
/// configured.
pub fn write_unknown(cib: &mut Cib, node: &NodeName, all: bool) {
    let is_known = |id: &Text| {
        let mut states = cib.status.nodes.iter().filter(|state| state.uname == node.0);
        states.any(|state| {
            state.history.iter().any(|history| strip_instance_suffix(&history.id) == id)
        })
    };
    let resources = cib.config.resources.iter().flat_map(|resource| resource.primitives());
    let unknown: Vec<ResourceHistory> = resources
        .filter(|one| all || !is_known(&one.id))
        .filter_map(|one| {
            let mut templates = cib.config.templates.iter();
            let template = templates.find(|t| Some(&t.id) == one.template.as_ref());
            let class = one.class.as_ref().or(template.and_then(|t| t.class.as_ref()))?;
            Some(ResourceHistory {
                id: one.id.clone(),
                class: Some(class.as_str().into()),
                provider: one.provider.clone().or(template.and_then(|t| t.provider.clone())),
                agent: one.agent.clone().or(template.and_then(|t| t.agent.clone())),
                ..ResourceHistory::default()
            })
        })
        .filter(|what| what.class.as_deref() != Some("stonith"))
        .collect();
    for what in unknown {
        write_found(cib, node, what);
    }
}
