//! Applies `no-quorum-policy` locally, without the log.
//!
//! The scheduler runs with this node alone and without quorum, and only the local actions are executed. It schedules no
//! starts without quorum, which the checker enforces. A failed stop is retried, because no other node can react to it
//! by fencing.

use std::collections::{BTreeMap, BTreeSet};

use rota_execution::transition::executor::{Effect as Step, Input as StepInput, Limits};
use rota_execution::transition::{ActionId, Executor, Graph, ResourceOp, Task};
use rota_types::{Moment, OpKind, Text};

use crate::cib;
use crate::context::Context;
use crate::event::{AgentOutcome, ExecStatus, Now, RunId};
use crate::execution::Execution;
use crate::limits::{RETRY_STOP, RETRY_STOP_MAX};
use crate::state::ClusterState;

/// The stops and demotions of a node without quorum.
pub(crate) struct LocalTransition {
    /// Whether this transition stops all resources because the node is shutting down.
    is_shutdown: bool,
    config_epochs: (u64, u64),
    executor: Executor,
    running: BTreeMap<RunId, Attempt>,
    due_steps: Vec<Step>,
    /// The stops and demotions to retry, each with its due time.
    retries: Vec<(Moment, Attempt)>,
    /// Resources that are migrating to this node. Their stop is repeated, because they may arrive after it.
    incoming_migrations: BTreeSet<Text>,
}

/// A running or failed stop or demotion.
struct Attempt {
    action: ActionId,
    op: ResourceOp,
    retry_count: u32,
}

fn config_epochs(state: &ClusterState) -> (u64, u64) {
    (state.cib.header.version.admin_epoch, state.cib.header.version.epoch)
}

impl LocalTransition {
    pub fn new(is_shutdown: bool, cx: &Context, execution: &mut Execution) -> Self {
        Self::from_graph(execution.plan_without_quorum(is_shutdown, cx), is_shutdown, cx)
    }

    pub fn from_graph(graph: Graph, is_shutdown: bool, cx: &Context) -> Self {
        let mut executor = Executor::new(graph, Limits::DEFAULT);
        let mut due_steps = Vec::new();
        executor.step(StepInput::Begin, &mut due_steps);
        // A leaving node does not wait for migrations; the others know what may be active here.
        let incoming_migrations = if is_shutdown {
            BTreeSet::new()
        } else {
            cx.state.incoming_migrations(&cx.config.name)
        };
        Self {
            is_shutdown,
            config_epochs: config_epochs(&cx.state),
            executor,
            running: BTreeMap::new(),
            due_steps,
            retries: Vec::new(),
            incoming_migrations,
        }
    }

    pub fn advance(&mut self, is_shutdown: bool, cx: &mut Context, execution: &mut Execution) {
        // The configuration can change (ending maintenance, say) during a contact too short to count as quorum.
        let is_outdated =
            is_shutdown && !self.is_shutdown || self.config_epochs != config_epochs(&cx.state);
        if is_outdated && self.is_idle() {
            // Replace the transition even after failures: the new one covers everything that is still active.
            *self = Self::new(is_shutdown, cx, execution);
            return;
        }
        self.run_due_actions(cx, execution);
    }

    pub fn run_due_actions(&mut self, cx: &mut Context, execution: &mut Execution) {
        while let Some(step) = self.due_steps.pop() {
            if let Step::Perform(id) = step
                && self.begin_action(id, cx, execution).is_none()
            {
                self.executor.step(StepInput::Confirmed(id), &mut self.due_steps);
            }
        }
        let now = cx.now.moment;
        for (_, mut attempt) in self.retries.extract_if(.., |(due, _)| now >= *due) {
            attempt.retry_count += 1;
            if let Some(run) = execution.run_without_quorum(attempt.op.clone(), cx) {
                self.running.insert(run, attempt);
            }
        }
    }

    pub fn agent_ended(&mut self, now: Now, run: RunId, outcome: &AgentOutcome) {
        let Some(attempt) = self.running.remove(&run) else { return };
        if attempt.retry_count == 0 {
            // Continue even after a failure: only other nodes can fence this one, and the remaining stops are still
            // worth trying.
            self.executor.step(StepInput::Confirmed(attempt.action), &mut self.due_steps);
        }
        let has_failed = outcome.rc != attempt.op.expected_rc && outcome.status != ExecStatus::Lost;
        if self.incoming_migrations.contains(&attempt.op.key.resource)
            || has_failed && !self.is_demote_before_stop(&attempt)
        {
            let delay = RETRY_STOP.saturating_mul(1 << attempt.retry_count.min(8));
            self.retries.push((now.moment + delay.min(RETRY_STOP_MAX), attempt));
        }
    }

    pub fn has_stopped_everything(&self) -> bool {
        self.is_shutdown && self.is_idle() && self.retries.is_empty()
    }

    /// Whether nothing is running or due, apart from retries.
    fn is_idle(&self) -> bool {
        self.running.is_empty() && self.due_steps.is_empty()
    }

    /// Whether `attempt` is a demote that a stop follows. Such a demote is not retried: agents fail to demote a stopped
    /// resource, so the retries would block the shutdown forever.
    fn is_demote_before_stop(&self, attempt: &Attempt) -> bool {
        let (graph, resource) = (self.executor.graph(), &attempt.op.key.resource);
        let node = graph.action(attempt.action).and_then(|action| action.node.as_ref());
        let is_stop = |op: &ResourceOp| op.kind() == OpKind::Stop && op.key.resource == *resource;
        let mut local = graph.actions.iter().filter(|action| action.node.as_ref() == node);
        attempt.op.kind() == OpKind::Demote
            && local.any(|it| matches!(&it.task, Task::Resource(op) if is_stop(op)))
    }

    /// Begins a local stop or demotion. Returns none for an action that needs no agent here.
    fn begin_action(
        &mut self,
        id: ActionId,
        cx: &mut Context,
        execution: &mut Execution,
    ) -> Option<RunId> {
        let action = self.executor.graph().action(id)?;
        let Task::Resource(op) = &action.task else { return None };
        if action.node.as_ref() != Some(&cx.config.name)
            || !cib::is_stop_or_demote(op)

            // Skip the demote of a stopped resource, which agents would report as failed.
            || op.kind() == OpKind::Demote && execution.has_stopped(op)
        {
            return None;
        }
        let run = execution.run_without_quorum((**op).clone(), cx)?;
        self.running.insert(run, Attempt { action: id, op: (**op).clone(), retry_count: 0 });
        Some(run)
    }
}
