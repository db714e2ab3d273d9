//! The log entries with which the DC requests an operation, and an executor reports its result.

use rota_engine::entry::{DispatchRequest, Entry, ExecutorEvent, Proposal, ProposalId};
use rota_engine::state::{ClusterState, ProposalOutcome};
use rota_execution::executor::action_request::{
    ActionRequest, ActionRequestId, FencingToken, RequestedAction,
};
use rota_execution::executor::{OperationResult, Report, record};
use rota_execution::transition::{OpKey, ResourceOp};
use rota_instance::{ActiveLimit, Limits};
use rota_types::{BootId, Incarnation, NodeId, StartId, Term, WallTime};

/// A call of the agent `ocf:heartbeat:Dummy`.
pub fn operation(resource: &str, name: &str, interval: u32, expected_rc: i32) -> ResourceOp {
    ResourceOp {
        key: OpKey { resource: resource.into(), operation: name.into(), interval },
        resource: resource.into(),
        class: "ocf".into(),
        provider: Some("heartbeat".into()),
        agent: "Dummy".into(),
        operation: name.into(),
        interval,
        expected_rc,
        is_probe: name == "monitor" && interval == 0,
        ..ResourceOp::default()
    }
}

fn request(op: &ResourceOp, number: u64) -> ActionRequest {
    let (id, task) =
        (ActionRequestId { term: Term(1), number }, RequestedAction::Run(Box::new(op.clone())));
    ActionRequest { id, token: FencingToken::default(), task, post_notifications: None }
}

/// Requests an operation. Any number of instances may be active, and up to `promoted` of them promoted.
pub fn dispatch(
    state: &ClusterState,
    node: NodeId,
    op: &ResourceOp,
    number: u64,
    promoted: u32,
) -> Entry {
    let parsed =
        DispatchRequest::parse(node, request(op, number), |name| Some(state.node_named(name)?.id));
    let limits = Limits { active: ActiveLimit::OnePerNode, promoted, ..Limits::default() };
    Entry::Dispatch(Box::new(DispatchRequest { limits, ..parsed.expect("a known operation") }))
}

/// The result of the operation that was requested with this number.
pub fn report(state: &ClusterState, node: NodeId, op: &ResourceOp, number: u64, rc: i32) -> Report {
    let (request, name) = (request(op, number), state.name_of(node).expect("a node").clone());
    let incarnation = state.incarnation_of(node).expect("a member");
    let mut record = record::blank_record(&name, op, record::transition_key(op, Some(&request)));
    (record.rc, record.call_id, record.exec_time_ms) = (rc, number as i64, Some(12));
    Report {
        incarnation,
        instance: op.resource.clone(),
        order: request.id,
        sequence: record.call_id,
        result: Some(OperationResult::new(&name, incarnation, op, Some(&request), record)),
        definitions: Vec::new(),
        node: name,
    }
}

/// Whether a state accepts an entry.
pub fn accepts(state: &ClusterState, entry: Entry) -> bool {
    let id = ProposalId {
        node: NodeId(99),
        incarnation: Incarnation { boot: BootId(1), start: StartId(1) },
        number: 1,
    };
    let answer = state.clone().apply(&Proposal::new(id, WallTime(0), entry)).answer;
    matches!(answer, Some(ProposalOutcome::Done(_)))
}

/// The entries that precede a report: the executor's registration, a probe that finds the role which the operation needs
/// if the instance table has another, and the request. They use the numbers `number - 1` and `number`.
pub fn prepare(state: &ClusterState, node: NodeId, op: &ResourceOp, number: u64) -> Vec<Entry> {
    let incarnation = state.incarnation_of(node).expect("a member");
    let event =
        ExecutorEvent::Registered { incarnation, reprobe: None, running: Default::default() };
    let is_registered = state.instance_table().is_registered(node, incarnation);
    let mut entries = Vec::from_iter((!is_registered).then_some(Entry::Executor { node, event }));
    let request = dispatch(state, node, op, number, u32::MAX);
    if !accepts(state, request.clone()) {
        let probe = operation(&op.resource, "monitor", 0, 7);
        let rc = if op.operation == "start" { 7 } else { op.expected_rc };
        entries.push(dispatch(state, node, &probe, number - 1, 0));
        entries.push(Entry::Report(Box::new(report(state, node, &probe, number - 1, rc))));
    }
    entries.push(request);
    entries
}
