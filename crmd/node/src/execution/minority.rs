//! Without quorum: this node does what `no-quorum-policy` says, by itself and without the log.
//!
//! The policy engine is asked as ever, with the quorum gone and nobody else there; of its plan
//! only what concerns this node is carried out. Starting is not among it: without quorum the
//! engine plans no start, and the checker sees to it. A stop that fails is tried again: those who
//! would fence this node for it are not there.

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
    /// Never quorate in this life: nothing was begun that would have to be stopped.
    Unarmed,
    Quorate,
    /// Quorum is gone since then; perhaps only the leader is.
    Waiting(Moment),
    /// Carrying out what the policy says.
    Acting(Box<Acting>),
}

struct Acting {
    /// Whether it empties the node.
    leaving: bool,
    /// The epochs of the configuration that it was planned by.
    planned_by: (u64, u64),
    executor: Executor,
    runs: BTreeMap<RunId, Attempt>,
    /// Handed out by the executor, not yet carried out.
    due: Vec<Step>,
    /// What failed, and when.
    failed: Vec<(Moment, Attempt)>,
    /// What is being sent here. It may arrive after its stop, so that none is the last one.
    awaited: BTreeSet<Text>,
    /// What cannot be here, as its agent has said.
    absent: BTreeSet<Text>,
}

/// A stop or the like, begun or failed.
struct Attempt {
    action: ActionId,
    op: ResourceOp,
    /// How often it was tried before.
    before: u32,
}

impl Attempt {
    /// How long after it failed it is tried again.
    fn pause(&self) -> Duration {
        RETRY_STOP.saturating_mul(1 << self.before.min(8)).min(RETRY_STOP_MAX)
    }
}

/// What this node does alone.
pub struct Minority {
    phase: Phase,
}

/// Where the stops of a node alone go.
pub struct Context<'a> {
    /// The node's resources.
    pub execution: &'a mut Execution,
    /// For the log, when it can be reached again.
    pub entries: &'a mut Vec<Entry>,
    /// What is to be done.
    pub todo: &'a mut Vec<Effect>,
    /// What dates without a zone mean in rules.
    pub zone: &'a Zone,
    /// Whether heartbeats of a majority arrive, and nobody takes over what runs here before this node is proven off.
    pub is_among_many: bool,
    /// Whether this node is to leave: then nothing goes on here, whatever the policy says.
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

    /// A node at its start; `has_past` when an earlier life of this boot may have begun something.
    pub fn new(now: Now, has_past: bool) -> Self {
        let phase = if has_past { Phase::Waiting(now.moment) } else { Phase::Unarmed };
        Self { phase }
    }

    /// A run ended; if it was ours, what waits for it may go on at the next [`Self::advance`]. `execution` has not heard
    /// of that end yet.
    pub fn ended(&mut self, now: Now, run: RunId, outcome: &AgentOutcome, execution: &Execution) {
        if let Phase::Acting(acting) = &mut self.phase
            && let Some(attempt) = acting.runs.remove(&run)
        {
            if attempt.before == 0 {
                // Failed or not: there is nobody to fence us but the others, and the next stop
                // of the chain is better tried than not.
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

    /// Whether a node that is to leave has nothing more to stop.
    pub fn has_emptied_node(&self) -> bool {
        match &self.phase {
            Phase::Unarmed => true,
            Phase::Quorate | Phase::Waiting(_) => false,
            Phase::Acting(acting) => acting.leaving && acting.is_done(),
        }
    }

    /// Moves on.
    pub fn advance(
        &mut self,
        now: Now,
        quorate: bool,
        state: &ClusterState,
        name: &NodeName,
        hands: &mut Context<'_>,
    ) {
        let grace = if hands.is_among_many { SLOW_DISKS_GRACE } else { QUORUM_GRACE };
        // The others have not given this node up before; and of two neither knows before that the other one is lost.
        let grace = if hands.leaving { grace } else { grace + state.more_patience() };
        match &mut self.phase {
            Phase::Unarmed if quorate => self.phase = Phase::Quorate,
            // By an order of a leader that it has not counted as heard yet.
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
            // Not only when all is well: the new plan holds whatever is still up.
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
        // Who leaves does not wait for that: the others know what it may have.
        let awaited = if leaving { BTreeSet::new() } else { state.migrating_to(name) };
        let planned_by = epochs(state);
        Self { leaving, planned_by, executor, runs, due, failed, awaited, absent: BTreeSet::new() }
    }

    /// Whether more may have to be stopped than was planned. The log can go on for a moment that is too short to count
    /// as a quorum. (Maintenance ended in such a one, and the services of a node alone ran on.)
    fn is_outdated(&self, state: &ClusterState, hands: &Context<'_>) -> bool {
        hands.leaving && !self.leaving || self.planned_by != epochs(state)
    }

    fn is_done(&self) -> bool {
        self.is_idle() && self.failed.is_empty()
    }

    /// Whether nothing runs, whatever is to be tried again.
    fn is_idle(&self) -> bool {
        self.runs.is_empty() && self.due.is_empty()
    }

    /// Whether a demotion is followed by a stop, which does more. Agents fail to demote what is stopped:
    /// tried again, that went on for ever, and the host could not be switched off.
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

    /// Tries again what failed long enough ago.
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

    /// Carries an action out, if it is ours to do. Whether it is complete at once.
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
