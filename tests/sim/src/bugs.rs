//! Deliberate bugs that test the checkers. They are in the simulator, not in the product.

use rota_ids::Text;
use rota_node::{AgentOutcome, ExecStatus, RunId};
use rota_transition::ResourceOp;

use crate::agents::RunState;
use crate::clock::{self, MS, SECOND, Time};
use crate::world::{What, World};

/// What is wrong with a world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Bug {
    /// Cards say "proven off" without switching anything off.
    NoProof,
    /// A restarted daemon's disk has forgotten for whom it voted.
    ForgetsVote,
    /// Old orders are dressed up as new ones before they are delivered.
    ObeysOldOrders,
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
    Restless,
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
const STANDS_STILL: Time = 30 * SECOND;

impl World {
    /// Whether this bug is enabled.
    pub(crate) fn has(&self, bug: Bug) -> bool {
        self.bug == Some(bug)
    }

    /// The time that a daemon's wall clock is based on.
    pub(crate) fn wall_time(&self) -> Time {
        if self.has(Bug::ForgetsExpiry) { self.now.min(STANDS_STILL) } else { self.now }
    }

    /// A fake successful outcome.
    pub(crate) fn well_done(&self, place: usize) -> AgentOutcome {
        AgentOutcome {
            rc: 0,
            status: ExecStatus::Done,
            reason: Text::default(),
            started: clock::wall(self.now, self.hosts[place].run.services.wall_is_fast),
            exec_ms: 50,
            queue_ms: 0,
            agent: None,
            listed: None,
        }
    }

    /// Whether an operation is reported as done without being run.
    pub(crate) fn is_swallowed(&self, op: &ResourceOp) -> bool {
        match self.bug {
            Some(Bug::DropsPostNotify) => op.key.operation.starts_with("post_notify_"),
            Some(Bug::KeepsWhatWasDeleted) => op.resource == "extra" && op.operation == "stop",
            Some(Bug::StartsNothing) => op.operation == "start" && self.now > STANDS_STILL * 2,
            _ => false,
        }
    }

    /// Applies the bug to an operation before it runs.
    pub(crate) fn make_of_order(&self, op: &mut ResourceOp) {
        match self.bug {
            Some(Bug::KillsAtOnce) => op.timeout_ms = 1,
            Some(Bug::HidesTheTarget) => op.migrate_target = None,
            _ => {}
        }
    }

    /// Whether an agent's result is withheld from the daemon.
    pub(crate) fn is_never_told(&self, place: usize, run: RunId, outcome: &AgentOutcome) -> bool {
        let runs = &self.hosts[place].run.services.runs;
        match runs.get(&run).map(|run| run.op.operation.as_str()) {
            Some("notify") => self.has(Bug::WaitsForNotify) && outcome.rc != 0,
            Some("start") => self.has(Bug::KeepsStartsSecret),
            _ => false,
        }
    }

    /// Queues a duplicate of a notification.
    pub(crate) fn repeat_notify(&mut self, place: usize, run: RunId, op: &ResourceOp) {
        if self.has(Bug::RepeatsNotify) && op.operation == "notify" {
            self.expect_queued(place, op);
            let (again, now) = (RunId(run.0 | 1 << 62), self.now);
            let services = &mut self.hosts[place].run.services;
            let begun = services.ask(&mut self.rng, now, again, op.clone());
            self.agent_begun(place, begun);
        }
    }

    /// Reports success for an agent that has just begun.
    pub(crate) fn end_early(&mut self, place: usize, run: RunId) {
        let runs = &self.hosts[place].run.services.runs;
        let early = |operation: &str| match self.bug {
            Some(Bug::EndsEarly) => operation != "monitor",
            Some(Bug::PromotesEarly) => operation == "promote",
            _ => false,
        };
        let is_early = runs.get(&run).is_some_and(|run| early(&run.op.operation));
        let serial = self.hosts[place].daemon.as_ref().map(|daemon| daemon.serial);
        if let Some(serial) = serial.filter(|_| is_early) {
            let outcome = self.well_done(place);
            self.later(MS, What::AgentSaid(place, serial, run, outcome));
        }
    }

    /// Applies the bug to an agent's result.
    pub(crate) fn make_of_end(&mut self, place: usize, run: RunId, outcome: &mut AgentOutcome) {
        let runs = &self.hosts[place].run.services.runs;
        let Some(op) = runs.get(&run).map(|run| run.op.clone()) else { return };
        let well = outcome.status == ExecStatus::Done && outcome.rc == 0;
        match op.operation.as_str() {
            "monitor" if well && self.has(Bug::CountsWhatDidNotFail) && self.rng.chance(50) => {
                outcome.rc = 1;
            }
            "monitor" if self.has(Bug::CountsDegraded) && matches!(outcome.rc, 190 | 191) => {
                outcome.rc = 1;
            }
            "stop" if self.has(Bug::BlamesTheService) => {
                outcome.status = ExecStatus::Done;
                outcome.reason = Text::default();
            }
            "stop" if !well && self.has(Bug::ShootsForEveryStop) => {
                let serial = self.hosts[place].daemon.as_ref().map_or(0, |daemon| daemon.serial);
                self.expect_shot((place, serial), place, self.now);
                self.power_off(place);
                self.hosts[place].off_by_card = true;
            }
            _ => {}
        }
    }

    /// Whether a run is kept although the daemon has released it.
    pub(crate) fn keeps_run(&self, place: usize, run: RunId) -> bool {
        let runs = &self.hosts[place].run.services.runs;
        let goes_on = runs.get(&run).is_some_and(|run| !matches!(run.state, RunState::Ended(_)));
        matches!(self.bug, Some(Bug::EndsEarly | Bug::PromotesEarly)) && goes_on
    }
}
