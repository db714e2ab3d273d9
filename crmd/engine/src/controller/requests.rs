//! Action requests whose results are not committed yet. They are tracked by ID across transitions, so that no action
//! is requested twice.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_execution::executor::action_request::{
    ActionRequest, ActionRequestId, FencingToken, RequestedAction,
};
use rota_execution::executor::notifications::WorkUnitId;
use rota_execution::transition::executor::{ExternalLoad, Input as StepInput};
use rota_execution::transition::{ActionId, Executor, OpKey, ResourceOp, Task};
use rota_types::{Moment, NodeId, NodeName, OpKind, Term, Text};

use super::transitions::{ActionRef, Transitions};
use super::{DcContext, NodeOperation};
use crate::cib;
use crate::event::Output;
use crate::limits::{ACTION_RESULT_GRACE, RESEND_ACTION_REQUEST};
use crate::planner::{ExpectedEffect, ExpectedResult};
use crate::protocol::message::Message;
use crate::state::{ClusterState, FIRST_REMOTE_ID};
use crate::table::{InstanceTable, Key};

/// An issued action request whose result is not committed yet.
pub(super) struct InFlightRequest {
    pub message: ActionRequest,
    pub node: NodeId,
    /// The transition action behind the request, if that transition belongs to the current Raft term.
    pub action_ref: Option<ActionRef>,
    /// The scheduler's reason for the action.
    pub reason: Option<Text>,
    /// Whether the node has acknowledged the request, or the request is committed to the Raft log.
    is_acknowledged: bool,
    sent_at: Option<Moment>,
    /// The deadline for the result, once the node has acknowledged the request.
    result_deadline: Option<Moment>,
}

impl InFlightRequest {
    pub fn new(
        message: ActionRequest,
        node: NodeId,
        action_ref: Option<ActionRef>,
        reason: Option<Text>,
    ) -> Self {
        Self {
            message,
            node,
            action_ref,
            reason,
            is_acknowledged: false,
            sent_at: None,
            result_deadline: None,
        }
    }

    pub fn node_operation(&self, state: &ClusterState) -> Option<NodeOperation> {
        Some(NodeOperation::new(self.message.operation()?, state.name_of(self.node)?))
    }
}

/// The open requests of this DC, and those that it has adopted.
#[derive(Default)]
pub(super) struct Requests {
    in_flight: BTreeMap<ActionRequestId, InFlightRequest>,
    last_request_number: u64,
}

impl Requests {
    pub fn allocate_id(&mut self, term: Term) -> ActionRequestId {
        self.last_request_number += 1;
        ActionRequestId { term, number: self.last_request_number }
    }

    /// Tracks a request that this DC has just issued.
    pub fn insert(&mut self, request: InFlightRequest) {
        debug_assert_eq!(request.message.id.number, self.last_request_number);
        self.in_flight.insert(request.message.id, request);
    }

    /// Tracks a node's in-flight requests from earlier DCs.
    pub fn adopt(&mut self, node: NodeId, in_flight: impl IntoIterator<Item = ActionRequest>) {
        for order in in_flight {
            self.in_flight.entry(order.id).or_insert(InFlightRequest {
                is_acknowledged: true,
                ..InFlightRequest::new(order, node, None, None)
            });
        }
    }

    pub fn get(&self, id: ActionRequestId) -> Option<&InFlightRequest> {
        self.in_flight.get(&id)
    }

    pub fn iter(&self) -> impl Iterator<Item = &InFlightRequest> {
        self.in_flight.values()
    }

    pub fn operations(&self) -> impl Iterator<Item = &ResourceOp> {
        self.iter().filter_map(|request| request.message.operation())
    }

    pub fn is_empty(&self) -> bool {
        self.in_flight.is_empty()
    }

    pub fn remove(&mut self, id: ActionRequestId) -> Option<InFlightRequest> {
        self.in_flight.remove(&id)
    }

    pub fn retain(&mut self, keep: impl Fn(&InFlightRequest) -> bool) {
        self.in_flight.retain(|_, request| keep(request));
    }

    pub fn set_acknowledged(&mut self, id: ActionRequestId, is_acknowledged: bool) {
        if let Some(request) = self.in_flight.get_mut(&id) {
            request.is_acknowledged = is_acknowledged;
        }
    }

    pub fn resend_unacknowledged(&mut self, token: FencingToken, context: &mut DcContext<'_>) {
        let now = context.now;
        for request in self.in_flight.values_mut() {
            let is_due =
                request.sent_at.is_none_or(|at| now.moment.since(at) >= RESEND_ACTION_REQUEST);
            let is_sent = request.message.task == RequestedAction::Leave;
            if !request.is_acknowledged && is_due && is_sent {
                request.sent_at = Some(now.moment);
                // Resend with the current fencing token, because the current transition also relies on the request.
                request.message.token = token;
                let message = Message::Order(Box::new(request.message.clone()));
                context.outputs.push(Output::Peer { to: request.node, message });
            }
        }
    }

    /// The acknowledged requests whose results are overdue. Those of lost nodes wait for fencing instead.
    pub fn poll_overdue(&mut self, now: Moment, state: &ClusterState) -> Vec<ActionRequestId> {
        let mut overdue = Vec::new();
        for (id, request) in &mut self.in_flight {
            // Requests in the Raft log need no deadline, because the executor always reports their result.
            let is_logged = !id.is_local();
            if !request.is_acknowledged || is_logged || !state.is_online(request.node) {
                request.result_deadline = None;
            } else if now
                >= *request
                    .result_deadline
                    .get_or_insert_with(|| result_deadline(&request.message.task, now))
            {
                request.result_deadline = None;
                overdue.push(*id);
            }
        }
        overdue
    }

    /// The requests that were removed from the instance table without a result. Remote nodes are checked only if they
    /// are listed in `changed`.
    pub fn missing_from_table(
        &self,
        table: &InstanceTable,
        changed: &[NodeId],
    ) -> Vec<ActionRequestId> {
        let is_gone = |InFlightRequest { message, node, is_acknowledged, .. }: &InFlightRequest| {
            let is_proposed = !is_acknowledged;
            let row =
                || table.get(&Key { node: *node, name: message.operation()?.resource.clone() });
            !is_proposed
                && !message.id.is_local()
                && message.task != RequestedAction::Leave
                && row().is_none_or(|row| row.intent(message.id.into()).is_none())
        };
        let is_affected =
            |it: &&InFlightRequest| it.node < FIRST_REMOTE_ID || changed.contains(&it.node);
        self.in_flight
            .values()
            .filter(is_affected)
            .filter(|request| is_gone(request))
            .map(|request| request.message.id)
            .collect()
    }

    /// The load of in-flight actions outside this transition.
    pub fn load_outside_transition(&self, transition: u64, state: &ClusterState) -> ExternalLoad {
        let mut load = ExternalLoad::default();
        let is_outside = |request: &&InFlightRequest| {
            request.action_ref.is_none_or(|action_ref| action_ref.transition != transition)
        };
        for request in self.in_flight.values().filter(is_outside) {
            if let (RequestedAction::Run(op), Some(name)) =
                (&request.message.task, state.name_of(request.node))
                && !op.is_delayed()
            {
                if op.kind().is_migration() {
                    *load.migrations.entry(name.clone()).or_default() += 1;
                }
                *load.per_node.entry(name.clone()).or_default() += 1;
                load.total += 1;
            }
        }
        load
    }

    /// Detaches the probes of a retired transition, so that any later one may adopt them.
    pub fn release_probes(&mut self, transition: u64) {
        for request in self.in_flight.values_mut() {
            if request.message.operation().is_some_and(is_probe) {
                request.action_ref.take_if(|action_ref| action_ref.transition == transition);
            }
        }
    }

    /// Lets the new transition adopt identical probes in flight instead of repeating them.
    pub fn adopt_probes(&mut self, transition: u64, executor: &mut Executor, state: &ClusterState) {
        let mut no_effects = Vec::new();
        let mut probes: BTreeMap<(Text, Option<NodeName>), ActionId> = BTreeMap::new();
        for action in executor.graph().actions.iter().take_while(|_| !self.in_flight.is_empty()) {
            if let Task::Resource(op) = &action.task
                && is_probe(op)
                && action.inputs.is_empty()
            {
                probes.entry((op.resource.clone(), action.node.clone())).or_insert(action.id);
            }
        }
        for request in self.in_flight.values_mut() {
            let RequestedAction::Run(op) = &request.message.task else { continue };
            if !is_probe(op) {
                continue;
            }
            let name = state.name_of(request.node);
            let same = probes
                .get(&(op.resource.clone(), name.cloned()))
                .and_then(|id| executor.graph().action(*id));
            let same = same.filter(|action| cib::is_same_probe(&action.task, op));
            if let Some(action) = same.map(|action| action.id) {
                request.action_ref = Some(ActionRef { transition, action });
                executor.step(StepInput::Adopt(action), &mut no_effects);
            }
        }
    }

    /// The actions that are in flight or certain to run, with their expected results.
    pub fn expected_results(
        &self,
        transitions: &Transitions,
        state: &ClusterState,
    ) -> Vec<ExpectedResult> {
        let overtaken = self.overtaken_by_local_stop();
        let mut expected: Vec<ExpectedResult> = transitions
            .begun_actions()
            .filter_map(|action| match (&action.task, &action.node) {
                (Task::Resource(op), Some(node)) if op.interval == 0 => {
                    let is_match = |request: &&&InFlightRequest| {
                        state.name_of(request.node) == Some(node)
                            && request.message.operation().is_some_and(|own| own.key == op.key)
                    };
                    let order =
                        overtaken.iter().find(is_match).map(|request| request.message.clone());
                    Some(ExpectedResult {
                        order,
                        ..expected_result(node, ExpectedEffect::Did(op.clone()), state)
                    })
                }
                _ => None,
            })
            .collect();
        // A pending stop ends the resource's monitors, even if it has not started yet. If such a monitor counted, a
        // restarting resource would be considered running and stay stopped.
        let mut stops: BTreeSet<(NodeId, Text)> =
            self.in_flight.values().filter_map(stop_target).collect();
        stops.extend(expected.iter().filter_map(|it| match &it.what {
            ExpectedEffect::Did(op) if op.kind() == OpKind::Stop => {
                Some((state.node_named(&it.node)?.id, op.key.resource.clone()))
            }
            _ => None,
        }));
        // Of several requests to start or cancel a recurring monitor, the latest counts.
        let mut recurring = BTreeMap::new();
        for request in self.in_flight.values() {
            let Some(node) = state.name_of(request.node) else { continue };
            match &request.message.task {
                RequestedAction::Run(op) if op.interval > 0 => {
                    let is_obsolete = stops.contains(&(request.node, op.key.resource.clone()));
                    let output = match is_obsolete {
                        true => ExpectedEffect::Ended(op.key.clone()),
                        false => ExpectedEffect::Did(op.clone()),
                    };
                    recurring.insert((node, op.key.to_string()), output);
                }
                RequestedAction::Cancel { resource, operation, interval } => {
                    let key = OpKey {
                        resource: resource.clone(),
                        operation: operation.clone(),
                        interval: *interval,
                    };
                    recurring.insert((node, key.to_string()), ExpectedEffect::Ended(key));
                }
                RequestedAction::Run(op) if request.action_ref.is_none() => {
                    let output = ExpectedEffect::Did(op.clone());
                    let order = Some(request.message.clone());
                    expected.push(ExpectedResult { order, ..expected_result(node, output, state) });
                }
                RequestedAction::Run(_) | RequestedAction::Leave => {}
            }
        }
        expected.extend(
            recurring.into_iter().map(|((node, _), output)| expected_result(node, output, state)),
        );
        expected
    }

    /// This DC's requests for resources that their node is stopping by itself after losing quorum. The requests ran
    /// before that stop unless their message was delayed, which the Raft log will show.
    pub fn overtaken_by_local_stop(&self) -> Vec<&InFlightRequest> {
        let own = self.in_flight.values().filter(|request| request.message.id.is_local());
        let stops: BTreeSet<(NodeId, Text)> = own.filter_map(stop_target).collect();
        let is_match = |request: &&InFlightRequest| {
            matches!(&request.message.task, RequestedAction::Run(op)
                if request.action_ref.is_some() && stops.contains(&(request.node, op.key.resource.clone())))
        };
        self.in_flight.values().filter(is_match).collect()
    }

    /// Whether `op` starts a single-instance resource while another node has an action in flight for it.
    pub fn is_in_flight_elsewhere(
        &self,
        op: &ResourceOp,
        node: NodeId,
        state: &ClusterState,
    ) -> bool {
        let is_conflicting = |request: &InFlightRequest| {
            request.node != node
                && matches!(&request.message.task, RequestedAction::Run(other)
                    if other.key.resource == op.key.resource && other.kind() != OpKind::Monitor)
        };
        op.kind() == OpKind::Start
            && self.in_flight.values().any(is_conflicting)
            && cib::is_single_instance(&state.cib, &op.key.resource)
    }

    /// Whether a request of this unit of work is outstanding. One notification covers the whole unit.
    pub fn has_request_in_unit(&self, unit: WorkUnitId) -> bool {
        let mut units = self
            .in_flight
            .values()
            .filter_map(|request| request.message.post_notifications.as_ref());
        units.any(|notifications| notifications.unit == unit)
    }

    /// Whether this notification is in flight, from any DC.
    pub fn is_notification_in_flight(&self, node: NodeId, op: &ResourceOp) -> bool {
        self.in_flight.values().any(|request| {
            request.node == node
                && matches!(&request.message.task, RequestedAction::Run(other) if other.key == op.key)
        })
    }
}

/// Whether an operation is a one-time monitor.
pub(super) fn is_probe(op: &ResourceOp) -> bool {
    op.is_monitor() && op.interval == 0
}

fn expected_result(
    node: &NodeName,
    output: ExpectedEffect,
    state: &ClusterState,
) -> ExpectedResult {
    let is_online = state.node_named(node).is_some_and(|member| state.is_online(member.id));
    ExpectedResult { node: node.clone(), what: output, order: None, is_there: is_online }
}

/// The node and resource of a stop request.
fn stop_target(request: &InFlightRequest) -> Option<(NodeId, Text)> {
    match &request.message.task {
        RequestedAction::Run(op) if op.kind() == OpKind::Stop => {
            Some((request.node, op.key.resource.clone()))
        }
        _ => None,
    }
}

/// The deadline for the result of a request that was just acknowledged.
fn result_deadline(task: &RequestedAction, now: Moment) -> Moment {
    let duration_ms = match task {
        RequestedAction::Run(op) => u64::from(op.timeout_ms).saturating_add(op.start_delay_ms),
        RequestedAction::Cancel { .. } | RequestedAction::Leave => 0,
    };
    now + Duration::from_millis(duration_ms) + ACTION_RESULT_GRACE
}
