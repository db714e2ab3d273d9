//! Operations in the Cib: how they ended, and what is counted against their resource.

use crate::doings::Begun;
use crate::entry::OperationResult;
use crate::event::{AgentOutcome, ExecStatus};
use crate::order::{Order, OrderTask};
use rota_cib::change::{Change, NewValue, OperationFilter, Recorded};
use rota_cib::status::{self, NodeState, OperationRecord, ResourceHistory};
use rota_cib::{Cib, failures, zone};
use rota_ids::{NodeId, NodeName, Text, WallTime, leaf};
use rota_transition::{Digests, ResourceOp, Task};

use super::{FEATURE_SET, INFINITY, is_unique, property, set_attribute, uuid};

/// An operation's end: its record, and for a failure the count.
pub fn changes_of_result(cib: &Cib, node: NodeId, result: &OperationResult) -> Vec<Change> {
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
    let recorded = Recorded { node: uuid(node), resource, record: result.record.clone() };
    let mut changes = vec![Change::RecordOperation(Box::new(recorded))];
    if result.is_failure() {
        changes.extend(count_failure(cib, node, result));
    }
    changes
}

/// Whether nothing else is known of a resource on a node than this answer of a monitor that is repeated. It says that
/// it runs and not with which parameters; with no history at all the resource is looked for. (A stop had failed, and
/// was forgotten. The service went on with its old parameters for ever.)
pub fn says_too_little(cib: &Cib, node: NodeId, result: &OperationResult) -> bool {
    let id = uuid(node);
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

/// What stops because its node is shut down waits for it, where `shutdown-lock` says so: the lock
/// outlives the rest of the node's history ("Pacemaker Explained", shutdown-lock).
pub fn keep_its_place(cib: &Cib, node: NodeId, result: &OperationResult, changes: &mut [Change]) {
    let ends = result.record.operation == "stop" && !result.is_unexpected();
    if !ends || result.class == "stonith" || !is_unique(cib, &leaf(&result.resource).into()) {
        return;
    }
    let id = uuid(node);
    let own = cib.status.nodes.iter().filter(|state| state.id == id);
    let asked = own.flat_map(|state| &state.attributes).find_map(|set| set.get("shutdown"));
    let Some(since) = asked.and_then(|at| at.parse::<i64>().ok()).filter(|at| *at > 0) else {
        return;
    };
    // Every node must come to the same result, wherever its clocks are: hence UTC.
    let locks = property(cib, "shutdown-lock", WallTime(since), &zone::UTC);
    if locks.and_then(|value| rota_cib::value::parse_bool(&value)) != Some(true) {
        return;
    }
    for change in changes {
        if let Change::RecordOperation(recorded) = change {
            recorded.resource.shutdown_lock = Some(since);
        }
    }
}

/// Whether the log holds this very end already: a daemon that was restarted before it heard so tells it
/// once more.
pub fn is_told_again(cib: &Cib, node: NodeId, result: &OperationResult) -> bool {
    let id = uuid(node);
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

/// A failed stop counts without end, a failed start too unless the cluster says otherwise
/// ("Pacemaker Explained", start-failure-is-fatal).
pub(super) fn count_failure(cib: &Cib, node: NodeId, result: &OperationResult) -> [Change; 2] {
    let operation = &result.record.operation;
    let interval = result.record.interval_ms;
    let at = result.record.last_rc_change.unwrap_or_default();
    let is_fatal = match operation.as_str() {
        "stop" => true,
        // Every node must come to the same result, wherever its clocks are: hence UTC.
        "start" => property(cib, "start-failure-is-fatal", WallTime(at), &zone::UTC)
            .and_then(|value| rota_cib::value::parse_bool(&value))
            .unwrap_or(true),
        _ => false,
    };
    let value = if is_fatal { NewValue::Set(INFINITY.into()) } else { NewValue::Add(1) };
    let count = failures::count_name(&result.resource, operation, interval);
    let time = failures::time_name(&result.resource, operation, interval);
    [
        set_attribute(uuid(node), count, value),
        set_attribute(uuid(node), time, NewValue::Set(at.to_string().into())),
    ]
}

/// The record of an operation that ended.
pub fn record(
    node: &NodeName,
    op: &ResourceOp,
    order: Option<&Order>,
    outcome: &AgentOutcome,
    call: i64,
) -> OperationRecord {
    // Whatever an agent says that ran, it was executed: "could not be executed" (4) would have
    // people look for a missing agent.
    let status = match outcome.status {
        // What was never begun has not failed to stop, and costs no node its life.
        ExecStatus::NotExecuted if op.operation == "stop" => ExecStatus::NotInstalled,
        other => other,
    };
    let key = transition_key(op, order);
    let (was, op) = (&op.operation, &as_recorded(op, outcome));
    let mut record = OperationRecord {
        rc: outcome.rc,
        op_status: status.number(),
        call_id: call,
        transition_magic: Some(format!("{}:{};{key}", status.number(), outcome.rc).into()),
        exit_reason: Some(outcome.reason.clone()),
        last_run: (op.interval == 0).then_some(outcome.started.0),
        last_rc_change: Some(changed_at(op, outcome)),
        exec_time_ms: Some(outcome.exec_ms),
        queue_time_ms: Some(outcome.queue_ms),
        ..blank_record(node, op, key)
    };
    if *was != op.operation {
        record.mark(status::Mark::Reloaded);
    }
    record
}

/// A failure is dated by its end. (One that had taken longer than `failure-timeout`, as a stop that hung, had expired
/// when it was told: nobody was fenced, and nothing counted.)
fn changed_at(op: &ResourceOp, outcome: &AgentOutcome) -> i64 {
    let is_as_expected = status::state_of_exit(outcome.rc) == op.expected_rc;
    let took = if is_as_expected { 0 } else { outcome.exec_ms / 1_000 };
    outcome.started.0.saturating_add(took)
}

/// What stands for an order until it has ended; nothing for notifications and what is repeated.
///
/// It has no time: a record that is older than `failure-timeout` is passed over, though it has not ended. (A service
/// that had died was shown as started while its stop went on.)
pub fn begun(order: &Order, node: NodeId, name: &NodeName) -> Option<Box<Begun>> {
    /// The exit code that stands for "not known yet".
    const UNKNOWN: i32 = 193;
    let OrderTask::Run(op) = &order.task else { return None };
    if op.is_notification() || op.interval != 0 {
        return None;
    }
    let resource = ResourceHistory {
        id: op.resource.clone(),
        class: Some(op.class.clone()),
        provider: op.provider.clone(),
        agent: Some(op.agent.clone()),
        ..ResourceHistory::default()
    };
    let key = transition_key(op, Some(order));
    let magic = format!("{}:{UNKNOWN};{key}", status::PENDING);
    let blank = blank_record(name, op, key);
    let record = OperationRecord {
        // Beside the record of what the resource did last, which is known as well.
        id: blank.key.clone().unwrap_or_default(),
        rc: UNKNOWN,
        op_status: status::PENDING,
        call_id: -1,
        transition_magic: Some(magic.into()),
        last_rc_change: None,
        ..blank
    };
    Some(Box::new(Begun { node, resource, record }))
}

/// The operation as its record shall name it: with the digests that its agent's meta-data ask for,
/// and a reload that went well as the start that it stands for. The next plan compares with it.
pub(super) fn as_recorded(op: &ResourceOp, outcome: &AgentOutcome) -> ResourceOp {
    let mut recorded = op.clone();
    if let Some(agent) = &outcome.agent {
        let own = agent.digests(&op.params, op.interval, op.class == "stonith");
        recorded.digests = Digests { all: op.digests.all.clone(), ..own };
    }
    if outcome.rc == op.expected_rc {
        name_reload(&mut recorded);
    }
    recorded
}

/// A reload that went well stands for the start with the new parameters.
pub(super) fn name_reload(op: &mut ResourceOp) {
    if op.operation == "reload-agent" {
        op.operation = "start".into();
        op.key.operation = "start".into();
    }
}

pub(super) fn blank_record(
    node: &NodeName,
    op: &ResourceOp,
    transition_key: String,
) -> OperationRecord {
    let key = &op.key;
    let id = match key.interval {
        0 => format!("{}_last_0", op.resource),
        interval => format!("{}_{}_{interval}", op.resource, key.operation),
    };
    OperationRecord {
        id: id.into(),
        key: Some(format!("{}_{}_{}", op.resource, key.operation, key.interval).into()),
        operation: key.operation.clone(),
        interval_ms: key.interval,
        transition_key: Some(transition_key.into()),
        on_node: Some(node.0.clone()),
        digest: Some(op.digests.all.clone()),
        restart_digest: op.digests.restart.clone(),
        force_restart: op.digests.force_restart.clone(),
        secure_digest: op.digests.secure.clone(),
        secure_params: op.digests.secure_params.clone(),
        migrate_source: op.migrate_source.as_ref().map(|name| name.0.clone()),
        migrate_target: op.migrate_target.as_ref().map(|name| name.0.clone()),
        crm_feature_set: Some(FEATURE_SET.into()),
        ..OperationRecord::default()
    }
}

/// `action:transition:expected-rc:uuid`; the uuid of a DC's term stands for the DC's own.
pub(super) fn transition_key(op: &ResourceOp, order: Option<&Order>) -> String {
    let order = order.filter(|order| !order.id.is_own());
    let (number, transition, term) =
        order.map_or((0, 0, 0), |order| (order.id.number, order.token.transition, order.id.term.0));
    format!("{number}:{transition}:{}:00000000-0000-4000-8000-{term:012x}", op.expected_rc)
}

/// The highest number of an operation in the histories of a node.
pub fn last_call(cib: &Cib, node: NodeId) -> i64 {
    let id = uuid(node);
    let histories = cib.status.nodes.iter().filter(|state| state.id == id).flat_map(|s| &s.history);
    histories.flat_map(|history| &history.operations).map(|op| op.call_id).max().unwrap_or(0)
}

/// Nothing is known any more of what a resource did on a node.
pub fn forget_history(node: NodeId, resource: &Text) -> Change {
    let (resource, node) = (resource.clone(), Some(uuid(node)));
    Change::ForgetOperations { resource, node, filter: OperationFilter::All }
}

/// A repeated operation no longer is.
pub fn cancelled(node: NodeId, resource: &Text, operation: &Text, interval_ms: u32) -> Change {
    let filter = OperationFilter::Repeated { operation: operation.clone(), interval_ms };
    Change::ForgetOperations { resource: resource.clone(), node: Some(uuid(node)), filter }
}

/// The failure of an operation that is about to be [`cancelled`], marked with what only the record that goes could say.
/// (After maintenance a service that had long been well again was restarted, or never watched again.)
pub fn ended_failure(cib: &Cib, node: NodeId, key: (&Text, &Text, u32)) -> Option<Change> {
    let (node, (resource, operation, interval_ms)) = (uuid(node), key);
    let state = cib.status.nodes.iter().find(|state| state.id == node)?;
    let history = state.history.iter().find(|one| one.id == *resource)?;
    let is_it = |op: &&OperationRecord| op.operation == *operation && op.interval_ms == interval_ms;
    let mut own = history.operations.iter().filter(is_it);
    let mut record = own.clone().find(|op| op.has_failed())?.clone();
    record.mark(status::Mark::Ended);
    if own.any(|op| !op.has_failed() && op.call_id > record.call_id) {
        record.mark(status::Mark::Over);
    }
    let resource = history.clone();
    Some(Change::RecordOperation(Box::new(Recorded { node, resource, record })))
}

/// What tasks that only change the Cib change in it.
pub fn changes_of_task(task: &Task, node: Option<NodeId>, cib: &Cib) -> Vec<Change> {
    let node = node.map(uuid);
    let forget = |resource: &Text, filter: OperationFilter| {
        // Instances that are not alike have counts of their own, also where they are alike by now.
        let states = cib.status.nodes.iter().filter(|state| node.as_ref() == Some(&state.id));
        let instances = states.flat_map(|state| failures::counted_instances(state, resource));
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
