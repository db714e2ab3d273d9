//! The current transition, and the unfinished work of earlier ones.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_cib::Cib;
use rota_execution::executor::action_request::RequestedAction;
use rota_execution::executor::notifications::{PostNotifications, WorkUnitId};
use rota_execution::transition::{
    Action, ActionId, ActionState, Executor, FenceAction, Graph, ResourceOp, Task, UnitMembership,
    UnitPhase,
};
use rota_types::{NodeName, OpKind, Term, Text};

use super::requests::InFlightRequest;
use super::{NodeOperation, OrderingRelations};
use crate::cib;
use crate::planner::ordering::is_activation;
use crate::planner::{SchedulerResult, TransitionReasons, TransitionRejection};
use crate::state::ClusterState;

/// An action of a transition of this term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ActionRef {
    pub transition: u64,
    pub action: ActionId,
}

/// The unfinished part of a replaced transition. Its actions are renumbered.
struct UnfinishedTransition {
    transition: u64,
    executor: Executor,
    new_action_ids: BTreeMap<ActionId, ActionId>,
    original_action_ids: BTreeMap<ActionId, ActionId>,
}

/// The transitions of this term that still have work to do.
#[derive(Default)]
pub(super) struct Transitions {
    current_number: u64,
    /// The current transition's executor; `None` before the first one, or if the transition checker rejected all
    /// graphs.
    current: Option<Executor>,
    /// The unfinished work of replaced transitions, oldest first.
    unfinished: Vec<UnfinishedTransition>,
    /// The CIB whose management settings the scheduled actions respect.
    scheduled_cib: Option<Arc<Cib>>,
    relations: OrderingRelations,
    reasons: TransitionReasons,
    /// The status warning to show while the current transition is a fallback for a rejected one.
    rejection_warning: Option<Text>,
    /// Newly promoted instances that get the best promotion score until their first monitor completes.
    unconfirmed_promotions: BTreeSet<(NodeName, Text)>,
    /// Whether all members shut down together, as the transition's last step. If they left one by one, the last ones
    /// would lack the quorum to record a clean shutdown, and would be fenced after the next start.
    is_cluster_shutdown: bool,
    /// The transition in which each node's last incarnation ended.
    down_in_transition: BTreeMap<NodeName, u64>,
}

impl Transitions {
    pub fn current_number(&self) -> u64 {
        self.current_number
    }

    pub fn current_executor(&self) -> Option<&Executor> {
        self.current.as_ref()
    }

    pub fn relations(&self) -> &OrderingRelations {
        &self.relations
    }

    pub fn reasons(&self) -> &TransitionReasons {
        &self.reasons
    }

    pub const fn rejection_warning(&self) -> Option<&Text> {
        self.rejection_warning.as_ref()
    }

    pub fn is_cluster_shutdown(&self) -> bool {
        self.is_cluster_shutdown
    }

    /// The numbers and executors of the replaced transitions, oldest first.
    pub fn unfinished(&self) -> impl Iterator<Item = (u64, &Executor)> {
        self.unfinished.iter().map(|it| (it.transition, &it.executor))
    }

    pub fn has_unfinished(&self) -> bool {
        !self.unfinished.is_empty()
    }

    pub fn drop_finished(&mut self) {
        self.unfinished.retain(|it| !it.executor.is_finished());
    }

    fn find_unfinished(&self, transition: u64) -> Option<&UnfinishedTransition> {
        self.unfinished.iter().find(|it| it.transition == transition)
    }

    /// The actions that are in flight or certain to run, oldest first.
    pub fn begun_actions(&self) -> impl Iterator<Item = &Action> {
        self.unfinished
            .iter()
            .map(|it| &it.executor)
            .chain(&self.current)
            .flat_map(Executor::continuing_operations)
    }

    /// Retires the current transition, keeping the work that has begun, and takes the next one's metadata from
    /// `result`.
    pub fn replace_current(&mut self, result: &mut SchedulerResult, input: Arc<Cib>) {
        let transition = self.current_number;
        debug_assert!(self.unfinished.iter().all(|it| it.transition < transition));
        if let Some(carried) = self.current.take().and_then(Executor::into_remainder) {
            let original_action_ids =
                carried.ids.iter().map(|(original, new)| (*new, *original)).collect();
            self.unfinished.push(UnfinishedTransition {
                transition,
                executor: carried.executor,
                new_action_ids: carried.ids,
                original_action_ids,
            });
        }
        self.current_number += 1;
        self.scheduled_cib = Some(input);
        self.relations = std::mem::take(&mut result.relations);
        self.reasons = std::mem::take(&mut result.reasons);
        self.unconfirmed_promotions = std::mem::take(&mut result.settling);
        self.rejection_warning = result.refusal.as_ref().map(TransitionRejection::warning);
    }

    /// Installs the executor after [`Self::replace_current`].
    pub fn set_executor(&mut self, executor: Executor, state: &ClusterState) {
        debug_assert!(self.current.is_none(), "the previous transition is retired first");
        self.is_cluster_shutdown = shuts_down_all_members(executor.graph(), state);
        self.current = Some(executor);
    }

    /// Forgets the promotions that a monitor has confirmed. Returns whether there were any.
    pub fn confirm_promotions(&mut self, is_confirmed: impl Fn(&NodeName, &Text) -> bool) -> bool {
        let before = self.unconfirmed_promotions.len();
        self.unconfirmed_promotions.retain(|(node, resource)| !is_confirmed(node, resource));
        self.unconfirmed_promotions.len() < before
    }

    /// The executor of the current transition, or of an earlier transition's unfinished work.
    pub fn executor_of(&self, transition: u64) -> Option<&Executor> {
        if transition == self.current_number {
            return self.current.as_ref();
        }
        self.find_unfinished(transition).map(|it| &it.executor)
    }

    /// Calls `update` with the executor of one transition, and with all other transitions.
    pub fn update_executor(&mut self, transition: u64, update: impl FnOnce(&mut Executor, &Self)) {
        if let Some(mut executor) = self.current.take_if(|_| transition == self.current_number) {
            update(&mut executor, self);
            self.current = Some(executor);
        } else if let Some(index) =
            self.unfinished.iter().position(|it| it.transition == transition)
        {
            let mut remainder = self.unfinished.remove(index);
            update(&mut remainder.executor, self);
            self.unfinished.insert(index, remainder);
        }
    }

    /// Looks up an action by its executor's ID, and returns it with its ID in the original graph.
    pub fn resolve_action(&self, transition: u64, id: ActionId) -> Option<(Action, ActionRef)> {
        let found = self.executor_of(transition)?.graph().action(id)?.clone();
        let action = self
            .find_unfinished(transition)
            .map_or(Some(id), |it| it.original_action_ids.get(&id).copied())?;
        Some((found, ActionRef { transition, action }))
    }

    /// Maps an action's original ID to its ID in the executor, which renumbers a replaced transition's actions.
    pub fn executor_action_id(&self, action_ref: ActionRef) -> Option<ActionId> {
        self.find_unfinished(action_ref.transition).map_or(Some(action_ref.action), |it| {
            it.new_action_ids.get(&action_ref.action).copied()
        })
    }

    /// The in-flight fencing actions of the current transition.
    pub fn fencing_in_flight(&self) -> impl Iterator<Item = (&NodeName, &Action)> {
        let in_flight = self.current.iter().flat_map(Executor::fencing_in_flight);
        in_flight.filter_map(|action| match &action.task {
            Task::Fence { target, .. } if is_fencing(action) => Some((target, action)),
            _ => None,
        })
    }

    /// The `migrate_from` that follows the `migrate_to` at `action_ref`.
    pub fn find_migrate_from(&self, resource: &Text, action_ref: ActionRef) -> Option<&ResourceOp> {
        let mut actions = self.executor_of(action_ref.transition)?.graph().actions.iter();
        actions.find_map(|action| match &action.task {
            Task::Resource(op)
                if op.kind() == OpKind::MigrateFrom && op.key.resource == *resource =>
            {
                Some(&**op)
            }
            _ => None,
        })
    }

    /// The notifications to send after this action.
    pub fn post_notifications(
        &self,
        action: &Action,
        action_ref: ActionRef,
        term: Term,
    ) -> Option<Box<PostNotifications>> {
        let (Task::Resource(step), Some(at)) = (&action.task, action.unit) else { return None };
        if at.part != UnitPhase::Main {
            return None;
        }
        let executor = self.executor_of(action_ref.transition)?;
        let after = Some(UnitMembership { unit: at.unit, part: UnitPhase::After });
        let is_recipient = |other: &Action| match executor.progress(other.id) {
            // Keep a lost node as a recipient: it is not waited for, but may return in the same incarnation.
            Some(ActionState::Done) => other.node.as_ref().is_some_and(|node| {
                self.down_in_transition
                    .get(node)
                    .is_none_or(|number| *number < action_ref.transition)
            }),
            progress => progress.is_some_and(|progress| !progress.is_final()),
        };
        let recipients = executor.graph().actions.iter().filter_map(|other| match &other.task {
            Task::Resource(op)
                if other.unit == after && op.is_notification() && is_recipient(other) =>
            {
                Some((other.node.clone()?, (**op).clone()))
            }
            _ => None,
        });
        let unit = WorkUnitId { term, transition: action_ref.transition, unit: at.unit };
        PostNotifications::new(unit, step, recipients).map(Box::new)
    }

    /// If `is-managed` or maintenance settings have changed, cancels affected actions that have not begun, and returns
    /// true. A resource that was stopped now would stay stopped during maintenance.
    pub fn withdraw_unmanaged(&mut self, cib: &Arc<Cib>) -> bool {
        let previous = self.scheduled_cib.as_ref().filter(|it| !Arc::ptr_eq(it, cib));
        let Some(change) = previous.and_then(|it| cib::management_change(it, cib)) else {
            return false;
        };
        for executor in
            self.unfinished.iter_mut().map(|it| &mut it.executor).chain(&mut self.current)
        {
            executor.cancel_undispatched(&|action| {
                node_operation(action).is_some_and(|it| change.affects(&it.resource))
            });
        }
        self.scheduled_cib = Some(Arc::clone(cib));
        true
    }

    /// Withdraws the activations in other transitions that depend on a failed request. Within its own transition, the
    /// graph does that.
    pub fn withdraw_dependents(&mut self, request: &InFlightRequest, state: &ClusterState) {
        let Some(failed) = request.node_operation(state) else { return };
        if matches!(&request.message.task, RequestedAction::Run(op) if op.is_notification()) {
            return;
        }
        let relations = &self.relations;
        let is_dependent = |action: &Action| {
            node_operation(action)
                .is_some_and(|it| is_activation(it.kind()) && relations.must_wait(&it, &failed))
        };
        let is_later = |transition| {
            request.action_ref.is_none_or(|action_ref| action_ref.transition < transition)
        };
        let remainders =
            self.unfinished.iter_mut().filter(|remainder| is_later(remainder.transition));
        let current = self.current.iter_mut().filter(|_| is_later(self.current_number));
        for executor in remainders.map(|remainder| &mut remainder.executor).chain(current) {
            executor.cancel_undispatched(&is_dependent);
        }
    }

    /// Starts no more actions on a lost node. If it `is_down`, none of its actions is in flight either. Returns whether
    /// a new transition is needed.
    pub fn exclude_node(&mut self, node: &NodeName, is_down: bool) -> bool {
        if is_down {
            self.down_in_transition.insert(node.clone(), self.current_number);
        }
        let mut must_abort = false;
        for remainder in &mut self.unfinished {
            // Abort if an earlier transition's work is broken: the current one assumes that it completes.
            must_abort |= remainder.executor.on_node_lost(node, is_down).is_broken;
        }
        if let Some(executor) = &mut self.current {
            must_abort |= executor.on_node_lost(node, is_down).is_missed;
        }
        must_abort
    }

    /// Whether the shutdown of all members is all that is left of the current transition.
    pub fn only_cluster_shutdown_remains(&self) -> bool {
        // Require all shutdown actions to be waiting; one that a failed stop has blocked is not.
        self.current.as_ref().filter(|_| self.is_cluster_shutdown).is_some_and(|executor| {
            let is_shutdown = |action: &&Action| action.task == Task::Shutdown;
            executor.in_flight().next().is_none()
                && executor.waiting().all(|action| is_shutdown(&action))
                && executor.waiting().count()
                    == executor.graph().actions.iter().filter(is_shutdown).count()
        })
    }

    /// Whether the scheduler must run again after the current transition. That is so if the transition removed history
    /// or failures, or only stopped a resource, which may be placeable once it is stopped.
    pub fn needs_another_transition(&self, cib: &Cib) -> bool {
        let actions = || self.current.iter().flat_map(|executor| &executor.graph().actions);
        let is_start = |op: &ResourceOp| matches!(op.kind(), OpKind::Start | OpKind::MigrateFrom);
        let started: BTreeSet<&Text> = actions()
            .filter_map(|action| match &action.task {
                Task::Resource(op) if is_start(op) => Some(&op.resource),
                _ => None,
            })
            .collect();
        let promoted: BTreeSet<&str> = actions()
            .filter_map(|action| match &action.task {
                Task::Resource(op) if op.kind() == OpKind::Promote => Some(op.primitive_id()),
                _ => None,
            })
            .collect();
        // A blocked start of another instance prevents promotion, so a promotion may follow the last start.
        let may_be_promoted =
            |op: &ResourceOp| op.is_promotable() && !promoted.contains(op.primitive_id());
        let failed: BTreeSet<_> = cib::recorded_failures(cib).collect();
        actions().any(|action| match (&action.task, &action.node) {
            (Task::Cancel { .. } | Task::ClearFailures { .. } | Task::DeleteHistory { .. }, _) => {
                true
            }
            (Task::Resource(op), Some(node)) => match op.kind() {
                OpKind::Start => may_be_promoted(op) || failed.contains(&(&node.0, &op.resource)),
                // After its demotion, an instance may retry a failed promotion if no other is eligible.
                OpKind::Demote => may_be_promoted(op) && failed.contains(&(&node.0, &op.resource)),
                // A probed orphan is deleted from the history next. A probe can also end a failure
                // that has blocked other actions.
                OpKind::Monitor if op.is_probe => {
                    op.digests.start.is_empty() || failed.contains(&(&node.0, &op.resource))
                }
                // The migrated resource has yet to apply a changed parameter.
                OpKind::MigrateFrom => op.digests.all != op.digests.start,
                // A failure that waited for this stop may expire now.
                OpKind::Stop => {
                    !started.contains(&op.resource) || failed.contains(&(&node.0, &op.resource))
                }
                _ => false,
            },
            _ => false,
        })
    }
}

/// Whether a transition shuts down all of several members. A node with a failed stop stays, and the others leave
/// without it.
fn shuts_down_all_members(graph: &Graph, state: &ClusterState) -> bool {
    let shuts_down = |name| {
        let mut actions = graph.actions.iter();
        actions.any(|action| action.task == Task::Shutdown && action.node.as_ref() == Some(name))
    };
    let members = &state.view.members;
    members.len() > 1 && members.keys().all(|node| state.name_of(*node).is_some_and(shuts_down))
}

pub(super) fn node_operation(action: &Action) -> Option<NodeOperation> {
    match (&action.task, &action.node) {
        (Task::Resource(op), Some(node)) => Some(NodeOperation::new(op, node)),
        _ => None,
    }
}

/// Whether an action fences a node, as opposed to unfencing it.
pub(super) fn is_fencing(action: &Action) -> bool {
    matches!(action.task, Task::Fence { action, .. } if action != FenceAction::On)
}
