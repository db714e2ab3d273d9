//! Action requests whose results are not committed yet. They are tracked by ID across transitions, so that no action
//! is requested twice.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_executor::notices::UnitName;
use rota_executor::order::{Order, OrderId, OrderTask, Token};
use rota_ids::{Moment, NodeId, NodeName, OpKind, Term, Text};
use rota_transition::executor::{Burden, Input as StepInput};
use rota_transition::{ActionId, Executor, OpKey, ResourceOp, Task};

use super::transitions::{ActionRef, Transitions};
use super::{Desk, Doing};
use crate::cib;
use crate::event::Effect;
use crate::limits::{RESEND_ORDER, UNANSWERED};
use crate::planner::{Expected, ExpectedEnd};
use crate::protocol::message::Message;
use crate::state::{ClusterState, FIRST_REMOTE};
use crate::table::{Key, Table};

/// An issued action request whose result is not committed yet.
pub(super) struct InFlightRequest {
    pub order: Order,
    pub node: NodeId,
    /// Its action, if it belongs to a transition of this term.
    pub action_ref: Option<ActionRef>,
    /// Why it was scheduled.
    pub why: Option<Text>,
    /// Its node has acknowledged it, or its intent is committed.
    is_acknowledged: bool,
    sent_at: Option<Moment>,
    /// The deadline for the result, once the node has acknowledged the request.
    result_deadline: Option<Moment>,
}

impl InFlightRequest {
    pub fn new(
        order: Order,
        node: NodeId,
        action_ref: Option<ActionRef>,
        why: Option<Text>,
    ) -> Self {
        Self {
            order,
            node,
            action_ref,
            why,
            is_acknowledged: false,
            sent_at: None,
            result_deadline: None,
        }
    }

    pub fn node_operation(&self, state: &ClusterState) -> Option<Doing> {
        Some(Doing::of(self.order.operation()?, state.name_of(self.node)?))
    }
}

/// The open requests of this DC, and those that it has adopted.
#[derive(Default)]
pub(super) struct Requests {
    open: BTreeMap<OrderId, InFlightRequest>,
    last_number: u64,
    /// This term's first logged request. Earlier ones were sent as messages.
    first_logged: Option<OrderId>,
}

impl Requests {
    pub fn allocate_id(&mut self, term: Term) -> OrderId {
        self.last_number += 1;
        OrderId { term, number: self.last_number }
    }

    /// Records that a request goes through the Raft log.
    pub fn mark_logged(&mut self, id: OrderId) {
        self.first_logged.get_or_insert(id);
    }

    /// Tracks a request that this DC has just issued.
    pub fn insert(&mut self, request: InFlightRequest) {
        debug_assert_eq!(request.order.id.number, self.last_number);
        self.open.insert(request.order.id, request);
    }

    /// Tracks a node's in-flight requests from earlier DCs.
    pub fn adopt(&mut self, node: NodeId, in_flight: impl IntoIterator<Item = Order>) {
        for order in in_flight {
            self.open.entry(order.id).or_insert(InFlightRequest {
                is_acknowledged: true,
                ..InFlightRequest::new(order, node, None, None)
            });
        }
    }

    pub fn get(&self, id: OrderId) -> Option<&InFlightRequest> {
        self.open.get(&id)
    }

    pub fn iter(&self) -> impl Iterator<Item = &InFlightRequest> {
        self.open.values()
    }

    pub fn operations(&self) -> impl Iterator<Item = &ResourceOp> {
        self.iter().filter_map(|request| request.order.operation())
    }

    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    pub fn remove(&mut self, id: OrderId) -> Option<InFlightRequest> {
        self.open.remove(&id)
    }

    pub fn retain(&mut self, keep: impl Fn(&InFlightRequest) -> bool) {
        self.open.retain(|_, request| keep(request));
    }

    pub fn set_acknowledged(&mut self, id: OrderId, is_acknowledged: bool) {
        if let Some(request) = self.open.get_mut(&id) {
            request.is_acknowledged = is_acknowledged;
        }
    }

    /// Resends the requests of a node whose daemon has restarted. A shutdown request is dropped: it was for the
    /// previous incarnation, and the new one might obey it while a resource is starting there.
    pub fn resend_after_restart(&mut self, node: NodeId) {
        let is_over = |request: &InFlightRequest| {
            request.node == node && request.order.task == OrderTask::Leave
        };
        self.open.retain(|_, request| !is_over(request));
        for request in self.open.values_mut().filter(|request| request.node == node) {
            request.is_acknowledged = false;
            request.sent_at = None;
        }
    }

    pub fn resend_unacknowledged(&mut self, token: Token, desk: &mut Desk<'_>) {
        let now = desk.now;
        for request in self.open.values_mut() {
            let is_due = request.sent_at.is_none_or(|at| now.moment.since(at) >= RESEND_ORDER);
            let is_sent = desk.state.table().is_none() || request.order.task == OrderTask::Leave;
            if !request.is_acknowledged && is_due && is_sent {
                request.sent_at = Some(now.moment);
                // The current transition relies on the request too.
                request.order.token = token;
                let message = Message::Order(Box::new(request.order.clone()));
                desk.todo.push(Effect::Peer { to: request.node, message });
            }
        }
    }

    /// The acknowledged requests whose results are overdue. Those of lost nodes wait for fencing instead.
    pub fn poll_overdue(&mut self, now: Moment, state: &ClusterState) -> Vec<OrderId> {
        let mut overdue = Vec::new();
        for (id, request) in &mut self.open {
            // The executor answers every logged intent.
            let is_logged = state.table().is_some() && !id.is_own();
            if !request.is_acknowledged || is_logged || !state.is_online(request.node) {
                request.result_deadline = None;
            } else if now
                >= *request
                    .result_deadline
                    .get_or_insert_with(|| result_deadline(&request.order.task, now))
            {
                request.result_deadline = None;
                overdue.push(*id);
            }
        }
        overdue
    }

    /// The requests that have left the table without a result. Of the remote
    /// nodes, only those whose rows have `changed` can have any.
    pub fn missing_from_table(&self, table: &Table, changed: &[NodeId]) -> Vec<OrderId> {
        let is_gone = |InFlightRequest { order, node, is_acknowledged, .. }: &InFlightRequest| {
            let is_proposed = !is_acknowledged
                && self.first_logged.is_some_and(|first| {
                    order.id.term == first.term && order.id.number >= first.number
                });
            let row = || table.get(&Key { node: *node, name: order.operation()?.resource.clone() });
            !is_proposed
                && !order.id.is_own()
                && order.task != OrderTask::Leave
                && row().is_none_or(|row| row.intent(order.id.into()).is_none())
        };
        let is_affected =
            |it: &&InFlightRequest| it.node < FIRST_REMOTE || changed.contains(&it.node);
        self.open
            .values()
            .filter(is_affected)
            .filter(|request| is_gone(request))
            .map(|request| request.order.id)
            .collect()
    }

    /// The load of in-flight actions outside this transition.
    pub fn load_outside(&self, transition: u64, state: &ClusterState) -> Burden {
        let mut burden = Burden::default();
        let is_outside = |request: &&InFlightRequest| {
            request.action_ref.is_none_or(|action_ref| action_ref.transition != transition)
        };
        for request in self.open.values().filter(is_outside) {
            if let (OrderTask::Run(op), Some(name)) =
                (&request.order.task, state.name_of(request.node))
                && !op.is_delayed()
            {
                if op.kind().is_migration() {
                    *burden.migrations.entry(name.clone()).or_default() += 1;
                }
                *burden.per_node.entry(name.clone()).or_default() += 1;
                burden.total += 1;
            }
        }
        burden
    }

    /// Detaches the probes of a retired transition, so that any later one may adopt them.
    pub fn release_probes(&mut self, transition: u64) {
        for request in self.open.values_mut() {
            if request.order.operation().is_some_and(is_probe) {
                request.action_ref.take_if(|action_ref| action_ref.transition == transition);
            }
        }
    }

    /// Lets the new transition adopt identical probes in flight instead of repeating them.
    pub fn adopt_probes(&mut self, transition: u64, executor: &mut Executor, state: &ClusterState) {
        let mut no_effects = Vec::new();
        let mut probes: BTreeMap<(Text, Option<NodeName>), ActionId> = BTreeMap::new();
        for action in executor.graph().actions.iter().take_while(|_| !self.open.is_empty()) {
            if let Task::Resource(op) = &action.task
                && is_probe(op)
                && action.inputs.is_empty()
            {
                probes.entry((op.resource.clone(), action.node.clone())).or_insert(action.id);
            }
        }
        for request in self.open.values_mut() {
            let OrderTask::Run(op) = &request.order.task else { continue };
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
    ) -> Vec<Expected> {
        let overtaken = self.overtaken_by_local_stop();
        let mut expected: Vec<Expected> = transitions
            .begun_actions()
            .filter_map(|action| match (&action.task, &action.node) {
                (Task::Resource(op), Some(node)) if op.interval == 0 => {
                    let is_match = |request: &&&InFlightRequest| {
                        state.name_of(request.node) == Some(node)
                            && request.order.operation().is_some_and(|own| own.key == op.key)
                    };
                    let order =
                        overtaken.iter().find(is_match).map(|request| request.order.clone());
                    Some(Expected {
                        order,
                        ..expected_result(node, ExpectedEnd::Did(op.clone()), state)
                    })
                }
                _ => None,
            })
            .collect();
        // A stop, even one that is only announced, ends a concurrent monitor. If the monitor counted, a restarting
        // resource would be considered running and stay stopped.
        let mut stops: BTreeSet<(NodeId, Text)> =
            self.open.values().filter_map(stop_target).collect();
        stops.extend(expected.iter().filter_map(|it| match &it.what {
            ExpectedEnd::Did(op) if op.kind() == OpKind::Stop => {
                Some((state.node_named(&it.node)?.id, op.key.resource.clone()))
            }
            _ => None,
        }));
        // Of several requests to start or cancel a recurring monitor, the latest counts.
        let mut repeated = BTreeMap::new();
        for request in self.open.values() {
            let Some(node) = state.name_of(request.node) else { continue };
            match &request.order.task {
                OrderTask::Run(op) if op.interval > 0 => {
                    let is_over = stops.contains(&(request.node, op.key.resource.clone()));
                    let what = match is_over {
                        true => ExpectedEnd::Ended(op.key.clone()),
                        false => ExpectedEnd::Did(op.clone()),
                    };
                    repeated.insert((node, op.key.to_string()), what);
                }
                OrderTask::Cancel { resource, operation, interval } => {
                    let key = OpKey {
                        resource: resource.clone(),
                        operation: operation.clone(),
                        interval: *interval,
                    };
                    repeated.insert((node, key.to_string()), ExpectedEnd::Ended(key));
                }
                OrderTask::Run(op) if request.action_ref.is_none() => {
                    let what = ExpectedEnd::Did(op.clone());
                    let order = Some(request.order.clone());
                    expected.push(Expected { order, ..expected_result(node, what, state) });
                }
                OrderTask::Run(_) | OrderTask::Leave => {}
            }
        }
        expected.extend(
            repeated.into_iter().map(|((node, _), what)| expected_result(node, what, state)),
        );
        expected
    }

    /// This DC's requests for resources that their node has stopped by itself after losing quorum. They preceded that
    /// stop unless the message was delayed, which the log will show.
    pub fn overtaken_by_local_stop(&self) -> Vec<&InFlightRequest> {
        let own = self.open.values().filter(|request| request.order.id.is_own());
        let stops: BTreeSet<(NodeId, Text)> = own.filter_map(stop_target).collect();
        let is_match = |request: &&InFlightRequest| {
            matches!(&request.order.task, OrderTask::Run(op)
                if request.action_ref.is_some() && stops.contains(&(request.node, op.key.resource.clone())))
        };
        self.open.values().filter(is_match).collect()
    }

    /// Unacknowledged requests for the monitor that this task starts. If resent, they would cancel the new monitor or
    /// restore old parameters.
    pub fn superseded_by(&self, task: &OrderTask, node: NodeId) -> Vec<OrderId> {
        let OrderTask::Run(op) = task else { return Vec::new() };
        if op.interval == 0 {
            return Vec::new();
        }
        let OpKey { resource, operation, interval } = op.key.clone();
        let cancel = OrderTask::Cancel { resource, operation, interval };
        let open =
            self.open.values().filter(|request| request.node == node && !request.is_acknowledged);
        let is_match = |task: &OrderTask| {
            *task == cancel || matches!(task, OrderTask::Run(older) if older.key == op.key)
        };
        open.filter(|request| is_match(&request.order.task))
            .map(|request| request.order.id)
            .collect()
    }

    /// Whether this starts a unique resource while another node has an outstanding request for it.
    pub fn is_in_flight_elsewhere(
        &self,
        op: &ResourceOp,
        node: NodeId,
        state: &ClusterState,
    ) -> bool {
        let is_conflicting = |request: &InFlightRequest| {
            request.node != node
                && matches!(&request.order.task, OrderTask::Run(other)
                    if other.key.resource == op.key.resource && other.kind() != OpKind::Monitor)
        };
        op.kind() == OpKind::Start
            && self.open.values().any(is_conflicting)
            && cib::is_unique(&state.cib, &op.key.resource)
    }

    /// Whether a request of this unit of work is outstanding. One notification covers the whole unit.
    pub fn has_open_unit(&self, unit: UnitName) -> bool {
        let mut units = self.open.values().filter_map(|request| request.order.afterwards.as_ref());
        units.any(|notices| notices.unit == unit)
    }

    /// Whether this notification is in flight, from any DC.
    pub fn is_notification_in_flight(&self, node: NodeId, op: &ResourceOp) -> bool {
        self.open.values().any(|request| {
            request.node == node
                && matches!(&request.order.task, OrderTask::Run(other) if other.key == op.key)
        })
    }
}

/// Whether an operation is a one-time monitor.
pub(super) fn is_probe(op: &ResourceOp) -> bool {
    op.is_look() && op.interval == 0
}

fn expected_result(node: &NodeName, what: ExpectedEnd, state: &ClusterState) -> Expected {
    let is_there = state.node_named(node).is_some_and(|member| state.is_online(member.id));
    Expected { node: node.clone(), what, order: None, is_there }
}

/// The node and resource of a stop request.
fn stop_target(request: &InFlightRequest) -> Option<(NodeId, Text)> {
    match &request.order.task {
        OrderTask::Run(op) if op.kind() == OpKind::Stop => {
            Some((request.node, op.key.resource.clone()))
        }
        _ => None,
    }
}

/// The deadline for the result of a request that was just acknowledged.
fn result_deadline(task: &OrderTask, now: Moment) -> Moment {
    let takes = match task {
        OrderTask::Run(op) => u64::from(op.timeout_ms).saturating_add(op.start_delay_ms),
        OrderTask::Cancel { .. } | OrderTask::Leave => 0,
    };
    now + Duration::from_millis(takes) + UNANSWERED
}
