//! The simulated services and resource agents of a host.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rota_engine::table::Role;
use rota_engine::{AgentOutcome, ExecStatus, RunId};
use rota_execution::transition::ResourceOp;
use rota_types::Text;

mod fault;

pub use fault::AgentFault;

use crate::agent_options::{meta_data, parameter};
use crate::clock::{self, MS, Time};
use crate::rng::Rng;

const INVALID_PARAMETER: i32 = 2;
const NOT_INSTALLED: i32 = 5;
pub(crate) const NOT_RUNNING: i32 = 7;
const PROMOTED: i32 = 8;
const FAILED_PROMOTED: i32 = 9;
const DEGRADED: i32 = 190;
const DEGRADED_PROMOTED: i32 = 191;

/// The action that checks parameters without touching the service.
pub(crate) const VALIDATE: &str = "validate-all";

/// The operating system's error for an agent that cannot be executed.
const NOT_EXECUTED: &str = "Argument list too long (os error 7)";

/// One run of an agent, which survives a restart of the daemon.
#[derive(Clone, Debug)]
pub struct AgentRun {
    /// The operation.
    pub op: ResourceOp,
    /// When it was asked for.
    pub asked: Time,
    /// Its state.
    pub state: RunState,
}

/// The state of a run.
#[derive(Clone, Debug, PartialEq)]
pub enum RunState {
    /// Another action of the same resource runs.
    Waiting,
    /// It runs.
    Running {
        /// Since when.
        since: Time,
        /// The injected fault.
        trick: Option<AgentFault>,
    },
    /// It ended; the daemon may not know.
    Ended(AgentOutcome),
}

/// What runs on a host. A power cut ends all of it.
#[derive(Debug, Default)]
pub struct HostServices {
    /// The active resources: the ground truth for the checkers.
    pub active: BTreeSet<Text>,
    /// Resources that have migrated here, with no agent call since.
    pub unannounced: BTreeSet<Text>,
    /// The roles that agents, not administrators, have brought about.
    pub activated: BTreeMap<Text, Role>,
    /// After a refresh, a service counts as running with the parameters that a probe finds it with.
    pub refreshed: BTreeSet<Text>,
    /// The promoted resources.
    pub promoted: BTreeSet<Text>,
    /// Runs whose result the daemon has not released yet.
    pub runs: BTreeMap<RunId, AgentRun>,
    /// The runs that exit with this code without doing anything.
    pub(crate) early_exits: BTreeMap<RunId, i32>,
    run_queues: BTreeMap<Text, VecDeque<RunId>>,
    /// How many seconds the host's wall clock is fast.
    pub wall_is_fast: i64,
    /// Permanent faults by resource and operation. They survive a reboot, like a broken package.
    pub broken: BTreeMap<(Text, Text), AgentFault>,
    /// The resources whose agents this host does not have.
    pub lacking: BTreeSet<Text>,
    /// The parameter with which each service was started.
    pub editions: BTreeMap<Text, Text>,
    /// The current value of each service's reloadable parameter.
    pub levels: BTreeMap<Text, Text>,
    /// The primary that each replica follows, where that depends on notifications.
    pub follows: BTreeMap<Text, Text>,
    /// One-time faults by resource and operation.
    pub one_time_faults: BTreeMap<(Text, Text), AgentFault>,
}

/// A run that has begun.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StartedRun {
    /// The run.
    pub run: RunId,
    /// How long it takes.
    pub takes: Time,
}

impl HostServices {
    /// Queues a run, and begins it if its resource is idle.
    pub fn enqueue(
        &mut self,
        rng: &mut Rng,
        now: Time,
        run: RunId,
        op: ResourceOp,
    ) -> Option<StartedRun> {
        let resource = queue_name(&op);
        self.runs.insert(run, AgentRun { op, asked: now, state: RunState::Waiting });
        let queue = self.run_queues.entry(resource).or_default();
        queue.push_back(run);
        if queue.len() == 1 { self.start_run(rng, now, run) } else { None }
    }

    fn start_run(&mut self, rng: &mut Rng, now: Time, id: RunId) -> Option<StartedRun> {
        let run = self.runs.get_mut(&id)?;
        let op = &run.op;
        let named = |name: &Text| (op.resource.clone(), name.clone());
        let fault = (self.lacking.contains(&op.resource).then_some(AgentFault::Missing))
            .or_else(|| self.early_exits.contains_key(&id).then_some(AgentFault::Blind))
            .or_else(|| self.one_time_faults.remove(&named(&op.key.operation)))
            .or_else(|| self.one_time_faults.remove(&named(&op.operation)))
            .or_else(|| self.broken.get(&named(&op.key.operation)).copied())
            .or_else(|| self.broken.get(&named(&op.operation)).copied());
        let timeout = u64::from(op.timeout_ms.max(1)) * MS;
        // No agent finishes that fast.
        let fault = if timeout < 2 * MS { Some(AgentFault::Hang) } else { fault };
        let finds_nothing = op.operation == "monitor" && !self.active.contains(&op.resource);
        let fault = fault.map(|it| {
            if it == AgentFault::Hasty && !finds_nothing { AgentFault::Slow } else { it }
        });
        let duration = match (fault, op.operation.as_str()) {
            (Some(AgentFault::Hang), _) => timeout,
            (Some(AgentFault::Slow | AgentFault::Hasty), _) => timeout * 8 / 10,
            (Some(AgentFault::Error | AgentFault::Missing), _) => MS,
            (_, "monitor") => rng.between(2 * MS, 40 * MS),
            _ => rng.between(10 * MS, 300 * MS),
        };
        // A start or promotion may take effect as soon as it begins.
        let is_able = !matches!(
            fault,
            Some(AgentFault::Unfit | AgentFault::Wrecked | AgentFault::Missing | AgentFault::Blind)
        );
        if op.operation == "start" && is_able && self.active.insert(op.resource.clone()) {
            self.activated.insert(op.resource.clone(), Role::Started);
            self.editions.insert(op.resource.clone(), parameter(op, "edition"));
            self.levels.insert(op.resource.clone(), parameter(op, "level"));
        }
        if op.operation == "promote"
            && !self.early_exits.contains_key(&id)
            && self.active.contains(&op.resource)
        {
            self.activated.insert(op.resource.clone(), Role::Promoted);
            self.promoted.insert(op.resource.clone());
        }
        run.state = RunState::Running { since: now, trick: fault };
        Some(StartedRun { run: id, takes: duration.min(timeout) })
    }

    /// Completes a run, and begins the next one of its resource.
    pub fn finish_run(&mut self, rng: &mut Rng, now: Time, id: RunId) -> Option<StartedRun> {
        let run = self.runs.get(&id)?.clone();
        let RunState::Running { since, trick: fault } = run.state else { return None };
        let op = &run.op;
        let is_active = self.appears_active(op);
        let overlooks_it = !is_active && self.active.contains(&op.resource);
        let half = rng.chance(500);
        let mut status = ExecStatus::Done;
        let rc = match (op.operation.as_str(), fault) {
            (_, Some(AgentFault::Error)) => {
                status = ExecStatus::NotExecuted;
                if matches!(op.operation.as_str(), "start" | "promote") {
                    self.drop_to_lower_role(op);
                }
                1
            }
            (_, Some(AgentFault::Hasty)) => NOT_RUNNING,
            (_, Some(AgentFault::Missing)) => {
                status = ExecStatus::NotInstalled;
                NOT_INSTALLED
            }
            ("start", Some(AgentFault::Unfit)) | (_, Some(AgentFault::Blind)) => {
                self.early_exits.remove(&id).unwrap_or(INVALID_PARAMETER)
            }
            ("monitor", Some(AgentFault::Unfit)) if !is_active => INVALID_PARAMETER,
            // The service runs with other parameters than the agent was given.
            ("stop", _) if overlooks_it => 0,
            (
                "monitor",
                None | Some(AgentFault::Slow | AgentFault::Pretend | AgentFault::Degraded),
            ) if overlooks_it => NOT_RUNNING,
            ("reload-agent", None | Some(AgentFault::Slow | AgentFault::Lie)) => {
                self.levels.insert(op.resource.clone(), parameter(op, "level"));
                i32::from(fault == Some(AgentFault::Lie))
            }
            ("start" | "promote", Some(AgentFault::Pretend)) => {
                self.drop_to_lower_role(op);
                0
            }
            (_, Some(AgentFault::Hang)) => {
                status = ExecStatus::TimedOut;
                if half && op.operation != "stop" {
                    self.drop_to_lower_role(op);
                }
                1
            }
            ("start" | "promote", Some(AgentFault::Fail)) => {
                if half {
                    self.drop_to_lower_role(op);
                }
                1
            }
            ("stop", Some(AgentFault::Lie)) => {
                self.deactivate(&op.resource);
                1
            }
            ("demote", Some(AgentFault::Lie)) => {
                self.promoted.remove(&op.resource);
                1
            }
            ("monitor", Some(AgentFault::Wrecked)) => FAILED_PROMOTED,
            (_, Some(AgentFault::Lie | AgentFault::Fail | AgentFault::Wrecked)) => 1,
            (
                "stop",
                None
                | Some(
                    AgentFault::Slow
                    | AgentFault::Pretend
                    | AgentFault::Degraded
                    | AgentFault::Unfit,
                ),
            ) => {
                self.deactivate(&op.resource);
                0
            }
            (
                "demote",
                None
                | Some(
                    AgentFault::Slow
                    | AgentFault::Pretend
                    | AgentFault::Degraded
                    | AgentFault::Unfit,
                ),
            ) => {
                self.promoted.remove(&op.resource);
                if is_active { 0 } else { NOT_RUNNING }
            }
            (
                "monitor",
                None
                | Some(
                    AgentFault::Slow
                    | AgentFault::Pretend
                    | AgentFault::Degraded
                    | AgentFault::Unfit,
                ),
            ) => self.monitor_rc(&op.resource, fault == Some(AgentFault::Degraded)),
            (
                "promote" | "migrate_to" | "migrate_from",
                None
                | Some(
                    AgentFault::Slow
                    | AgentFault::Pretend
                    | AgentFault::Degraded
                    | AgentFault::Unfit,
                ),
            ) => i32::from(!is_active),
            (
                _,
                None
                | Some(
                    AgentFault::Slow
                    | AgentFault::Pretend
                    | AgentFault::Degraded
                    | AgentFault::Unfit,
                ),
            ) => 0,
        };
        let finds_it = op.is_probe && matches!(rc, 0 | PROMOTED | DEGRADED | DEGRADED_PROMOTED);
        if finds_it && self.refreshed.contains(&op.resource) {
            self.editions
                .entry(op.resource.clone())
                .and_modify(|it| *it = parameter(op, "edition"));
            self.levels.entry(op.resource.clone()).and_modify(|it| *it = parameter(op, "level"));
        }
        let mut outcome = agent_outcome(&run, (since, self.wall_is_fast), now, rc, status);
        if status == ExecStatus::NotExecuted {
            outcome.reason = NOT_EXECUTED.into();
        }
        let resource = queue_name(&run.op);
        self.runs.insert(id, AgentRun { state: RunState::Ended(outcome), ..run });
        self.dequeue(rng, now, &resource, id)
    }

    /// Whether the agent of this operation sees the service running.
    fn appears_active(&self, op: &ResourceOp) -> bool {
        let is_literal = !parameter(op, "literal").is_empty();
        let runs_as = self.editions.get(&op.resource).filter(|_| is_literal);
        self.active.contains(&op.resource)
            && runs_as.is_none_or(|edition| *edition == parameter(op, "edition"))
    }

    /// The exit code of a monitor.
    fn monitor_rc(&self, resource: &Text, is_degraded: bool) -> i32 {
        match (self.active.contains(resource), self.promoted.contains(resource), is_degraded) {
            (true, true, false) => PROMOTED,
            (true, false, false) => 0,
            (true, true, true) => DEGRADED_PROMOTED,
            (true, false, true) => DEGRADED,
            (false, _, _) => NOT_RUNNING,
        }
    }

    /// Cancels a run. Returns whether there was one, and the run that begins next.
    pub fn cancel(&mut self, rng: &mut Rng, now: Time, id: RunId) -> (bool, Option<StartedRun>) {
        let fast = self.wall_is_fast;
        let Some(run) = self.runs.get_mut(&id) else { return (false, None) };
        let since = match run.state {
            RunState::Ended(_) => return (false, None),
            RunState::Waiting => now,
            RunState::Running { since, .. } => since,
        };
        let resource = queue_name(&run.op);
        run.state =
            RunState::Ended(agent_outcome(run, (since, fast), now, 1, ExecStatus::Cancelled));
        (true, self.dequeue(rng, now, &resource, id))
    }

    /// Kills an agent with its daemon, leaving its effect undetermined.
    pub fn kill_run(&mut self, rng: &mut Rng, now: Time, id: RunId) -> Option<StartedRun> {
        let run = self.runs.get(&id)?.clone();
        let RunState::Running { since, .. } = run.state else { return None };
        let changes = matches!(run.op.operation.as_str(), "start" | "stop" | "promote" | "demote");
        if changes && rng.chance(500) {
            self.drop_to_lower_role(&run.op);
        }
        let outcome = agent_outcome(&run, (since, self.wall_is_fast), now, 1, ExecStatus::Lost);
        let resource = queue_name(&run.op);
        self.runs.insert(id, AgentRun { state: RunState::Ended(outcome), ..run });
        self.dequeue(rng, now, &resource, id)
    }

    /// Kills all agents and discards their results. Returns their resources.
    pub fn kill_all_runs(&mut self, rng: &mut Rng) -> BTreeSet<Text> {
        let runs = std::mem::take(&mut self.runs);
        self.run_queues.clear();
        // The start parameters are lost too.
        self.editions.clear();
        self.levels.clear();
        let dead = runs.into_values().filter(|run| matches!(run.state, RunState::Running { .. }));
        let dead: Vec<AgentRun> = dead.collect();
        for run in &dead {
            if rng.chance(500) {
                self.drop_to_lower_role(&run.op);
            }
        }
        dead.into_iter().map(|run| run.op.resource).collect()
    }

    /// Ends a service.
    pub fn deactivate(&mut self, resource: &Text) {
        self.active.remove(resource);
        self.activated.remove(resource);
        self.promoted.remove(resource);
        self.follows.remove(resource);
    }

    /// Leaves the resource of an interrupted operation in the lower of its two roles.
    fn drop_to_lower_role(&mut self, op: &ResourceOp) {
        match op.operation.as_str() {
            "start" | "stop" => self.deactivate(&op.resource),
            "promote" | "demote" => {
                self.promoted.remove(&op.resource);
            }
            _ => {}
        }
    }

    /// Makes a running operation fail.
    pub fn fail_run(&mut self, id: RunId) {
        if let Some(AgentRun { state: RunState::Running { trick: fault, .. }, .. }) =
            self.runs.get_mut(&id)
        {
            fault.get_or_insert(AgentFault::Fail);
        }
    }

    /// The resource and target of a migration that is about to succeed; none for any other run.
    pub fn migration_target(&self, id: RunId) -> Option<(Text, rota_types::NodeName)> {
        let run = self.runs.get(&id)?;
        let RunState::Running { trick: fault, .. } = run.state else { return None };
        let works = matches!(
            fault,
            None | Some(
                AgentFault::Slow
                    | AgentFault::Lie
                    | AgentFault::Pretend
                    | AgentFault::Degraded
                    | AgentFault::Unfit
            )
        );
        let is_it = run.op.operation == "migrate_to" && self.active.contains(&run.op.resource);
        let target = run.op.migrate_target.clone()?;
        (works && is_it).then(|| (run.op.resource.clone(), target))
    }

    fn dequeue(
        &mut self,
        rng: &mut Rng,
        now: Time,
        resource: &Text,
        id: RunId,
    ) -> Option<StartedRun> {
        let queue = self.run_queues.get_mut(resource)?;
        let was_first = queue.front() == Some(&id);
        queue.retain(|waiting| *waiting != id);
        let next = queue.front().copied();
        if queue.is_empty() {
            self.run_queues.remove(resource);
        }
        match next {
            Some(next) if was_first => self.start_run(rng, now, next),
            Some(_) | None => None,
        }
    }
}

/// Runs are serialized by resource, also where two resources name the same service.
fn queue_name(op: &ResourceOp) -> Text {
    if parameter(op, "service").is_empty() { &op.resource } else { &op.key.resource }.clone()
}

fn agent_outcome(
    run: &AgentRun,
    (since, wall_offset_s): (Time, i64),
    now: Time,
    rc: i32,
    status: ExecStatus,
) -> AgentOutcome {
    let millis = |duration: Time| i64::try_from(duration / MS).unwrap_or(i64::MAX);
    AgentOutcome {
        rc,
        status,
        reason: Text::default(),
        started: clock::wall_clock(since, wall_offset_s),
        exec_ms: millis(now.saturating_sub(since)),
        queue_ms: millis(since.saturating_sub(run.asked)),
        agent: meta_data(&run.op),
        listed: None,
    }
}
