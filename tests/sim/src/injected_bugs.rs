//! Deliberate bugs that test the checkers. They are in the simulator, not in the product.

use rota_engine::{AgentOutcome, ExecStatus, RunId};
use rota_execution::transition::ResourceOp;
use rota_types::Text;

use crate::agents::RunState;
use crate::clock::{self, MS, SECOND, Time};
use crate::world::{SimEvent, World};

/// What is wrong with a world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum InjectedBug {
    /// Cards say "proven off" without switching anything off.
    NoProof,
    /// A restarted daemon's disk has forgotten for whom it voted.
    ForgetsVote,
    /// Notifications that follow a step are swallowed, and said to be done.
    DropsPostNotify,
    /// Each notification is handed to the executor twice.
    RepeatsNotify,
    /// The end of each agent is told when it begins.
    EndsEarly,
    /// The end of each promotion is told when it begins.
    PromotesEarly,
    /// Cards say "on" and switch nothing on.
    NeverSwitchesOn,
    /// Whoever fails to stop something is switched off at once, however few are left.
    ShootsForEveryStop,
    /// "Off" switches the next host off instead.
    WrongPlug,
    /// Some monitors that found all well are told as failures.
    CountsWhatDidNotFail,
    /// The wall clocks of all daemons stand still: nothing ever expires.
    ForgetsExpiry,
    /// What agents write is never what they wrote before.
    DoesNotConverge,
    /// What was deleted is said to be stopped, and goes on.
    KeepsWhatWasDeleted,
    /// Nobody hears of the end of a notification that failed.
    WaitsForNotify,
    /// Nobody hears of the end of a start.
    KeepsStartsSecret,
    /// Starts after the first minute are said to be done, and are not begun.
    StartsNothing,
    /// All operations have a thousandth of a second.
    KillsAtOnce,
    /// A stop that could not be executed is told like one that failed.
    BlamesTheService,
    /// Agents are not told where they are to migrate to.
    HidesTheTarget,
    /// A degraded service is told as a dead one.
    CountsDegraded,
    /// A lost store keeps the number that its clock gave it.
    KeepsItsNumber,
    /// Plans are made in the main loop, and take seconds.
    PlansInTheLoop,
    /// An emptied `/run` is taken for a boot.
    TakesForBoot,
    /// Whoever waits until all is done is told so at once.
    SaysDoneAtOnce,
    /// Watchdogs are armed, and reset nothing.
    ToothlessWatchdog,
}

/// When frozen wall clocks stop.
const CLOCK_FREEZE_TIME: Time = 30 * SECOND;

impl World {
    /// Whether this bug is enabled.
    pub(crate) fn has_bug(&self, bug: InjectedBug) -> bool {
        self.bug == Some(bug)
    }

    /// The time that a daemon's wall clock is based on.
    pub(crate) fn wall_time(&self) -> Time {
        if self.has_bug(InjectedBug::ForgetsExpiry) {
            self.now.min(CLOCK_FREEZE_TIME)
        } else {
            self.now
        }
    }

    /// A fake successful outcome.
    pub(crate) fn success_outcome(&self, host_index: usize) -> AgentOutcome {
        AgentOutcome {
            rc: 0,
            status: ExecStatus::Done,
            reason: Text::default(),
            started: clock::wall_clock(self.now, self.hosts[host_index].run.services.wall_is_fast),
            exec_ms: 50,
            queue_ms: 0,
            agent: None,
            listed: None,
        }
    }

    /// Whether an operation is reported as done without being run.
    pub(crate) fn bug_skips_operation(&self, op: &ResourceOp) -> bool {
        match self.bug {
            Some(InjectedBug::DropsPostNotify) => op.key.operation.starts_with("post_notify_"),
            Some(InjectedBug::KeepsWhatWasDeleted) => {
                op.resource == "extra" && op.operation == "stop"
            }
            Some(InjectedBug::StartsNothing) => {
                op.operation == "start" && self.now > CLOCK_FREEZE_TIME * 2
            }
            _ => false,
        }
    }

    /// Applies the bug to an operation before it runs.
    pub(crate) fn apply_bug_to_operation(&self, op: &mut ResourceOp) {
        match self.bug {
            Some(InjectedBug::KillsAtOnce) => op.timeout_ms = 1,
            Some(InjectedBug::HidesTheTarget) => op.migrate_target = None,
            _ => {}
        }
    }

    /// Whether an agent's result is withheld from the daemon.
    pub(crate) fn bug_drops_result(
        &self,
        host_index: usize,
        run: RunId,
        outcome: &AgentOutcome,
    ) -> bool {
        let runs = &self.hosts[host_index].run.services.runs;
        match runs.get(&run).map(|run| run.op.operation.as_str()) {
            Some("notify") => self.has_bug(InjectedBug::WaitsForNotify) && outcome.rc != 0,
            Some("start") => self.has_bug(InjectedBug::KeepsStartsSecret),
            _ => false,
        }
    }

    /// Queues a duplicate of a notification.
    pub(crate) fn inject_duplicate_notify(
        &mut self,
        host_index: usize,
        run: RunId,
        op: &ResourceOp,
    ) {
        if self.has_bug(InjectedBug::RepeatsNotify) && op.operation == "notify" {
            self.check_agent_queued(host_index, op);
            let (again, now) = (RunId(run.0 | 1 << 62), self.now);
            let services = &mut self.hosts[host_index].run.services;
            let started = services.enqueue(&mut self.rng, now, again, op.clone());
            self.on_agent_started(host_index, started);
        }
    }

    /// Reports success for an agent that has just begun.
    pub(crate) fn inject_early_success(&mut self, host_index: usize, run: RunId) {
        let runs = &self.hosts[host_index].run.services.runs;
        let early = |operation: &str| match self.bug {
            Some(InjectedBug::EndsEarly) => operation != "monitor",
            Some(InjectedBug::PromotesEarly) => operation == "promote",
            _ => false,
        };
        let is_early = runs.get(&run).is_some_and(|run| early(&run.op.operation));
        let daemon_serial = self.hosts[host_index].daemon.as_ref().map(|daemon| daemon.serial);
        if let Some(daemon_serial) = daemon_serial.filter(|_| is_early) {
            let outcome = self.success_outcome(host_index);
            self.schedule(MS, SimEvent::AgentReplied(host_index, daemon_serial, run, outcome));
        }
    }

    /// Applies the bug to an agent's result.
    pub(crate) fn apply_bug_to_outcome(
        &mut self,
        host_index: usize,
        run: RunId,
        outcome: &mut AgentOutcome,
    ) {
        let runs = &self.hosts[host_index].run.services.runs;
        let Some(op) = runs.get(&run).map(|run| run.op.clone()) else { return };
        let succeeded = outcome.status == ExecStatus::Done && outcome.rc == 0;
        match op.operation.as_str() {
            "monitor"
                if succeeded
                    && self.has_bug(InjectedBug::CountsWhatDidNotFail)
                    && self.rng.chance(50) =>
            {
                outcome.rc = 1;
            }
            "monitor"
                if self.has_bug(InjectedBug::CountsDegraded) && matches!(outcome.rc, 190 | 191) =>
            {
                outcome.rc = 1;
            }
            "stop" if self.has_bug(InjectedBug::BlamesTheService) => {
                outcome.status = ExecStatus::Done;
                outcome.reason = Text::default();
            }
            "stop" if !succeeded && self.has_bug(InjectedBug::ShootsForEveryStop) => {
                let daemon_serial =
                    self.hosts[host_index].daemon.as_ref().map_or(0, |daemon| daemon.serial);
                self.check_fencing_justified((host_index, daemon_serial), host_index, self.now);
                self.power_off(host_index);
                self.hosts[host_index].off_by_card = true;
            }
            _ => {}
        }
    }

    /// Whether a run is kept although the daemon has released it.
    pub(crate) fn bug_retains_run(&self, host_index: usize, run: RunId) -> bool {
        let runs = &self.hosts[host_index].run.services.runs;
        let is_running = runs.get(&run).is_some_and(|run| !matches!(run.state, RunState::Ended(_)));
        matches!(self.bug, Some(InjectedBug::EndsEarly | InjectedBug::PromotesEarly)) && is_running
    }
}
