//! Records operation results and fail counts in the CIB.

use rota_cib::change::{Change, NewValue, OperationFilter, RecordedOperation};
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_cib::{Cib, failures, zone};
use rota_execution::executor::OperationResult;
use rota_execution::transition::{ResourceOp, Task};
use rota_types::{NodeId, NodeName, OpKind, Text, WallTime, strip_instance_suffix};

use super::{INFINITY, cluster_property, is_single_instance, node_uuid, set_attribute};

/// The changes that record a result and, after a failure, the fail count.
pub fn changes_for_result(cib: &Cib, node: NodeId, result: &OperationResult) -> Vec<Change> {
    if !result.recorded {
        return Vec::new();
    }
    let resource = ResourceHistory {
        id: result.resource.clone(),
        class: Some(result.class.clone()),
        provider: result.provider.clone(),
        agent: Some(result.agent.clone()),
        ..ResourceHistory::default()
    };
    let recorded =
        RecordedOperation { node: node_uuid(node), resource, record: result.record.clone() };
    let mut changes = vec![Change::RecordOperation(Box::new(recorded))];
    if result.is_failure() {
        changes.extend(count_failure(cib, node, result));
    }
    changes
}

/// Updates the fail count. A failed stop sets it to INFINITY; so does a failed start, unless `start-failure-is-fatal`
/// is false.
pub fn count_failure(cib: &Cib, node: NodeId, result: &OperationResult) -> [Change; 2] {
    let operation = &result.record.operation;
    let interval = result.record.interval_ms;
    let at = result.record.last_rc_change.unwrap_or_default();
    let is_fatal = match OpKind::from_name(operation) {
        OpKind::Stop => true,
        // Evaluate the property's rules in UTC, so that all replicas get the same result.
        OpKind::Start => cluster_property(cib, "start-failure-is-fatal", WallTime(at), &zone::UTC)
            .and_then(|value| rota_cib::value::parse_bool(&value))
            .unwrap_or(true),
        _ => false,
    };
    let value = if is_fatal { NewValue::Set(INFINITY.into()) } else { NewValue::Add(1) };
    let count = failures::fail_count_name(&result.resource, operation, interval);
    let time = failures::last_failure_name(&result.resource, operation, interval);
    [
        set_attribute(node_uuid(node), count, value),
        set_attribute(node_uuid(node), time, NewValue::Set(at.to_string().into())),
    ]
}

/// Counts a failure that has no operation result, such as that of `multiple-active=stop_only`.
pub(crate) fn count_detected_failure(
    op: &ResourceOp,
    operation: &str,
    node: NodeId,
    now: WallTime,
) -> Vec<Change> {
    let set = |name, value: i64| {
        set_attribute(node_uuid(node), name, NewValue::Set(value.to_string().into()))
    };
    vec![
        set(failures::last_failure_name(&op.resource, operation, 0), now.0),
        set(failures::fail_count_name(&op.resource, operation, 0), 1),
    ]
}

/// The changes for a task that only edits the CIB.
pub fn changes_for_task(task: &Task, node: Option<NodeId>, cib: &Cib) -> Vec<Change> {
    let node = node.map(node_uuid);
    let forget = |resource: &Text, filter: OperationFilter| {
        // Instances of a unique clone have their own fail counts, even if the clone is anonymous by now.
        let states = cib.status.nodes.iter().filter(|state| node.as_ref() == Some(&state.id));
        let instances = states.flat_map(|state| failures::instances_with_failures(state, resource));
        let names = instances.chain([resource.clone()]);
        let forgets = |resource| {
            let (node, filter) = (node.clone(), filter.clone());
            Change::ForgetOperations { resource, node, filter }
        };
        names.map(forgets).collect()
    };
    match task {
        Task::ClearFailures { resource, operation: None } => {
            forget(resource, OperationFilter::Failures)
        }
        Task::ClearFailures { resource, operation: Some((operation, interval)) } => {
            let operation = operation.clone();
            let interval_ms = Some(*interval);
            forget(resource, OperationFilter::FailuresOf { operation, interval_ms })
        }
        Task::DeleteHistory { resource, .. } | Task::LiftShutdownLock { resource } => {
            forget(resource, OperationFilter::All)
        }
        Task::Maintenance { on } => {
            let value = NewValue::Set(if *on { "true" } else { "false" }.into());
            node.map(|node| set_attribute(node, "#node-in-maintenance".into(), value))
                .into_iter()
                .collect()
        }
        Task::Pseudo { .. }
        | Task::Resource(_)
        | Task::Cancel { .. }
        | Task::Fence { .. }
        | Task::Shutdown => Vec::new(),
    }
}

/// The start time of the `shutdown-lock` that a successful stop during node shutdown creates, if any.
pub fn shutdown_lock_time(cib: &Cib, node: NodeId, result: &OperationResult) -> Option<i64> {
    if result.record.kind() != OpKind::Stop || result.is_unexpected() || result.class == "stonith" {
        return None;
    }
    let id = node_uuid(node);
    let own = cib.status.nodes.iter().filter(|state| state.id == id);
    let requested_at = own.flat_map(|state| &state.attributes).find_map(|set| set.get("shutdown"));
    let since = requested_at?.parse::<i64>().ok().filter(|at| *at > 0)?;
    // Evaluate the property's rules in UTC, so that all replicas get the same result.
    let locks = rota_cib::value::parse_bool(&cluster_property(
        cib,
        "shutdown-lock",
        WallTime(since),
        &zone::UTC,
    )?)?;
    (locks && is_single_instance(cib, &strip_instance_suffix(&result.resource).into()))
        .then_some(since)
}

/// Whether an operation is on record with other parameters than the scheduler assumed.
pub fn has_different_digest(cib: &Cib, node: &NodeName, op: &ResourceOp) -> bool {
    let states = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    let histories =
        states.flat_map(|state| &state.history).filter(|history| history.id == op.resource);
    histories.flat_map(|history| &history.operations).any(|record| {
        record.operation == op.operation && record.digest.as_ref() != Some(&op.digests.all)
    })
}

/// The nodes and resources that have a failure on record.
pub fn recorded_failures(cib: &Cib) -> impl Iterator<Item = (&Text, &Text)> {
    let is_failure = |record: &OperationRecord| record.id.ends_with("_last_failure_0");
    cib.status.nodes.iter().flat_map(move |state| {
        let failed = state.history.iter().filter(move |it| it.operations.iter().any(is_failure));
        failed.map(|history| (&state.uname, &history.id))
    })
}
