//! *Order*: no operation begins while one that is ordered before it is running.

use std::collections::BTreeMap;

use rota_engine::LogEvent;
use rota_execution::transition::ResourceOp;
use rota_types::{NodeName, Text};

use crate::agent_models::notify_list;
use crate::clock::{MS, SECOND, Time};
use crate::resources::{ResourceKind, ResourceSpec, Workload};
use crate::world::World;

/// How long the loss of a host, and of the resources that others depend on, may go unnoticed beyond the grace period.
const LOSS_DETECTION_TIMEOUT: Time = 5 * SECOND;

/// When each piece was last up anywhere.
#[derive(Debug, Default)]
pub(super) struct LastActiveTimes {
    by_resource: BTreeMap<usize, Time>,
}

/// When each action was requested, by node and key, and whether by the current transition. At equal times, that comes
/// after older transitions.
#[derive(Debug, Default)]
pub(super) struct ActionRequestTimes(BTreeMap<(NodeName, Text), (Time, bool)>);

impl ActionRequestTimes {
    /// Records a DC's log message.
    pub(super) fn record(&mut self, now: Time, event: &LogEvent) {
        if let LogEvent::Ordered { node, key, why } = event {
            // Only the current transition gives reasons.
            self.0.insert((node.clone(), key.clone()), (now, why.is_some()));
        }
    }

    fn requested_at(&self, node: &NodeName, op: &ResourceOp) -> Option<(Time, bool)> {
        self.0.get(&(node.clone(), Text::from(op.key.to_string()))).copied()
    }
}

/// An operation of a piece on a host.
#[derive(Clone, Copy)]
struct HostOperation<'a> {
    resource_index: usize,
    primitive: &'a Text,
    operation: &'a str,
    host: usize,
}

impl World {
    /// Records which pieces are up.
    pub(super) fn record_active_resources(&mut self) {
        let Some(specs) = &self.setup.pieces else { return };
        for (resource_index, one) in specs.pieces.iter().enumerate() {
            let is_up = |primitive: &Text| match one.kind {
                ResourceKind::Promotable(_) => !self.promoted_hosts(primitive).is_empty(),
                _ => !self.active_hosts(primitive).is_empty(),
            };
            if one.primitive_ids().iter().all(is_up) {
                self.expect.last_active.by_resource.insert(resource_index, self.now);
            }
        }
    }

    /// Records that the cluster may have taken a primitive for active until now.
    pub(super) fn record_possibly_active(&mut self, primitive: &Text) {
        if let Some(index) = self.setup.pieces.as_ref().and_then(|it| it.index_of(primitive)) {
            self.expect.last_active.by_resource.insert(index, self.now);
        }
    }

    /// No resource starts while one that it is ordered after is down everywhere.
    fn check_dependency_active(&mut self, host_index: usize, op: &ResourceOp) {
        self.record_active_resources();
        let Some(specs) = &self.setup.pieces else { return };
        let Some(then) = specs.index_of(&op.resource).filter(|_| op.operation == "start") else {
            return;
        };
        let daemon = self.hosts[host_index].daemon.as_ref();
        let grace = daemon.map_or(0, |it| it.node.timers().grace().as_millis() as Time * MS);
        let is_down = |first: usize| {
            let up_at =
                self.expect.last_active.by_resource.get(&first).copied().unwrap_or_default();
            // The cluster cannot react to a failure that it has not detected.
            let primitives = specs.pieces[first].primitive_ids();
            let died = |primitive: &Text| {
                (0..self.hosts.len()).any(|host| self.has_unrecovered_failure(host, primitive))
            };
            self.now > up_at + grace + LOSS_DETECTION_TIMEOUT && !primitives.iter().any(died)
        };
        let mut dependencies = specs.ties.iter();
        let found = dependencies.find(|dependency| {
            dependency.then == then
                && dependency.order == Some("Mandatory")
                && is_down(dependency.first)
        });
        if let Some(dependency) = found {
            let base = specs.pieces[dependency.first].name();
            let description =
                format!("{} begins on n{}, and {base} is down", op.key, host_index + 1);
            self.record_violation(description);
        }
    }

    pub(super) fn check_ordering(&mut self, host_index: usize, op: &ResourceOp) {
        let Some(specs) = &self.setup.pieces else { return };
        let Some(starting) = host_operation(specs, host_index, op) else { return };
        if !self.has_stable_quorum(host_index) {
            return;
        }
        let name = self.name(host_index);
        let found = self.running_operations().find_map(|(host, other)| {
            let running = host_operation(specs, host, other)?;
            let is_itself = host == host_index && other.key == op.key;
            // The configuration changed while this request was in transit, so the other one was issued later.
            let ordered = &self.expect.request_times;
            let (own, others) =
                (ordered.requested_at(&name, op), ordered.requested_at(&self.name(host), other));
            let was_ordered_first = own.zip(others).is_some_and(|(own, others)| own < others);
            // Without fencing, a stalled host is assumed to be down.
            let is_given_up = !self.setup.fences && !self.is_online_in_view(host_index, host);
            let why =
                if is_itself || was_ordered_first || is_given_up || !self.has_stable_quorum(host) {
                    None
                } else if is_same_phase(other, name.as_str()) {
                    ordering_violation(specs, running, starting, true)
                } else {
                    ordering_violation(specs, running, starting, false)
                };
            why.map(|why| {
                let (key, key_before) = (&op.key, &other.key);
                format!(
                    "{key} begins on n{} while {key_before} is under way on n{}: {why}",
                    host_index + 1,
                    host + 1
                )
            })
        });
        if let Some(description) = found {
            self.record_violation(description);
        }
        self.check_dependency_active(host_index, op);
        self.check_newest_promoted(host_index, op);
    }
}

fn host_operation<'a>(
    specs: &Workload,
    host: usize,
    op: &'a ResourceOp,
) -> Option<HostOperation<'a>> {
    let changes = matches!(op.operation.as_str(), "start" | "stop" | "promote" | "demote");
    let resource_index = specs.index_of(&op.resource).filter(|_| changes)?;
    Some(HostOperation { resource_index, primitive: &op.resource, operation: &op.operation, host })
}

/// Whether one transition runs this operation in parallel with the same one on that node.
fn is_same_phase(op: &ResourceOp, node: &str) -> bool {
    let list = format!("CRM_meta_notify_{}_uname", op.operation);
    notify_list(op, &list).iter().any(|name| name == node)
}

/// Why `starting` must wait for `running`, if it must.
fn ordering_violation(
    specs: &Workload,
    running: HostOperation<'_>,
    starting: HostOperation<'_>,
    same_phase: bool,
) -> Option<&'static str> {
    let (Some(a), Some(b)) =
        (specs.pieces.get(running.resource_index), specs.pieces.get(starting.resource_index))
    else {
        return None;
    };
    if running.resource_index == starting.resource_index {
        return internal_ordering_violation(a, running, starting, same_phase);
    }
    let dependency = |first: usize, then: usize| {
        let mut dependencies = specs.ties.iter();
        dependencies.any(|t| t.first == first && t.then == then && t.order == Some("Mandatory"))
    };
    // In interleaved clones, each instance waits only for the one on its node.
    let apart = a.is_clone() && b.is_clone() && starting.host != running.host;
    let up = |spec: &ResourceSpec| match spec.kind {
        ResourceKind::Promotable(_) => ("promote", "demote"),
        _ => ("start", "stop"),
    };
    if dependency(running.resource_index, starting.resource_index) && !(apart && b.interleave) {
        let waits = running.operation == up(a).0 && starting.operation == "start";
        return waits.then_some("it is ordered behind it");
    }
    if dependency(starting.resource_index, running.resource_index) && !(apart && a.interleave) {
        let waits = running.operation == "stop" && starting.operation == up(b).1;
        return waits.then_some("it is ordered before it, and stops behind it");
    }
    None
}

/// The same, within one piece.
fn internal_ordering_violation(
    spec: &ResourceSpec,
    running: HostOperation<'_>,
    starting: HostOperation<'_>,
    same_phase: bool,
) -> Option<&'static str> {
    let same = running.operation == starting.operation;
    match (spec.kind, running.operation) {
        (ResourceKind::ClonedGroup(_), _) if running.host != starting.host => None,
        (ResourceKind::Group(_) | ResourceKind::ClonedGroup(_), "start")
            if same && running.primitive < starting.primitive =>
        {
            Some("it is further back in the group")
        }
        (ResourceKind::Group(_) | ResourceKind::ClonedGroup(_), "stop")
            if same && running.primitive > starting.primitive =>
        {
            Some("it is further ahead in the group")
        }
        (ResourceKind::Clone | ResourceKind::Promotable(_), "start" | "promote")
            if same && spec.ordered =>
        {
            Some("instances of an ordered clone come one after the other")
        }
        (ResourceKind::Promotable(_), "promote") if same && spec.notify && !same_phase => {
            Some("the promotion that is under way knew nothing of it")
        }
        (ResourceKind::Single | ResourceKind::Group(_), "stop")
            if starting.operation == "start" && running.primitive == starting.primitive =>
        {
            Some("it has not been stopped yet")
        }
        _ => None,
    }
}
