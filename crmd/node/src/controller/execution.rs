//! Starts transitions, advances their graphs and issues their actions.

use std::cell::RefCell;
use std::collections::BTreeSet;

use rota_executor::notices::Notices;
use rota_executor::order::{Order, OrderTask};
use rota_ids::{NodeName, OpKind, Text};
use rota_transition::executor::{Effect as Step, Input as StepInput};
use rota_transition::{AbortReason, Action, ActionId, Executor, FenceAction, ResourceOp, Task};

use super::lost_dependencies::LostDependencies;
use super::requests::InFlightRequest;
use super::transitions::ActionRef;
use super::wait_conditions::{WaitConditions, concurrent_operations};
use super::{Controller, Desk, Want};
use crate::consensus::proposals::Purpose;
use crate::event::Effect;
use crate::planner::{PlanJob, PlanMade, Ticket};
use crate::protocol::entry::{Entry, ExecutorEvent, Member};
use crate::protocol::remote::RemoteEvent;
use crate::state::ClusterState;
use crate::story::Story;
use crate::{cib, planner};

impl Controller {
    pub(super) fn start_scheduler(&mut self, ticket: Ticket, desk: &mut Desk<'_>) {
        // Always drain: the next transition would not know of actions begun from now on, and both could start the same
        // resource.
        self.step_current(StepInput::Drain, desk);
        let job = PlanJob {
            expected: self.requests.expected_results(&self.transitions, desk.state),
            needed: self.needed(desk.state),
            ..PlanJob::new(ticket, desk.state, self.me, desk.now.wall, self.zone.clone())
        };
        self.scheduling.start_run(job, desk);
    }

    /// Takes a scheduler result, and executes it unless it is outdated.
    pub fn planned(&mut self, mut result: PlanMade, may_act: bool, desk: &mut Desk<'_>) {
        let Some((input, why)) = self.scheduling.finish_run(&result, may_act, &desk.state.cib)
        else {
            return;
        };
        self.requests.release_probes(self.transition());
        self.transitions.replace_current(&mut result, input);
        self.fencing.end_transition();
        // A fencing target may have become necessary for quorum.
        let guard = self.quorum_guard(desk.state);
        result.fences.retain(|target| !guard.is_needed(target));
        // An instance whose monitor completed during the run no longer needs the raised score.
        if self
            .transitions
            .confirm_promotions(|node, id| desk.state.is_promotion_confirmed(node, id))
        {
            self.scheduling.request_run(AbortReason::Status);
        }
        desk.todo.extend(result.refusal.map(|it| Effect::Tale(Story::PlanRefused { why: it.why })));
        let Ok(graph) = result.graph else { return };
        self.fencing.cancel(
            |target| !result.fences.contains(target),
            &self.health,
            desk.now.moment,
        );
        desk.wants.push(Want::FenceOnly(result.fences));
        self.broadcast_transition(&graph, &why, desk);
        let actions = graph.actions.iter().filter_map(cib::action_key).collect();
        let transition = self.transition();
        desk.todo.push(Effect::Tale(Story::Planned { transition, why, actions }));
        // Each transition issues its own shutdown requests.
        self.requests.retain(|request| request.order.task != OrderTask::Leave);
        let mut executor = Executor::new(graph, result.limits);
        self.requests.adopt_probes(transition, &mut executor, desk.state);
        self.transitions.set_executor(executor, desk.state);
        self.resume(desk);
    }

    /// Advances the current transition.
    pub(super) fn step_current(&mut self, input: StepInput, desk: &mut Desk<'_>) {
        self.step_transition(self.transition(), input, desk);
    }

    /// Reports the end of an action to its transition, if it has one, and starts the actions that waited for it.
    pub(super) fn finish_action(
        &mut self,
        action_ref: Option<ActionRef>,
        outcome: fn(ActionId) -> StepInput,
        desk: &mut Desk<'_>,
    ) {
        if let Some(action_ref) = action_ref
            && let Some(id) = self.transitions.executor_action_id(action_ref)
        {
            self.step_transition(action_ref.transition, outcome(id), desk);
        }
        let is_current = action_ref.is_some_and(|it| it.transition == self.transition())
            && self.transitions.current_executor().is_some();
        if !is_current || self.transitions.has_remainders() {
            self.resume(desk);
        }
    }

    /// Starts all actions that no longer have to wait.
    pub(crate) fn resume(&mut self, desk: &mut Desk<'_>) {
        self.throttle.clear_delayed();
        self.send_missed_notifications(desk);
        let earlier: Vec<u64> = self.transitions.remainders().map(|(number, _)| number).collect();
        for transition in earlier {
            self.step_transition(transition, StepInput::Begin, desk);
        }
        self.transitions.drop_finished_remainders();
        self.step_current(StepInput::Begin, desk);
    }

    fn step_transition(&mut self, transition: u64, input: StepInput, desk: &mut Desk<'_>) {
        let (state, is_current) = (desk.state, transition == self.transition());
        let guard = self.quorum_guard(state);
        let mut steps = Vec::new();
        self.transitions.update_executor(transition, |executor, others| {
            let mut migration_targets = BTreeSet::new();
            if is_current {
                executor.set_burden(self.requests.load_outside(transition, state));
                migration_targets =
                    planner::migration_targets(self.requests.operations(), executor, state);
            }
            let conditions = WaitConditions {
                other_transitions: others,
                requests: &self.requests,
                throttle: &self.throttle,
                state,
                now: desk.now.moment,
                concurrent: concurrent_operations(transition, others, &self.requests, state),
                lost_dependencies: LostDependencies::new(
                    &self.health.lost,
                    others.relations(),
                    state,
                ),
                migration_targets,
                guard: RefCell::new(guard),
                delayed: RefCell::default(),
            };
            executor.step_holding(input, &|action| conditions.must_wait(action), &mut steps);
            let delayed = conditions.delayed.take();
            self.throttle.add_delayed(delayed);
        });
        for step in steps {
            match step {
                Step::Perform(id) => {
                    if let Some((action, action_ref)) =
                        self.transitions.resolve_action(transition, id)
                    {
                        self.perform_action(&action, action_ref, desk);
                    }
                }
                Step::Finished { complete } if is_current => self.finish_transition(complete, desk),
                Step::Finished { .. } => {}
            }
        }
    }

    fn finish_transition(&mut self, complete: bool, desk: &mut Desk<'_>) {
        desk.todo.push(Effect::Tale(Story::Finished { transition: self.transition(), complete }));
        if complete && !self.scheduling.is_run_requested() {
            self.dispatcher.forget_refusals();
        }
        let fenced = self.fencing.end_transition();
        // The scheduler run in progress covers both cases.
        if self.scheduling.is_running() {
            return;
        }
        if let Some(node) = fenced {
            self.scheduling.request_run(AbortReason::Fenced(node));
        } else if self.transitions.needs_follow_up(&desk.state.cib) {
            self.scheduling.request_run(AbortReason::Status);
        }
    }

    fn perform_action(&mut self, action: &Action, action_ref: ActionRef, desk: &mut Desk<'_>) {
        let ActionRef { transition, action: id } = action_ref;
        let order = match &action.task {
            Task::Pseudo { .. } => return,
            Task::Resource(op) => match self.migration_entry(op, action, action_ref, desk.state) {
                Some(entry) => {
                    let purpose = Purpose::Before { transition, action: id };
                    desk.wants.push(Want::Propose(Box::new(entry), purpose));
                    return;
                }
                None => OrderTask::Run(op.clone()),
            },
            Task::Cancel { resource, operation, interval } => OrderTask::Cancel {
                resource: resource.clone(),
                operation: operation.clone(),
                interval: *interval,
            },
            Task::Shutdown => match remote_shutdown(action, desk.state) {
                Some(entry) => {
                    let purpose = Purpose::Action { transition, action: id };
                    return desk.wants.push(Want::Propose(Box::new(entry), purpose));
                }
                None => OrderTask::Leave,
            },
            // See [`Self::to_be_let_in`].
            Task::Fence { action: FenceAction::On, .. } => return,
            Task::Fence { target, action, delay_s, .. } => {
                let (target, action) = (target.clone(), *action);
                self.schedule_fencing(&target, desk);
                desk.wants.push(Want::Fence { target, action, delay_s: *delay_s });
                return;
            }
            Task::DeleteHistory { resource, .. } | Task::LiftShutdownLock { resource }
                if desk.state.table().is_some() =>
            {
                return self.delete_history(resource, action, action_ref, desk);
            }
            Task::ClearFailures { .. }
            | Task::DeleteHistory { .. }
            | Task::Maintenance { .. }
            | Task::LiftShutdownLock { .. } => {
                let purpose = Purpose::Action { transition, action: id };
                let node = action.node.as_ref().and_then(|name| desk.state.node_named(name));
                let node = node.map(|member| member.id);
                let mut changes = cib::changes_of_task(&action.task, node, &desk.state.cib);
                // The last change completes the action.
                let last = changes.pop().map(|change| (change, purpose));
                let before = changes.into_iter().map(|change| (change, Purpose::Plain));
                for (change, purpose) in before.chain(last) {
                    desk.wants.push(Want::Propose(Box::new(Entry::Change(change)), purpose));
                }
                return;
            }
        };
        self.request_action(order, action, action_ref, desk);
    }

    /// Records a fencing target. The failing, still retried fencing of other nodes is cancelled if losing both them and
    /// `target` would cost quorum.
    fn schedule_fencing(&mut self, target: &NodeName, desk: &mut Desk<'_>) {
        self.fencing.schedule(target.clone());
        let guard = self.quorum_guard(desk.state).without_member(target);
        let must_cancel = |other: &NodeName| {
            other != target && self.health.fencing_failed.contains(other) && guard.is_needed(other)
        };
        if self.fencing.cancel(must_cancel, &self.health, desk.now.moment) {
            desk.wants.push(Want::FenceOnly(self.fencing.scheduled().clone()));
        }
    }

    fn delete_history(
        &mut self,
        resource: &Text,
        action: &Action,
        action_ref: ActionRef,
        desk: &mut Desk<'_>,
    ) {
        let Some(member) = action.node.as_ref().and_then(|name| desk.state.node_named(name)) else {
            return self.abandon_action(action_ref, desk);
        };
        let entry = Entry::Executor {
            node: member.id,
            event: ExecutorEvent::HistoryDeleted(resource.clone()),
        };
        let purpose =
            Purpose::Action { transition: action_ref.transition, action: action_ref.action };
        desk.wants.push(Want::Propose(Box::new(entry), purpose));
    }

    pub(super) fn request_action(
        &mut self,
        task: OrderTask,
        action: &Action,
        action_ref: ActionRef,
        desk: &mut Desk<'_>,
    ) {
        let state = desk.state;
        let Some(member) = action.performer().and_then(|name| state.node_named(name)) else {
            // The node has been removed.
            return self.abandon_action(action_ref, desk);
        };
        if let OrderTask::Run(op) = &task {
            if self.requests.is_in_flight_elsewhere(op, member.id, desk.state) {
                // A safeguard against a double start, for cases that ordering constraints do not cover.
                return self.abandon_action(action_ref, desk);
            }
            self.throttle.record_attempt(&op.key, &member.name, desk.now.moment);
        }
        // Logged requests arrive in order.
        let overtaken = if state.table().is_some() {
            Vec::new()
        } else {
            self.requests.superseded_by(&task, member.id)
        };
        self.issue_request(member, task, Some((action, action_ref)), desk);
        overtaken.into_iter().for_each(|order| self.end_is_void(order, desk));
    }

    /// Issues a request. `origin` is its action, if it belongs to a transition of this term.
    fn issue_request(
        &mut self,
        member: &Member,
        task: OrderTask,
        origin: Option<(&Action, ActionRef)>,
        desk: &mut Desk<'_>,
    ) {
        let action_ref = origin.map(|(_, action_ref)| action_ref);
        let id = self.requests.allocate_id(self.term);
        let order = Order {
            id,
            token: self.token(desk.state),
            task,
            afterwards: origin.and_then(|(action, action_ref)| {
                self.transitions.post_notifications(action, action_ref, self.term)
            }),
        };
        let current = origin.filter(|(_, action_ref)| action_ref.transition == self.transition());
        let why = current.and_then(|(action, _)| self.transitions.reasons().of(action)).cloned();
        desk.todo.push(Effect::Tale(Story::Ordered {
            node: member.name.clone(),
            key: cib::order_key(&order),
            why: why.clone(),
        }));
        let migration =
            order.operation().filter(|op| op.kind() == OpKind::MigrateTo).zip(action_ref);
        let migrate_from = migration.and_then(|(op, action_ref)| {
            self.transitions.find_migrate_from(&op.key.resource, action_ref)
        });
        let entry = self.dispatcher.log_entry(member, &order, migrate_from, &self.zone, desk);
        let is_local = member.id == self.me && entry.is_none();
        if let Some(entry) = entry {
            self.requests.mark_logged(id);
            desk.wants.push(Want::Propose(Box::new(entry), Purpose::Dispatch(id)));
        } else if is_local {
            desk.wants.push(Want::OrderHere(Box::new(order.clone())));
        }
        // A shutdown request is resent until the node leaves.
        if order.task != OrderTask::Leave || !is_local {
            self.requests.insert(InFlightRequest::new(order, member.id, action_ref, why));
            self.requests.set_acknowledged(id, is_local);
        }
    }

    /// Abandons an action that cannot be requested, and aborts the transition.
    fn abandon_action(&mut self, action_ref: ActionRef, desk: &mut Desk<'_>) {
        self.stale(AbortReason::Membership, desk);
        self.finish_action(Some(action_ref), StepInput::WriteOff, desk);
    }

    /// The entry to commit before a migration begins. If the source is lost midway, the target's own history would not
    /// show that the resource may be active there.
    fn migration_entry(
        &self,
        op: &ResourceOp,
        action: &Action,
        action_ref: ActionRef,
        state: &ClusterState,
    ) -> Option<Entry> {
        let target = op
            .migrate_target
            .clone()
            .filter(|_| op.kind() == OpKind::MigrateTo && state.table().is_none())?;
        let (resource, source) = (op.key.resource.clone(), action.node.clone()?);
        let arrival = self
            .transitions
            .find_migrate_from(&resource, action_ref)
            .filter(|_| state.level() >= crate::protocol::level::SENT_AS);
        let arrival = arrival.cloned().map(Box::new);
        Some(Entry::Migrating { resource, source, target, arrival })
    }

    /// Sends the post-notifications that no transition will send, because an earlier DC began the action or the
    /// recipient was offline. Replicas would otherwise keep following the old primary.
    pub(super) fn send_missed_notifications(&mut self, desk: &mut Desk<'_>) {
        let state = desk.state;
        if !self.handshake.has_completed_once() || state.unheard.is_empty() {
            return;
        }
        // For actions of this term, only nodes that were offline at their end lack the notification.
        let is_over = |notices: &&Notices| {
            let unit = notices.unit;
            let executor =
                self.transitions.executor_of(unit.transition).filter(|_| unit.term == self.term);
            executor.is_none_or(Executor::is_finished) && !self.requests.has_open_unit(unit)
        };
        let due: Vec<_> = state
            .unheard
            .iter()
            .filter(is_over)
            .flat_map(Notices::each)
            .filter_map(|(node, op)| Some((state.node_named(node)?, op)))
            .filter(|(member, op)| {
                // A node that has just returned may still be running the notification, and will report it.
                let has_answered = member.id == self.me
                    || self.handshake.has_answered(member.id)
                    || state.remote(member.id).is_some();
                state.incarnation_of(member.id).is_some()
                    && has_answered
                    && !self.requests.is_notification_in_flight(member.id, op)
            })
            .collect();
        for (member, op) in due {
            self.issue_request(member, OrderTask::Run(Box::new(op)), None, desk);
        }
    }
}

/// A remote node is shut down by a log entry, which its gateway passes on.
fn remote_shutdown(action: &Action, state: &ClusterState) -> Option<Entry> {
    let node = state.remote_named(action.node.as_ref()?)?.node.id;
    let left =
        state.incarnation_of(node).map(|incarnation| RemoteEvent::Left { node, incarnation });
    Some(Entry::Remote(left.into_iter().collect()))
}
