//! The simulated services and resource agents of a host.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rota_ids::Text;
use rota_node::table::Role;
use rota_node::{AgentOutcome, ExecStatus, RunId};
use rota_transition::ResourceOp;

mod trick;

pub use trick::Trick;

use crate::clock::{self, MS, Time};
use crate::habits::{meta_data, parameter};
use crate::rng::Rng;

const INVALID_PARAMETER: i32 = 2;
const NOT_INSTALLED: i32 = 5;
const NOT_RUNNING: i32 = 7;
const PROMOTED: i32 = 8;
const FAILED_PROMOTED: i32 = 9;
const DEGRADED: i32 = 190;
const DEGRADED_PROMOTED: i32 = 191;

/// The operating system's error for an agent that cannot be executed.
const NOT_EXECUTED: &str = "Argument list too long (os error 7)";

/// One run of an agent, which survives a restart of the daemon.
#[derive(Clone, Debug)]
pub struct Run {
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
        trick: Option<Trick>,
    },
    /// It ended; the daemon may not know.
    Ended(AgentOutcome),
}

/// What runs on a host. A power cut ends all of it.
#[derive(Debug, Default)]
pub struct Services {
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
    pub runs: BTreeMap<RunId, Run>,
    lines: BTreeMap<Text, VecDeque<RunId>>,
    /// How many seconds the host's wall clock is fast.
    pub wall_is_fast: i64,
    /// Permanent faults by resource and operation. They survive a reboot, like a broken package.
    pub broken: BTreeMap<(Text, Text), Trick>,
    /// The resources whose agents this host does not have.
    pub lacking: BTreeSet<Text>,
    /// The parameter with which each service was started.
    pub editions: BTreeMap<Text, Text>,
    /// The current value of each service's reloadable parameter.
    pub levels: BTreeMap<Text, Text>,
    /// The primary that each replica follows, where that depends on notifications.
    pub follows: BTreeMap<Text, Text>,
    /// One-time faults by resource and operation.
    pub tricks: BTreeMap<(Text, Text), Trick>,
}

/// A run that has begun.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Begun {
    /// The run.
    pub run: RunId,
    /// How long it takes.
    pub takes: Time,
}

impl Services {
    /// Queues a run, and begins it if its resource is idle.
    pub fn ask(&mut self, rng: &mut Rng, now: Time, run: RunId, op: ResourceOp) -> Option<Begun> {
        let resource = op.resource.clone();
        self.runs.insert(run, Run { op, asked: now, state: RunState::Waiting });
        let line = self.lines.entry(resource).or_default();
        line.push_back(run);
        if line.len() == 1 { self.begin(rng, now, run) } else { None }
    }

    fn begin(&mut self, rng: &mut Rng, now: Time, id: RunId) -> Option<Begun> {
        let run = self.runs.get_mut(&id)?;
        let op = &run.op;
        let named = |name: &Text| (op.resource.clone(), name.clone());
        let trick = (self.lacking.contains(&op.resource).then_some(Trick::Missing))
            .or_else(|| self.tricks.remove(&named(&op.key.operation)))
            .or_else(|| self.tricks.remove(&named(&op.operation)))
            .or_else(|| self.broken.get(&named(&op.key.operation)).copied())
            .or_else(|| self.broken.get(&named(&op.operation)).copied());
        let timeout = u64::from(op.timeout_ms.max(1)) * MS;
        // No agent finishes that fast.
        let trick = if timeout < 2 * MS { Some(Trick::Hang) } else { trick };
        let finds_nothing = op.operation == "monitor" && !self.active.contains(&op.resource);
        let trick =
            trick.map(|it| if it == Trick::Hasty && !finds_nothing { Trick::Slow } else { it });
        let takes = match (trick, op.operation.as_str()) {
            (Some(Trick::Hang), _) => timeout,
            (Some(Trick::Slow | Trick::Hasty), _) => timeout * 8 / 10,
            (Some(Trick::Error | Trick::Missing), _) => MS,
            (_, "monitor") => rng.between(2 * MS, 40 * MS),
            _ => rng.between(10 * MS, 300 * MS),
        };
        // A start or promotion may take effect as soon as it begins.
        let is_able =
            !matches!(trick, Some(Trick::Unfit | Trick::Wrecked | Trick::Missing | Trick::Blind));
        if op.operation == "start" && is_able && self.active.insert(op.resource.clone()) {
            self.activated.insert(op.resource.clone(), Role::Started);
            self.editions.insert(op.resource.clone(), parameter(op, "edition"));
            self.levels.insert(op.resource.clone(), parameter(op, "level"));
        }
        if op.operation == "promote" && self.active.contains(&op.resource) {
            self.activated.insert(op.resource.clone(), Role::Promoted);
            self.promoted.insert(op.resource.clone());
        }
        run.state = RunState::Running { since: now, trick };
        Some(Begun { run: id, takes: takes.min(timeout) })
    }

    /// Completes a run, and begins the next one of its resource.
    pub fn end(&mut self, rng: &mut Rng, now: Time, id: RunId) -> Option<Begun> {
        let run = self.runs.get(&id)?.clone();
        let RunState::Running { since, trick } = run.state else { return None };
        let op = &run.op;
        let is_active = self.sees(op);
        let overlooks_it = !is_active && self.active.contains(&op.resource);
        let half = rng.chance(500);
        let mut status = ExecStatus::Done;
        let rc = match (op.operation.as_str(), trick) {
            (_, Some(Trick::Error)) => {
                status = ExecStatus::NotExecuted;
                if matches!(op.operation.as_str(), "start" | "promote") {
                    self.undo(op);
                }
                1
            }
            (_, Some(Trick::Hasty)) => NOT_RUNNING,
            (_, Some(Trick::Missing)) => {
                status = ExecStatus::NotInstalled;
                NOT_INSTALLED
            }
            ("start", Some(Trick::Unfit)) | (_, Some(Trick::Blind)) => INVALID_PARAMETER,
            ("monitor", Some(Trick::Unfit)) if !is_active => INVALID_PARAMETER,
            // The service runs with other parameters than the agent was given.
            ("stop", _) if overlooks_it => 0,
            ("monitor", None | Some(Trick::Slow | Trick::Pretend | Trick::Degraded))
                if overlooks_it =>
            {
                NOT_RUNNING
            }
            ("reload-agent", None | Some(Trick::Slow | Trick::Lie)) => {
                self.levels.insert(op.resource.clone(), parameter(op, "level"));
                i32::from(trick == Some(Trick::Lie))
            }
            ("start" | "promote", Some(Trick::Pretend)) => {
                self.undo(op);
                0
            }
            (_, Some(Trick::Hang)) => {
                status = ExecStatus::TimedOut;
                if half && op.operation != "stop" {
                    self.undo(op);
                }
                1
            }
            ("start" | "promote", Some(Trick::Fail)) => {
                if half {
                    self.undo(op);
                }
                1
            }
            ("stop", Some(Trick::Lie)) => {
                self.leave(&op.resource);
                1
            }
            ("demote", Some(Trick::Lie)) => {
                self.promoted.remove(&op.resource);
                1
            }
            ("monitor", Some(Trick::Wrecked)) => FAILED_PROMOTED,
            (_, Some(Trick::Lie | Trick::Fail | Trick::Wrecked)) => 1,
            (
                "stop",
                None | Some(Trick::Slow | Trick::Pretend | Trick::Degraded | Trick::Unfit),
            ) => {
                self.leave(&op.resource);
                0
            }
            (
                "demote",
                None | Some(Trick::Slow | Trick::Pretend | Trick::Degraded | Trick::Unfit),
            ) => {
                self.promoted.remove(&op.resource);
                if is_active { 0 } else { NOT_RUNNING }
            }
            (
                "monitor",
                None | Some(Trick::Slow | Trick::Pretend | Trick::Degraded | Trick::Unfit),
            ) => self.found(&op.resource, trick == Some(Trick::Degraded)),
            (
                "promote" | "migrate_to" | "migrate_from",
                None | Some(Trick::Slow | Trick::Pretend | Trick::Degraded | Trick::Unfit),
            ) => i32::from(!is_active),
            (_, None | Some(Trick::Slow | Trick::Pretend | Trick::Degraded | Trick::Unfit)) => 0,
        };
        let finds_it = op.is_probe && matches!(rc, 0 | PROMOTED | DEGRADED | DEGRADED_PROMOTED);
        if finds_it && self.refreshed.contains(&op.resource) {
            self.editions
                .entry(op.resource.clone())
                .and_modify(|it| *it = parameter(op, "edition"));
            self.levels.entry(op.resource.clone()).and_modify(|it| *it = parameter(op, "level"));
        }
        let mut outcome = outcome(&run, (since, self.wall_is_fast), now, rc, status);
        if status == ExecStatus::NotExecuted {
            outcome.reason = NOT_EXECUTED.into();
        }
        let resource = run.op.resource.clone();
        self.runs.insert(id, Run { state: RunState::Ended(outcome), ..run });
        self.leave_line(rng, now, &resource, id)
    }

    /// Whether the agent of this operation sees the service running.
    fn sees(&self, op: &ResourceOp) -> bool {
        let is_literal = !parameter(op, "literal").is_empty();
        let runs_as = self.editions.get(&op.resource).filter(|_| is_literal);
        self.active.contains(&op.resource)
            && runs_as.is_none_or(|edition| *edition == parameter(op, "edition"))
    }

    /// The exit code of a monitor.
    fn found(&self, resource: &Text, is_degraded: bool) -> i32 {
        match (self.active.contains(resource), self.promoted.contains(resource), is_degraded) {
            (true, true, false) => PROMOTED,
            (true, false, false) => 0,
            (true, true, true) => DEGRADED_PROMOTED,
            (true, false, true) => DEGRADED,
            (false, _, _) => NOT_RUNNING,
        }
    }

    /// Cancels a run. Returns whether there was one, and the run that begins next.
    pub fn cancel(&mut self, rng: &mut Rng, now: Time, id: RunId) -> (bool, Option<Begun>) {
        let fast = self.wall_is_fast;
        let Some(run) = self.runs.get_mut(&id) else { return (false, None) };
        let since = match run.state {
            RunState::Ended(_) => return (false, None),
            RunState::Waiting => now,
            RunState::Running { since, .. } => since,
        };
        let resource = run.op.resource.clone();
        run.state = RunState::Ended(outcome(run, (since, fast), now, 1, ExecStatus::Cancelled));
        (true, self.leave_line(rng, now, &resource, id))
    }

    /// Kills an agent with its daemon, leaving its effect undetermined.
    pub fn lose(&mut self, rng: &mut Rng, now: Time, id: RunId) -> Option<Begun> {
        let run = self.runs.get(&id)?.clone();
        let RunState::Running { since, .. } = run.state else { return None };
        let changes = matches!(run.op.operation.as_str(), "start" | "stop" | "promote" | "demote");
        if changes && rng.chance(500) {
            self.undo(&run.op);
        }
        let outcome = outcome(&run, (since, self.wall_is_fast), now, 1, ExecStatus::Lost);
        let resource = run.op.resource.clone();
        self.runs.insert(id, Run { state: RunState::Ended(outcome), ..run });
        self.leave_line(rng, now, &resource, id)
    }

    /// Kills all agents and discards their results. Returns their resources.
    pub fn lose_all(&mut self, rng: &mut Rng) -> BTreeSet<Text> {
        let runs = std::mem::take(&mut self.runs);
        self.lines.clear();
        // The start parameters are lost too.
        self.editions.clear();
        self.levels.clear();
        let dead = runs.into_values().filter(|run| matches!(run.state, RunState::Running { .. }));
        let dead: Vec<Run> = dead.collect();
        for run in &dead {
            if rng.chance(500) {
                self.undo(&run.op);
            }
        }
        dead.into_iter().map(|run| run.op.resource).collect()
    }

    /// Ends a service.
    pub fn leave(&mut self, resource: &Text) {
        self.active.remove(resource);
        self.activated.remove(resource);
        self.promoted.remove(resource);
        self.follows.remove(resource);
    }

    /// Leaves the resource of an interrupted operation in the lower of its two roles.
    fn undo(&mut self, op: &ResourceOp) {
        match op.operation.as_str() {
            "start" | "stop" => self.leave(&op.resource),
            "promote" | "demote" => {
                self.promoted.remove(&op.resource);
            }
            _ => {}
        }
    }

    /// Makes a running operation fail.
    pub fn spoil(&mut self, id: RunId) {
        if let Some(Run { state: RunState::Running { trick, .. }, .. }) = self.runs.get_mut(&id) {
            trick.get_or_insert(Trick::Fail);
        }
    }

    /// The resource and target of a migration that is about to succeed; none for any other run.
    pub fn migrates_to(&self, id: RunId) -> Option<(Text, rota_ids::NodeName)> {
        let run = self.runs.get(&id)?;
        let RunState::Running { trick, .. } = run.state else { return None };
        let works = matches!(
            trick,
            None | Some(Trick::Slow | Trick::Lie | Trick::Pretend | Trick::Degraded | Trick::Unfit)
        );
        let is_it = run.op.operation == "migrate_to" && self.active.contains(&run.op.resource);
        let target = run.op.migrate_target.clone()?;
        (works && is_it).then(|| (run.op.resource.clone(), target))
    }

    fn leave_line(
        &mut self,
        rng: &mut Rng,
        now: Time,
        resource: &Text,
        id: RunId,
    ) -> Option<Begun> {
        let line = self.lines.get_mut(resource)?;
        let was_first = line.front() == Some(&id);
        line.retain(|waiting| *waiting != id);
        let next = line.front().copied();
        if line.is_empty() {
            self.lines.remove(resource);
        }
        match next {
            Some(next) if was_first => self.begin(rng, now, next),
            Some(_) | None => None,
        }
    }
}

fn outcome(
    run: &Run,
    (since, wall_is_fast): (Time, i64),
    now: Time,
    rc: i32,
    status: ExecStatus,
) -> AgentOutcome {
    let millis = |span: Time| i64::try_from(span / MS).unwrap_or(i64::MAX);
    AgentOutcome {
        rc,
        status,
        reason: Text::default(),
        started: clock::wall(since, wall_is_fast),
        exec_ms: millis(now.saturating_sub(since)),
        queue_ms: millis(since.saturating_sub(run.asked)),
        agent: meta_data(&run.op),
        listed: None,
    }
}
