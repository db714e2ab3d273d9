//! Rules that patch the operation history.

use rota_cib::Cib;
use rota_cib::change::{Change, OperationFilter, RecordedOperation};
use rota_cib::resource::Operation;
use rota_cib::status::{self, NodeState, OperationRecord, ResourceHistory, normalize_degraded_rc};
use rota_executor::action_request::ActionRequest;
pub(super) use rota_executor::record::{blank_record, transition_key};
use rota_executor::{AgentOutcome, OperationResult};
use rota_ids::{NodeId, NodeName, Text, strip_instance_suffix};
use rota_transition::ResourceOp;

use super::{node_uuid, shutdown_lock_time};

/// The record of a completed operation. A successful reload is recorded as a start.
pub fn record(
    node: &NodeName,
    op: &ResourceOp,
    order: Option<&ActionRequest>,
    outcome: &AgentOutcome,
    call: i64,
) -> OperationRecord {
    let mut recorded = op.clone();
    if outcome.rc == op.expected_rc {
        name_reload(&mut recorded);
    }
    let mut record = rota_executor::record::completed_record(node, &recorded, order, outcome, call);
    if recorded.operation != op.operation {
        record.mark(status::RecordFlag::Reloaded);
    }
    record
}

/// Adds the [`shutdown_lock_time`] to the changes for a result.
pub fn keep_its_place(cib: &Cib, node: NodeId, result: &OperationResult, changes: &mut [Change]) {
    for change in changes {
        if let Change::RecordOperation(recorded) = change {
            recorded.resource.shutdown_lock = shutdown_lock_time(cib, node, result);
        }
    }
}

/// Whether nothing else is known of a resource on a node than this answer of a monitor that is repeated. It says that
/// it runs and not with which parameters; with no history at all the resource is looked for. (A stop had failed, and
/// was forgotten. The service went on with its old parameters for ever.)
pub fn says_too_little(cib: &Cib, node: NodeId, result: &OperationResult) -> bool {
    let id = node_uuid(node);
    let mut states = cib.status.nodes.iter().filter(|state| state.id == id);
    let is_repeated = result.record.interval_ms > 0 && result.record.operation == "monitor";
    is_repeated && states.all(|state| is_watched_at_most(state, &result.resource))
}

/// Whether a resource has a history on a node, and nothing is in it but what is repeated.
pub fn is_only_watched(cib: &Cib, node: &NodeName, resource: &Text) -> bool {
    let mut states = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    super::has_history(cib, node, resource) && states.all(|it| is_watched_at_most(it, resource))
}

/// Whether nothing is known of a resource on a node but what is repeated there, if that.
pub(super) fn is_watched_at_most(state: &NodeState, resource: &Text) -> bool {
    let mut known = state.history.iter().filter(|one| one.id == *resource);
    known.all(|one| one.operations.iter().all(|op| op.interval_ms > 0))
}

/// Whether the log holds this very end already: a daemon that was restarted before it heard so tells it
/// once more.
pub fn is_told_again(cib: &Cib, node: NodeId, result: &OperationResult) -> bool {
    let id = node_uuid(node);
    let states = cib.status.nodes.iter().filter(|state| state.id == id);
    let mut known = states
        .flat_map(|state| &state.history)
        .filter(|history| history.id == result.resource)
        .flat_map(|history| &history.operations);
    let record = &result.record;
    known.any(|old| {
        old.call_id == record.call_id
            && old.transition_key == record.transition_key
            && old.last_rc_change == record.last_rc_change
            && old.rc == record.rc
    })
}

/// A reload that went well stands for the start with the new parameters.
pub(super) fn name_reload(op: &mut ResourceOp) {
    if op.operation == "reload-agent" {
        op.operation = "start".into();
        op.key.operation = "start".into();
    }
}

/// The highest number of an operation in the histories of a node.
pub fn last_call(cib: &Cib, node: NodeId) -> i64 {
    let id = node_uuid(node);
    let histories = cib.status.nodes.iter().filter(|state| state.id == id).flat_map(|s| &s.history);
    histories.flat_map(|history| &history.operations).map(|op| op.call_id).max().unwrap_or(0)
}

/// A repeated operation no longer is.
pub fn cancelled(node: NodeId, resource: &Text, operation: &Text, interval_ms: u32) -> Change {
    let filter = OperationFilter::Repeated { operation: operation.clone(), interval_ms };
    Change::ForgetOperations { resource: resource.clone(), node: Some(node_uuid(node)), filter }
}

/// The failure of an operation that is about to be [`cancelled`], marked with what only the record that goes could say.
/// (After maintenance a service that had long been well again was restarted, or never watched again.)
pub fn ended_failure(cib: &Cib, node: NodeId, key: (&Text, &Text, u32)) -> Option<Change> {
    let (node, (resource, operation, interval_ms)) = (node_uuid(node), key);
    let state = cib.status.nodes.iter().find(|state| state.id == node)?;
    let history = state.history.iter().find(|one| one.id == *resource)?;
    let is_it = |op: &&OperationRecord| op.operation == *operation && op.interval_ms == interval_ms;
    let mut own = history.operations.iter().filter(is_it);
    let mut record = own.clone().find(|op| op.has_failed())?.clone();
    record.mark(status::RecordFlag::Ended);
    if own.any(|op| !op.has_failed() && op.call_id > record.call_id) {
        record.mark(status::RecordFlag::Over);
    }
    let resource = history.clone();
    Some(Change::RecordOperation(Box::new(RecordedOperation { node, resource, record })))
}

/// Nothing is known any more of what a resource did on a node.
pub fn forget_history(node: NodeId, resource: &Text) -> Change {
    let (resource, node) = (resource.clone(), Some(node_uuid(node)));
    Change::ForgetOperations { resource, node, filter: OperationFilter::All }
}

/// Whether the monitors of the stopped role have only erred, and the configuration says to ignore that, as plans
/// do. One that says that it runs is believed. (A host was let go, and fenced for the error when it had left.)
pub fn is_error_ignored(cib: &Cib, history: &ResourceHistory) -> bool {
    const RUNS: [i32; 3] = [0, 8, 9];
    let says = |op: &Operation, name: &str, word: &str| {
        let own = op.attributes.iter().filter(|(key, _)| key == name).map(|(_, value)| value);
        own.chain(op.meta.iter().filter_map(|set| set.get(name))).any(|value| value == word)
    };
    let own =
        cib.config.all_primitives().filter(|one| one.id == strip_instance_suffix(&history.id));
    let is_of_stopped = |op: &&Operation| says(op, "role", "Stopped");
    let mut looks = own.flat_map(|one| &one.operations.ops).filter(is_of_stopped).peekable();
    let mut failed = history.operations.iter().filter(|op| op.interval_ms > 0 && op.has_failed());
    looks.peek().is_some()
        && looks.all(|op| says(op, "on-fail", "ignore"))
        && failed.all(|look| !RUNS.contains(&normalize_degraded_rc(look.rc)))
}
