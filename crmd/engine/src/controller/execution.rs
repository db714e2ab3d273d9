//! Starts transitions, advances their graphs and issues their actions.

use std::cell::RefCell;
use std::collections::BTreeSet;

use rota_execution::executor::action_request::{ActionRequest, RequestedAction};
use rota_execution::executor::notifications::PostNotifications;
use rota_execution::transition::executor::{Effect as Step, Input as StepInput};
use rota_execution::transition::{AbortReason, Action, ActionId, Executor, FenceAction, Task};
use rota_types::{OpKind, Text};

use super::lost_dependencies::LostDependencies;
use super::requests::InFlightRequest;
use super::transitions::ActionRef;
use super::wait_conditions::{WaitConditions, concurrent_operations};
use super::{Controller, ControllerRequest, DcContext};
use crate::consensus::proposals::ProposalPurpose;
use crate::event::Output;
use crate::log_event::LogEvent;
use crate::planner::{SchedulerJob, SchedulerResult, SchedulerRunId};
use crate::protocol::entry::{Entry, ExecutorEvent, Member};
use crate::protocol::level::RELEASE_0_5;
use crate::protocol::remote::RemoteEvent;
use crate::state::ClusterState;
use crate::{cib, planner};

impl Controller {
    pub(super) fn start_scheduler(&mut self, run_id: SchedulerRunId, context: &mut DcContext<'_>) {
        // Start no further actions of the current transition: the next one would not know of them, and both could start
        // the same resource.
        self.step_current_transition(StepInput::Drain, context);
        let job = SchedulerJob {
            expected: self.requests.expected_results(&self.transitions, context.state),
            needed: self.members_needed_for_quorum(context.state),
            ..SchedulerJob::new(
                run_id,
                context.state,
                self.local_node,
                context.now.wall,
                self.time_zone.clone(),
            )
        };
        let job = job
            .with_missing_probes(self.refusals.take_missing_probes())
            .with_displaced(self.dispatcher.displaced().clone());
        self.scheduling.start_run(job, context);
    }

    /// Takes a scheduler result, and executes it unless it is outdated.
    pub(crate) fn on_scheduler_result(
        &mut self,
        mut result: SchedulerResult,
        may_act: bool,
        context: &mut DcContext<'_>,
    ) {
        let may_act = !self.record_management(&result, context) && may_act;
        let Some((input, reason)) =
            self.scheduling.finish_run(&result, may_act, &context.state.cib)
        else {
            return;
        };
        if let Some(limits) = result.carried_over.configured_limits.take() {
            self.fencing.set_triggers(limits.fence_triggers());
            self.dispatcher.set_limits(limits);
        }
        self.requests.release_probes(self.transition_number());
        self.transitions.replace_current(&mut result, input);
        self.fencing.end_transition();
        // A fencing target may have become necessary for quorum.
        let guard = self.quorum_guard(context.state);
        result.fences.retain(|target| !guard.is_needed_for_quorum(target));
        // A new primary whose monitor completed during the scheduler run no longer needs its raised score.
        if self
            .transitions
            .confirm_promotions(|node, id| context.state.is_promotion_confirmed(node, id))
        {
            self.scheduling.request_run(AbortReason::Status);
        }
        context
            .outputs
            .extend(result.refusal.map(|it| Output::Log(LogEvent::PlanRefused { why: it.why })));
        let Ok(graph) = result.graph else { return };
        self.refusals.retain_scheduled(&graph);
        self.fencing.cancel(
            |target| !result.fences.contains(target),
            &self.health,
            context.now.moment,
        );
        context.requests.push(ControllerRequest::FenceOnly(result.fences));
        self.broadcast_transition(&graph, &reason, context);
        let actions = cib::in_summary_order(&graph).filter_map(cib::action_key).collect();
        let transition = self.transition_number();
        context.outputs.push(Output::Log(LogEvent::Planned { transition, why: reason, actions }));
        // Each transition issues its own shutdown requests.
        self.requests.retain(|request| request.message.task != RequestedAction::Leave);
        let mut executor = Executor::new(graph, result.limits);
        self.requests.adopt_probes(transition, &mut executor, context.state);
        self.transitions.set_executor(executor, context.state);
        self.start_ready_actions(context);
    }

    /// Proposes what the scheduler has found to be managed, if that has changed. Returns whether something is managed
    /// again: the transition then rests on what the cluster knew before, and the proposal requests probes instead.
    fn record_management(&self, result: &SchedulerResult, context: &mut DcContext<'_>) -> bool {
        let recorded = &context.state.management;
        let found = result.carried_over.configured_limits.as_ref().map(|it| it.management());
        let is_current =
            self.scheduling.awaits(result.ticket) && context.state.feature_level >= RELEASE_0_5;
        let Some(found) = found.filter(|it| is_current && **it != **recorded) else { return false };
        context.requests.push(ControllerRequest::RecordManagement(Box::new(found.clone())));
        recorded.is_resumed_by(found)
    }

    /// Advances the current transition.
    pub(super) fn step_current_transition(
        &mut self,
        input: StepInput,
        context: &mut DcContext<'_>,
    ) {
        self.step_transition(self.transition_number(), input, context);
    }

    /// Reports the end of an action to its transition, if it has one, and starts the actions that waited for it.
    pub(super) fn finish_action(
        &mut self,
        action_ref: Option<ActionRef>,
        outcome: fn(ActionId) -> StepInput,
        context: &mut DcContext<'_>,
    ) {
        if let Some(action_ref) = action_ref
            && let Some(id) = self.transitions.executor_action_id(action_ref)
        {
            self.step_transition(action_ref.transition, outcome(id), context);
        }
        let is_current = action_ref.is_some_and(|it| it.transition == self.transition_number())
            && self.transitions.current_executor().is_some();
        if !is_current || self.transitions.has_unfinished() {
            self.start_ready_actions(context);
        }
    }

    /// Starts all actions that no longer have to wait.
    pub(crate) fn start_ready_actions(&mut self, context: &mut DcContext<'_>) {
        self.throttle.clear_delayed();
        self.send_missed_notifications(context);
        let earlier: Vec<u64> = self.transitions.unfinished().map(|(number, _)| number).collect();
        for transition in earlier {
            self.step_transition(transition, StepInput::Begin, context);
        }
        self.transitions.drop_finished();
        self.step_current_transition(StepInput::Begin, context);
    }

    fn step_transition(&mut self, transition: u64, input: StepInput, context: &mut DcContext<'_>) {
        let (state, is_current) = (context.state, transition == self.transition_number());
        let guard = self.quorum_guard(state);
        let mut steps = Vec::new();
        self.transitions.update_executor(transition, |executor, others| {
            let mut migration_targets = BTreeSet::new();
            if is_current {
                executor
                    .set_external_load(self.requests.load_outside_transition(transition, state));
                migration_targets = planner::migration_targets(self.requests.operations());
            }
            let conditions = WaitConditions {
                other_transitions: others,
                requests: &self.requests,
                limits: self.dispatcher.limits(),
                throttle: &self.throttle,
                state,
                now: context.now.moment,
                concurrent_operations: concurrent_operations(
                    transition,
                    others,
                    &self.requests,
                    state,
                ),
                lost_dependencies: LostDependencies::new(&self.health, others.relations(), state),
                migration_targets,
                guard: RefCell::new(guard),
                delayed_targets: RefCell::default(),
            };
            executor.step_deferring(input, &|action| conditions.must_wait(action), &mut steps);
            let delayed = conditions.delayed_targets.take();
            self.throttle.add_delayed(delayed);
        });
        for step in steps {
            match step {
                Step::Perform(id) => {
                    if let Some((action, action_ref)) =
                        self.transitions.resolve_action(transition, id)
                    {
                        self.perform_action(&action, action_ref, context);
                    }
                }
                Step::Finished { complete } if is_current => {
                    self.finish_transition(complete, context)
                }
                Step::Finished { .. } => {}
            }
        }
    }

    fn finish_transition(&mut self, complete: bool, context: &mut DcContext<'_>) {
        context.outputs.push(Output::Log(LogEvent::Finished {
            transition: self.transition_number(),
            complete,
        }));
        let fenced = self.fencing.end_transition();
        // A scheduler run in progress already accounts for any fencing and follow-up work.
        if self.scheduling.is_running() {
            return;
        }
        if let Some(node) = fenced {
            self.scheduling.request_run(AbortReason::Fenced(node));
        } else if self.transitions.needs_another_transition(&context.state.cib) {
            self.scheduling.request_run(AbortReason::Status);
        }
    }

    fn perform_action(
        &mut self,
        action: &Action,
        action_ref: ActionRef,
        context: &mut DcContext<'_>,
    ) {
        let ActionRef { transition, action: id } = action_ref;
        let message = match &action.task {
            Task::Pseudo { .. } => return,
            Task::Resource(op) => RequestedAction::Run(op.clone()),
            Task::Cancel { resource, operation, interval } => RequestedAction::Cancel {
                resource: resource.clone(),
                operation: operation.clone(),
                interval: *interval,
            },
            Task::Shutdown => match remote_shutdown_entry(action, context.state) {
                Some(entry) => {
                    let purpose = ProposalPurpose::Action { transition, action: id };
                    return context
                        .requests
                        .push(ControllerRequest::Propose(Box::new(entry), purpose));
                }
                None => RequestedAction::Leave,
            },
            // Unfencing is not started here; the node picks it up through [`Self::pending_unfencing`].
            Task::Fence { action: FenceAction::On, .. } => return,
            Task::Fence { target, action, delay_s, .. } => {
                let (target, action) = (target.clone(), *action);
                self.fencing.schedule(target.clone());
                context.requests.push(ControllerRequest::Fence {
                    target,
                    action,
                    delay_s: *delay_s,
                });
                return;
            }
            Task::DeleteHistory { resource, .. } | Task::LiftShutdownLock { resource } => {
                return self.delete_history(resource, action, action_ref, context);
            }
            Task::ClearFailures { .. } | Task::Maintenance { .. } => {
                let purpose = ProposalPurpose::Action { transition, action: id };
                let node = action.node.as_ref().and_then(|name| context.state.node_named(name));
                let node = node.map(|member| member.id);
                let mut changes = cib::changes_for_task(&action.task, node, &context.state.cib);
                // The last change completes the action.
                let last = changes.pop().map(|change| (change, purpose));
                let before = changes.into_iter().map(|change| (change, ProposalPurpose::Plain));
                for (change, purpose) in before.chain(last) {
                    context
                        .requests
                        .push(ControllerRequest::Propose(Box::new(Entry::Change(change)), purpose));
                }
                return;
            }
        };
        self.request_action(message, action, action_ref, context);
    }

    fn delete_history(
        &mut self,
        resource: &Text,
        action: &Action,
        action_ref: ActionRef,
        context: &mut DcContext<'_>,
    ) {
        let Some(member) = action.node.as_ref().and_then(|name| context.state.node_named(name))
        else {
            return self.abandon_action(action_ref, context);
        };
        let entry = Entry::Executor {
            node: member.id,
            event: ExecutorEvent::HistoryDeleted(resource.clone()),
        };
        let purpose = ProposalPurpose::Action {
            transition: action_ref.transition,
            action: action_ref.action,
        };
        context.requests.push(ControllerRequest::Propose(Box::new(entry), purpose));
    }

    pub(super) fn request_action(
        &mut self,
        task: RequestedAction,
        action: &Action,
        action_ref: ActionRef,
        context: &mut DcContext<'_>,
    ) {
        let state = context.state;
        let Some(member) = action.executing_node().and_then(|name| state.node_named(name)) else {
            // The node has been removed.
            return self.abandon_action(action_ref, context);
        };
        if let RequestedAction::Run(op) = &task {
            if self.requests.is_in_flight_elsewhere(op, member.id, context.state) {
                // A safeguard against a double start, for cases that ordering constraints do not cover.
                return self.abandon_action(action_ref, context);
            }
            self.throttle.record_attempt(&op.key, &member.name, context.now.moment);
            let count = |name| cib::count_detected_failure(op, name, member.id, context.now.wall);
            let changes = rota_scheduler::failure_to_count(op).map(count).unwrap_or_default();
            for change in changes {
                let entry = Box::new(Entry::Change(change));
                context.requests.push(ControllerRequest::Propose(entry, ProposalPurpose::Plain));
            }
        }

        self.issue_request(member, task, Some((action, action_ref)), context);
    }

    /// Issues an action request to a member. `origin` is the action behind it, if that is in a transition of this term.
    fn issue_request(
        &mut self,
        member: &Member,
        task: RequestedAction,
        origin: Option<(&Action, ActionRef)>,
        context: &mut DcContext<'_>,
    ) {
        let action_ref = origin.map(|(_, action_ref)| action_ref);
        let id = self.requests.allocate_id(self.term);
        let message = ActionRequest {
            id,
            token: self.fencing_token(context.state),
            task,
            post_notifications: origin.and_then(|(action, action_ref)| {
                self.transitions.post_notifications(action, action_ref, self.term)
            }),
        };
        let current =
            origin.filter(|(_, action_ref)| action_ref.transition == self.transition_number());
        let reason =
            current.and_then(|(action, _)| self.transitions.reasons().for_action(action)).cloned();
        context.outputs.push(Output::Log(LogEvent::Ordered {
            node: member.name.clone(),
            key: cib::request_key(&message),
            why: reason.clone(),
        }));
        let migration =
            message.operation().filter(|op| op.kind() == OpKind::MigrateTo).zip(action_ref);
        let migrate_from = migration.and_then(|(op, action_ref)| {
            self.transitions.find_migrate_from(&op.key.resource, action_ref)
        });
        let entry =
            self.dispatcher.log_entry(member, &message, migrate_from, &self.time_zone, context);
        let is_local = member.id == self.local_node && entry.is_none();
        if let Some(entry) = entry {
            context
                .requests
                .push(ControllerRequest::Propose(Box::new(entry), ProposalPurpose::Dispatch(id)));
        } else if is_local {
            context.requests.push(ControllerRequest::OrderHere(Box::new(message.clone())));
        }
        // A shutdown request is resent until the node leaves.
        if message.task != RequestedAction::Leave || !is_local {
            self.requests.insert(InFlightRequest::new(message, member.id, action_ref, reason));
            self.requests.set_acknowledged(id, is_local);
        }
    }

    /// Abandons an action that cannot be requested, and aborts the transition.
    fn abandon_action(&mut self, action_ref: ActionRef, context: &mut DcContext<'_>) {
        self.abort(AbortReason::Membership, context);
        self.finish_action(Some(action_ref), StepInput::WriteOff, context);
    }

    /// Sends the post-notifications that no transition will send, because an earlier DC began the action or the
    /// recipient was offline. Replicas would otherwise keep following the old primary.
    pub(super) fn send_missed_notifications(&mut self, context: &mut DcContext<'_>) {
        let state = context.state;
        if !self.handshake.has_completed_once() || state.pending_notifications.is_empty() {
            return;
        }
        // For this term's actions, only nodes that were offline at completion missed the notification.
        let is_complete = |notifications: &&PostNotifications| {
            let unit = notifications.unit;
            let executor =
                self.transitions.executor_of(unit.transition).filter(|_| unit.term == self.term);
            executor.is_none_or(Executor::is_finished) && !self.requests.has_request_in_unit(unit)
        };
        let due: Vec<_> = state
            .pending_notifications
            .iter()
            .filter(is_complete)
            .flat_map(PostNotifications::iter)
            .filter_map(|(node, op)| Some((state.node_named(node)?, op)))
            .filter(|(member, op)| {
                // A node that has just returned may still be running the notification, and will report it.
                let has_answered = member.id == self.local_node
                    || self.handshake.has_answered(member.id)
                    || state.remote(member.id).is_some();
                state.incarnation_of(member.id).is_some()
                    && has_answered
                    && !self.requests.is_notification_in_flight(member.id, op)
            })
            .collect();
        for (member, op) in due {
            self.issue_request(member, RequestedAction::Run(Box::new(op)), None, context);
        }
    }
}

/// The Raft log entry that shuts down a remote node; the member it is connected to forwards the shutdown.
fn remote_shutdown_entry(action: &Action, state: &ClusterState) -> Option<Entry> {
    let node = state.remote_named(action.node.as_ref()?)?.node.id;
    let left =
        state.incarnation_of(node).map(|incarnation| RemoteEvent::Left { node, incarnation });
    Some(Entry::Remote(left.into_iter().collect()))
}
