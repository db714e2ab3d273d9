//! Applies the logged requests and results of resource operations.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::change::{Change, OperationFilter};
use rota_execution::executor::{Definition, OperationResult, Report};
use rota_instance::{Op, ProbeCause};
use rota_types::{Incarnation, NodeId, OpKind, Text, WallTime, strip_instance_suffix};

use super::changes::{change_cib, change_cib_all};
use super::remote_nodes;
use crate::cib;
use crate::protocol::entry::ConfirmStopped;
use crate::protocol::entry::{DispatchRequest, ExecutorEvent, Member};
use crate::state::cib_store::CibStore;
use crate::state::host_lists::HostLists;
use crate::state::instances::{InstanceReader, Instances};
use crate::state::notifications::Notifications;
use crate::state::{ApplyError, ClusterState, OperationOutcome, StateChange};
use crate::table::Key;

pub(super) fn dispatch(
    state: &mut ClusterState,
    request: &DispatchRequest,
) -> Result<(), ApplyError> {
    let is_target_lost = matches!(request.intent.op, Op::MigrateTo(node) if state.is_lost(node));
    if request.intent.op != Op::Promote {
        return Instances::new(state).dispatch(request, is_target_lost);
    }
    state.check_promotion_hold(&request.key)?;
    Instances::new(state).dispatch(request, is_target_lost)?;
    state.end_overridden_holds(&request.key);
    Ok(())
}

pub(super) fn apply_report(
    state: &mut ClusterState,
    report: &Report,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    match (Instances::new(state).apply_report(report, state_changes)?, &report.result) {
        (Some(key), Some(result)) => propagate_result(state, &key, result, at, state_changes),
        _ => Ok(()),
    }
}

/// Applies a result's effects outside the instance table, such as fail counts, notifications and shutdown locks.
pub(in crate::state) fn propagate_result(
    state: &mut ClusterState,
    key: &Key,
    result: &OperationResult,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    state.fencing_costs.record_stop_result(result, at);
    state.release_regained_promotions();
    track_notifications(state, result);
    HostLists::new(state).record_result(&key.name, result);
    let ended = if result.is_unexpected() {
        OperationOutcome::Unexpected
    } else {
        OperationOutcome::Expected
    };
    let operation = result.record.key.clone().unwrap_or_default();
    state_changes.push(StateChange::Operation {
        order: result.order,
        node: result.node.clone(),
        key: operation,
        ended,
    });
    if let Some(since) = cib::shutdown_lock_time(&state.cib, key.node, result) {
        CibStore::new(state).write_row_to_cib_history(key, Some(since), at);
    }
    let changes = if result.is_failure() {
        cib::count_failure(&state.cib, key.node, result).to_vec()
    } else if result.record.kind() == OpKind::Promote {
        cib::clear_offline_scores(&state.cib, strip_instance_suffix(&key.name), |id| {
            state.incarnation_of(id).is_some()
        })
    } else {
        Vec::new()
    };
    change_cib_all(state, changes, at)
}

fn track_notifications(state: &mut ClusterState, result: &OperationResult) {
    // Skip incarnations that have ended; their successors need no notification.
    let is_live = |node: &Member| state.incarnation_of(node.id).is_some() || state.is_lost(node.id);
    let deliverable = result.post_notifications.as_deref().cloned().and_then(|mut notices| {
        notices.retain(|node, _| state.node_named(node).is_some_and(is_live)).then_some(notices)
    });
    Notifications::new(state).record_result(result, deliverable);
}

pub(super) fn apply_executor_event(
    state: &mut ClusterState,
    node: NodeId,
    event: &ExecutorEvent,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    match event {
        ExecutorEvent::Registered { incarnation, reprobe, running } => {
            if !state.is_member(node, *incarnation)
                || state.unregistered_members().all(|it| it != node)
            {
                return Err(ApplyError::OutdatedRegistration);
            }
            register_executor(state, (node, *incarnation), *reprobe, running, at)?;
            super::tickets::on_registration(state, node, reprobe.is_none(), at, state_changes)?;
            if reprobe.is_none() {
                return Ok(());
            }
        }
        ExecutorEvent::AssumedDown(incarnation)
            if state.node_state(node).lost() == Some(*incarnation) =>
        {
            Instances::new(state).abandon_intents(node);
        }
        ExecutorEvent::AssumedDown(_) => return Ok(()),
        ExecutorEvent::HistoryDeleted(name) => {
            change_cib(state, &history_deletion(node, name, OperationFilter::All), at)?;
            let rows = Instances::new(state).delete_history(&Key { node, name: name.clone() });
            // Rewrite all of the resource's histories: the CIB deletion also removed its numbered instances.
            rows.iter()
                .for_each(|key| CibStore::new(state).write_row_to_cib_history(key, None, at));
        }
    }
    state_changes.push(StateChange::Status);
    Ok(())
}

/// Registers a daemon as the executor of the node's operations. See [`ExecutorEvent::Registered`].
pub(super) fn register_executor(
    state: &mut ClusterState,
    (node, daemon): (NodeId, Incarnation),
    reprobe: Option<ProbeCause>,
    running: &BTreeMap<Text, Vec<Arc<Definition>>>,
    at: WallTime,
) -> Result<(), ApplyError> {
    Instances::new(state).register_executor(node, daemon, running);
    let Some(cause) = reprobe else { return Ok(()) };
    for key in state.instances.keys_on(node) {
        Instances::new(state).request_probe(&key, cause);
        if cause == ProbeCause::Refresh {
            change_cib(state, &history_deletion(node, &key.name, OperationFilter::Failures), at)?;
        }
    }
    Ok(())
}

/// Updates the CIB's operation history from the instance table rows that a log entry has changed.
pub(crate) fn write_changed_rows_to_cib(
    state: &mut ClusterState,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) {
    if !state.instance_table().has_changes() {
        return;
    }
    remote_nodes::mark_stopped_guests_fenced(state, at, state_changes);
    remote_nodes::adopt_guest_connections(state);
    let changed = Instances::new(state).take_changes();
    changed.iter().for_each(|key| CibStore::new(state).write_row_to_cib_history(key, None, at));
    // Report a missing probe first, so that the DC dispatches nothing more from its outdated transition.
    if changed.iter().any(|key| InstanceReader::new(state).lacks_probe(key)) {
        state_changes.insert(0, StateChange::ProbeDue);
    }
    state_changes.push(StateChange::Instances(changed));
}

fn history_deletion(node: NodeId, resource: &Text, filter: OperationFilter) -> Change {
    Change::ForgetOperations {
        resource: resource.clone(),
        node: Some(cib::node_uuid(node)),
        filter,
    }
}

/// Applies an administrator's confirmation that a resource is stopped on a node.
pub(super) fn confirm_stopped(
    state: &mut ClusterState,
    ConfirmStopped { resource, node, .. }: &ConfirmStopped,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let member = state.node_named(node).cloned();
    let member = member.ok_or_else(|| ApplyError::UnknownNode { node: node.clone() })?;
    if state.is_lost(member.id) {
        return Err(ApplyError::NodeIsUnclean { node: member.name });
    }
    Instances::new(state).confirm_stopped(resource, &member, at)?;
    state_changes.push(StateChange::ProbeDue);
    Ok(())
}
