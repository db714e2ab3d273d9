//! Applies `no-quorum-policy` locally, without the log.
//!
//! The scheduler runs with this node alone and without quorum, and only the local actions are executed. It schedules no
//! starts without quorum, which the checker enforces. A failed stop is retried, because no other node can react to it
//! by fencing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_cib::zone::Zone;
use rota_ids::{Moment, NodeName, Text};
use rota_transition::executor::{Effect as Step, Input as StepInput, Limits};
use rota_transition::{ActionId, Executor, ResourceOp, Task};

use super::Execution;
use crate::cib;
use crate::event::{AgentOutcome, Effect, ExecStatus, Now, RunId};
use crate::limits::{QUORUM_GRACE, RETRY_STOP, RETRY_STOP_MAX, SLOW_DISKS_GRACE};
use crate::protocol::entry::Entry;
use crate::state::ClusterState;
use crate::story::Story;

enum Phase {
    /// This incarnation has never had quorum, so it has started nothing.
    Unarmed,
    Quorate,
    /// Quorum was lost at this time, possibly only for an election.
    Waiting(Moment),
    /// Applying the policy.
    Acting(Box<Acting>),
}

struct Acting {
    /// Whether all resources are stopped for a shutdown.
    leaving: bool,
    /// The configuration epochs that the transition was computed from.
    planned_by: (u64, u64),
    executor: Executor,
    runs: BTreeMap<RunId, Attempt>,
    /// Steps from the executor that are not executed yet.
    due: Vec<Step>,
    /// What failed, and when.
    failed: Vec<(Moment, Attempt)>,
    /// Resources migrating here. They may arrive after their stop, so it is repeated.
    awaited: BTreeSet<Text>,
    /// Resources that cannot be on this node, according to their agents.
    absent: BTreeSet<Text>,
}

/// A running or failed stop or demotion.
struct Attempt {
    action: ActionId,
    op: ResourceOp,
    /// How often it was tried before.
    before: u32,
}

impl Attempt {
    /// The delay before the retry.
    fn pause(&self) -> Duration {
        RETRY_STOP.saturating_mul(1 << self.before.min(8)).min(RETRY_STOP_MAX)
    }
}

/// This node's handling of quorum loss.
pub struct Minority {
    phase: Phase,
}

/// The context for acting without quorum.
pub struct Context<'a> {
    /// The node's resources.
    pub execution: &'a mut Execution,
    /// Entries to propose when quorum returns.
    pub entries: &'a mut Vec<Entry>,
    /// Collects effects.
    pub todo: &'a mut Vec<Effect>,
    /// The time zone for dates in rules.
    pub zone: &'a Zone,
    /// Whether a majority's heartbeats arrive, and this node would be fenced before its resources are recovered.
    pub is_among_many: bool,
    /// Whether this node is shutting down, and so stops everything regardless of the policy.
    pub leaving: bool,
}

impl Minority {
    /// Whether the quorum has been gone for so long that this node acts alone.
    pub fn is_alone(&self) -> bool {
        matches!(self.phase, Phase::Acting(_))
    }

    /// Whether this node may have started a resource.
    pub fn is_armed(&self) -> bool {
        !matches!(self.phase, Phase::Unarmed)
    }

    /// The initial state. `has_past` says that an earlier incarnation of this boot may have started resources.
    pub fn new(now: Now, has_past: bool) -> Self {
        let phase = if has_past { Phase::Waiting(now.moment) } else { Phase::Unarmed };
        Self { phase }
    }

    /// Takes an agent's result, before `execution` does. Dependent actions begin at the next [`Self::advance`].
    pub fn ended(&mut self, now: Now, run: RunId, outcome: &AgentOutcome, execution: &Execution) {
        if let Phase::Acting(acting) = &mut self.phase
            && let Some(attempt) = acting.runs.remove(&run)
        {
            if attempt.before == 0 {
                // Continue even after a failure: only other nodes can fence this one, and the remaining stops are still
                // worth trying.
                acting.executor.step(StepInput::Confirmed(attempt.action), &mut acting.due);
            }
            if execution.legacy.local.finds_a_guess_wrong(run, outcome) {
                acting.absent.insert(attempt.op.key.resource);
                return;
            }
            let failed = outcome.rc != attempt.op.expected_rc && outcome.status != ExecStatus::Lost;
            let may_arrive = acting.awaited.contains(&attempt.op.key.resource);
            if may_arrive || failed && !acting.stops_what_was_demoted(&attempt) {
                acting.failed.push((now.moment, attempt));
            }
        }
    }

    /// Whether a node that is shutting down has nothing left to stop.
    pub fn has_emptied_node(&self) -> bool {
        match &self.phase {
            Phase::Unarmed => true,
            Phase::Quorate | Phase::Waiting(_) => false,
            Phase::Acting(acting) => acting.leaving && acting.is_done(),
        }
    }

    /// Updates the phase and runs the stops that are due.
    pub fn advance(
        &mut self,
        now: Now,
        quorate: bool,
        state: &ClusterState,
        name: &NodeName,
        hands: &mut Context<'_>,
    ) {
        let grace = if hands.is_among_many { SLOW_DISKS_GRACE } else { QUORUM_GRACE };
        // Neither the other nodes nor a two-node race react before the detection time has passed.
        let grace = if hands.leaving { grace } else { grace + state.more_patience() };
        match &mut self.phase {
            Phase::Unarmed if quorate => self.phase = Phase::Quorate,
            // A leader's request may arrive before this node counts itself as quorate.
            Phase::Unarmed if hands.execution.has_begun_something() => {
                self.phase = Phase::Waiting(now.moment);
            }
            Phase::Unarmed => {}
            Phase::Quorate if quorate => {}
            Phase::Quorate => self.phase = Phase::Waiting(now.moment),
            Phase::Waiting(_) if quorate => self.phase = Phase::Quorate,
            Phase::Waiting(since)
                if now.moment.since(*since) >= grace || hands.execution.is_fenced(state) =>
            {
                hands.todo.push(Effect::Tale(Story::QuorumLost));
                let mut acting = Acting::new(state, name, now, hands);
                acting.go_on(now, name, hands);
                self.phase = Phase::Acting(Box::new(acting));
            }
            Phase::Waiting(_) => {}
            Phase::Acting(_) if quorate => {
                hands.todo.push(Effect::Tale(Story::QuorumBack));
                self.phase = Phase::Quorate;
            }
            // Even after failures: the new transition covers everything that is still active.
            Phase::Acting(acting) if acting.is_outdated(state, hands) && acting.is_idle() => {
                **acting = Acting::new(state, name, now, hands);
            }
            Phase::Acting(acting) => {
                acting.go_on(now, name, hands);
                acting.try_again(now, hands);
            }
        }
    }
}

fn epochs(state: &ClusterState) -> (u64, u64) {
    let version = state.cib.header.version;
    (version.admin_epoch, version.epoch)
}

impl Acting {
    fn new(state: &ClusterState, name: &NodeName, now: Now, hands: &mut Context<'_>) -> Self {
        let graph = hands.execution.plan_alone(state, hands.leaving, now.wall, hands.zone);
        let mut executor = Executor::new(graph, Limits::DEFAULT);
        let mut due = Vec::new();
        executor.step(StepInput::Begin, &mut due);
        let (leaving, runs, failed) = (hands.leaving, BTreeMap::new(), Vec::new());
        // A leaving node does not wait for migrations; the others know what may be active here.
        let awaited = if leaving { BTreeSet::new() } else { state.migrating_to(name) };
        let planned_by = epochs(state);
        Self { leaving, planned_by, executor, runs, due, failed, awaited, absent: BTreeSet::new() }
    }

    /// Whether more may have to be stopped than was scheduled. The log can advance, and end maintenance for example,
    /// during a contact that is too short to count as quorum.
    fn is_outdated(&self, state: &ClusterState, hands: &Context<'_>) -> bool {
        hands.leaving && !self.leaving || self.planned_by != epochs(state)
    }

    fn is_done(&self) -> bool {
        self.is_idle() && self.failed.is_empty()
    }

    /// Whether nothing is running or due, apart from retries.
    fn is_idle(&self) -> bool {
        self.runs.is_empty() && self.due.is_empty()
    }

    /// Whether a stop follows this demotion. The demotion is then not retried: agents fail to demote a stopped
    /// resource, so the retries would block the shutdown forever.
    fn stops_what_was_demoted(&self, attempt: &Attempt) -> bool {
        let graph = self.executor.graph();
        let node = graph.action(attempt.action).and_then(|action| action.node.as_ref());
        let stops = |task: &Task| {
            matches!(task, Task::Resource(op)
                if op.operation == "stop" && op.key.resource == attempt.op.key.resource)
        };
        attempt.op.operation == "demote"
            && graph
                .actions
                .iter()
                .any(|action| action.node.as_ref() == node && stops(&action.task))
    }

    /// Retries the failed operations that are due.
    fn try_again(&mut self, now: Now, hands: &mut Context<'_>) {
        let is_due =
            |(at, attempt): &mut (Moment, Attempt)| now.moment.since(*at) >= attempt.pause();
        for (_, mut attempt) in self.failed.extract_if(.., is_due) {
            attempt.before += 1;
            let op = attempt.op.clone();
            if let Some(run) = hands.execution.take_alone(now, op, hands.entries, hands.todo) {
                self.runs.insert(run, attempt);
            }
        }
    }

    fn go_on(&mut self, now: Now, name: &NodeName, hands: &mut Context<'_>) {
        while let Some(step) = self.due.pop() {
            if let Step::Perform(id) = step
                && self.perform(now, id, name, hands)
            {
                self.executor.step(StepInput::Confirmed(id), &mut self.due);
            }
        }
    }

    /// Executes an action if it is local. Returns whether it is already complete.
    fn perform(
        &mut self,
        now: Now,
        id: ActionId,
        name: &NodeName,
        hands: &mut Context<'_>,
    ) -> bool {
        let Some(action) = self.executor.graph().action(id) else { return true };
        let is_here = action.node.as_ref() == Some(name);
        match &action.task {
            Task::Resource(op) if self.absent.contains(&op.key.resource) => true,
            // Agents fail to demote what is stopped.
            Task::Resource(op) if op.operation == "demote" && hands.execution.has_stopped(op) => {
                true
            }
            Task::Resource(op) if is_here && cib::only_stops(op) => {
                let op = (**op).clone();
                match hands.execution.take_alone(now, op.clone(), hands.entries, hands.todo) {
                    Some(run) => {
                        self.runs.insert(run, Attempt { action: id, op, before: 0 });
                        false
                    }
                    None => true,
                }
            }
            Task::Resource(_)
            | Task::Pseudo { .. }
            | Task::Cancel { .. }
            | Task::Fence { .. }
            | Task::ClearFailures { .. }
            | Task::Shutdown
            | Task::DeleteHistory { .. }
            | Task::Maintenance { .. }
            | Task::LiftShutdownLock { .. } => true,
        }
    }
}
