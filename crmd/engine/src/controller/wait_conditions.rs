//! Decides whether an action must wait for something outside its transition.

use std::cell::RefCell;
use std::collections::BTreeSet;

use rota_execution::executor::Instance;
use rota_execution::transition::{Action, ResourceOp, Task};
use rota_scheduler::ConfiguredLimits;
use rota_types::{Moment, NodeId, NodeName, OpKind, Text, strip_instance_suffix};

use super::NodeOperation;
use super::fencing::QuorumGuard;
use super::handover::ServiceAccess;
use super::lost_dependencies::LostDependencies;
use super::requests::Requests;
use super::throttle::RestartThrottle;
use super::transitions::{Transitions, is_fencing, node_operation};
use crate::planner::ordering::is_activation;
use crate::state::ClusterState;
use crate::table::Key;

/// The conditions that delay the ready actions of one transition.
pub(super) struct WaitConditions<'a> {
    pub other_transitions: &'a Transitions,
    pub requests: &'a Requests,
    pub limits: &'a ConfiguredLimits,
    pub throttle: &'a RestartThrottle,
    pub state: &'a ClusterState,
    pub now: Moment,
    pub concurrent_operations: Vec<NodeOperation>,
    pub lost_dependencies: LostDependencies<'a>,
    /// The target nodes of pending migrations, which may not shut down yet.
    pub migration_targets: BTreeSet<NodeName>,
    pub guard: RefCell<QuorumGuard>,
    /// Collects the resources and nodes whose actions wait until time passes or a node returns.
    pub delayed_targets: RefCell<BTreeSet<Text>>,
}

impl WaitConditions<'_> {
    /// Whether this action must wait for now.
    pub fn must_wait(&self, action: &Action) -> bool {
        match &action.task {
            Task::Resource(op) => {
                let Some(operation) = node_operation(action) else { return false };
                let relations = self.other_transitions.relations();
                if self
                    .concurrent_operations
                    .iter()
                    .any(|other| relations.must_wait(&operation, other))
                {
                    return true;
                }
                if self.must_defer(op, &operation.node) {
                    return true;
                }
                let is_throttled = self.throttle.must_wait(&op.key, &operation.node, self.now);
                let is_delayed =
                    is_throttled || self.lost_dependencies.blocking_node(action).is_some();
                if is_delayed {
                    self.delayed_targets.borrow_mut().insert(op.key.resource.clone());
                }
                is_delayed
            }
            Task::ClearFailures { resource, .. }
            | Task::DeleteHistory { resource, .. }
            | Task::LiftShutdownLock { resource } => {
                self.concurrent_operations.iter().any(|other| {
                    other.resource == strip_instance_suffix(resource)
                        && Some(&other.node) == action.node.as_ref()
                })
            }
            Task::Shutdown => {
                let member = action.node.as_ref().and_then(|n| self.state.node_named(n));
                action.node.iter().any(|node| self.migration_targets.contains(node))
                    || self.other_transitions.is_cluster_shutdown()
                        && member.is_none_or(|it| self.state.remote(it.id).is_none())
                    || member
                        .is_some_and(|member| self.has_pending_results(member.id, &member.name))
            }
            Task::Fence { target, .. } if is_fencing(action) => {
                let must_wait = self.guard.borrow_mut().must_delay_fencing(target);
                if must_wait {
                    self.delayed_targets.borrow_mut().insert(target.0.clone());
                }
                must_wait
            }
            Task::Fence { .. }
            | Task::Pseudo { .. }
            | Task::Cancel { .. }
            | Task::Maintenance { .. } => false,
        }
    }

    /// Whether `op` must wait for the release of its service, a member's registration, or the stop of a guest.
    fn must_defer(&self, op: &ResourceOp, node: &NodeName) -> bool {
        self.is_service_being_released(op, node)
            || is_activation(op.kind())
                && (self.state.unregistered_members().next().is_some()
                    || waits_for_guest_stop(op, &self.concurrent_operations, self.state))
    }

    /// Whether another resource is still stopping what may be the service of `op`.
    fn is_service_being_released(&self, op: &ResourceOp, node: &NodeName) -> bool {
        let id_of = |name: &NodeName| Some(self.state.node_named(name)?.id);
        let access = id_of(node).and_then(|id| ServiceAccess::new(op, id, self.limits, self.state));
        let Some(access) = access.filter(|_| op.class != "stonith") else { return false };
        let concurrent = self
            .concurrent_operations
            .iter()
            .filter_map(|it| Some((it.kind(), &it.resource, id_of(&it.node)?)));
        let requested = self.requests.iter().filter_map(|request| {
            request.message.operation().map(|op| (op.kind(), &op.resource, request.node))
        });
        requested.chain(concurrent).any(|(kind, resource, node)| {
            kind == OpKind::Stop && access.follows_stop_of(resource, node)
        })
    }

    /// Whether a node has outstanding results. It cannot leave yet, because a result may show an active resource.
    fn has_pending_results(&self, node: NodeId, name: &NodeName) -> bool {
        let mut earlier = self.other_transitions.unfinished();
        self.requests.iter().any(|request| request.node == node)
            || earlier.any(|(_, executor)| {
                executor.continuing_operations().any(|a| a.executing_node() == Some(name))
            })
    }
}

/// The operations that actions of `transition` may have to wait for: unfinished work of earlier transitions, requests
/// outside any transition, and in-flight actions of later transitions. Later actions that have not begun wait for
/// `transition` instead.
pub(super) fn concurrent_operations(
    transition: u64,
    transitions: &Transitions,
    requests: &Requests,
    state: &ClusterState,
) -> Vec<NodeOperation> {
    let earlier = transitions.unfinished().filter(|(number, _)| *number < transition);
    let earlier = earlier
        .flat_map(|(_, executor)| executor.continuing_operations())
        .filter_map(node_operation);
    let later = requests
        .iter()
        .filter(|request| request.action_ref.is_none_or(|it| it.transition > transition));
    earlier.chain(later.filter_map(|request| request.node_operation(state))).collect()
}

/// Whether the resource may still be active in a guest whose parent resource is being stopped.
fn waits_for_guest_stop(
    op: &ResourceOp,
    in_flight: &[NodeOperation],
    state: &ClusterState,
) -> bool {
    let stops = in_flight.iter().filter(|it| it.kind() == OpKind::Stop);
    stops.filter_map(|it| state.guest_of_resource(&it.resource)).any(|node| {
        let key = Key { node, name: op.resource.clone() };
        state.instance_table().get(&key).is_some_and(Instance::may_be_active)
    })
}
