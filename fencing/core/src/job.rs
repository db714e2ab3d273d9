//! The fencing of one target, from the first request to the confirmation, followed by a power-on if all requests are
//! reboots.

mod completion;
mod disputed_power_off;
mod evacuation;
mod phase;
mod power_on;
mod power_supplies;

use std::collections::BTreeMap;
use std::time::Duration;

use rota_types::{Incarnation, Moment, NodeId, NodeName, Text};

use crate::device::DeviceId;
use crate::device_task::{Attempt, AttemptId, AttemptLog, DeviceTask, JobContext};
use crate::fencer::Effect;
use crate::history::Outcome;
use crate::level_order;
use crate::limits::{RETRY_FIRST, RETRY_MAX};
use crate::pending_requests::PendingRequests;
use crate::proof::{DeviceProof, Proof, Reply};
use crate::request::{Action, RandomFraction, Request};

use disputed_power_off::DisputedLevel;
pub use phase::Phase;

/// An input to a job.
#[derive(Clone, Debug)]
pub enum JobEvent {
    /// One more request for this target.
    Asked(Request, RandomFraction),
    /// A device answered.
    Replied(AttemptId, Reply),
    /// Time has passed.
    Woken,
    /// The devices, topology or nodes have changed.
    Changed,
    /// An administrator confirms that this incarnation, or every one, is off.
    Confirmed(Option<Incarnation>, Text),
    /// The target was seen alive in this incarnation, which may be a new boot.
    NewIncarnation(Incarnation),
    /// The Raft log records that the target's watchdog timeout has elapsed.
    Waited(Proof),
    /// All requests are withdrawn.
    Withdrawn,
}

#[derive(Debug)]
enum State {
    /// Waiting for the delay that keeps two survivors from fencing each other.
    Delaying { level: usize, until: Moment },
    /// Trying `levels[level]`. The target may be off, but that is not confirmed.
    Trying { level: usize, tasks: Vec<DeviceTask> },
    /// Every level failed. The target stays unclean; the next round begins at `retry_at`.
    Exhausted { retry_at: Moment },
    /// Powering on, best effort, after the confirmation or for an "on" request.
    TurningOn { tasks: Vec<DeviceTask> },
    /// Nothing left to do.
    Ended,
}

struct DeviceConfirmation {
    proof: DeviceProof,
    request_number: u64,
}

/// The job for one target. All requests for it are merged here.
pub struct FencingJob {
    started_at: Moment,
    jitter: RandomFraction,
    requests: PendingRequests,
    levels: Vec<Vec<DeviceId>>,
    proofs: BTreeMap<DeviceId, DeviceConfirmation>,
    /// The devices that have powered the target off and not on again, with their executors.
    powered_off_by: BTreeMap<DeviceId, NodeId>,
    disputed_level: Option<DisputedLevel>,
    /// The level whose redundant power supplies are being switched off a second time, if any.
    second_pass_level: Option<usize>,
    /// Whether the level being tried has fenced the target, and only its evacuation devices remain.
    is_evacuating: bool,
    attempt_log: AttemptLog,
    state: State,
}

impl FencingJob {
    /// A job without requests; give it [`JobEvent::Asked`] next.
    pub fn new(target: NodeName, now: Moment, stays_off: bool) -> Self {
        let mut requests = PendingRequests::default();
        if stays_off {
            requests.suppress_power_on();
        }
        Self {
            started_at: now,
            jitter: RandomFraction::default(),
            requests,
            levels: Vec::new(),
            proofs: BTreeMap::new(),
            powered_off_by: BTreeMap::new(),
            disputed_level: None,
            second_pass_level: None,
            is_evacuating: false,
            attempt_log: AttemptLog::new(target),
            state: State::Exhausted { retry_at: now },
        }
    }

    /// Handles one event and appends the resulting effects.
    pub fn step(
        &mut self,
        now: Moment,
        event: JobEvent,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        use JobEvent::{
            Asked, Changed, Confirmed, NewIncarnation, Replied, Waited, Withdrawn, Woken,
        };
        use State::{Delaying, Ended, Exhausted, Trying, TurningOn};
        match (&self.state, event) {
            // Duplicate requests are merged. A new one ends the backoff of an exhausted job.
            (Delaying { .. } | Trying { .. }, Asked(request, _)) => {
                self.add_request(request);
            }
            (Exhausted { .. }, Asked(request, jitter)) => {
                self.jitter = jitter;
                if self.add_request(request) {
                    self.start_round(now, context, effects);
                }
            }
            (TurningOn { .. }, Asked(request, _)) => {
                if self.add_request(request) {
                    self.drive_power_on(now, context, effects);
                }
            }

            // A late confirmation counts, whichever attempt it comes from.
            (
                Delaying { .. } | Trying { .. } | Exhausted { .. },
                Replied(id, Reply::ProvenOff { how: verification }),
            ) => self.handle_verified_off(id, verification, now, context, effects),
            (Trying { .. } | TurningOn { .. }, Replied(id, reply)) => {
                self.handle_reply(id, &reply, now, context, effects);
            }
            (Delaying { .. } | Exhausted { .. }, Replied(id, _)) => {
                self.attempt_log.outstanding.remove(&id);
            }

            (Delaying { level, until }, Woken) if now >= *until => {
                self.enter_trying(*level, now, context, effects);
            }
            (Exhausted { retry_at }, Woken) if now >= *retry_at && context.may_retry => {
                self.start_round(now, context, effects);
            }
            (Trying { .. }, Woken | Changed) => self.drive_power_off(now, context, effects),
            (TurningOn { .. }, Woken | Changed) => self.drive_power_on(now, context, effects),
            // Retry at once: the changed devices or nodes may succeed where the previous ones failed.
            (Exhausted { .. }, Changed) if context.may_retry => {
                self.start_round(now, context, effects)
            }
            (Exhausted { .. }, Changed) => self.state = Exhausted { retry_at: now },
            // Ignore early wake-ups. A delayed job reads the devices when its delay ends.
            (Delaying { .. } | Exhausted { .. }, Woken) | (Delaying { .. }, Changed) => {}

            (Ended, Asked(..) | Replied(..) | Woken | Changed) => {}
            (Ended, Confirmed(..) | NewIncarnation(..) | Waited(..) | Withdrawn) => {}

            // Confirmations and withdrawals are handled alike in every state except `Ended`.
            (_, Confirmed(incarnation, confirmed_by)) => {
                self.handle_manual_confirmation(incarnation, confirmed_by, now, context, effects)
            }
            (_, NewIncarnation(seen)) => self.handle_new_boot(seen, now, context, effects),
            (_, Waited(proof)) => self.handle_watchdog_expiry(&proof, now, context, effects),
            (_, Withdrawn) => self.cancel(now, context, effects),
        }
    }

    // ---- entering states -------------------------------------------------------------------

    /// Starts a round (one pass through the fencing levels) with the current devices and nodes.
    fn start_round(
        &mut self,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        self.attempt_log.round = self.attempt_log.round.saturating_add(1);
        self.attempt_log.failure_reasons.clear();
        self.proofs.clear();
        (self.disputed_level, self.second_pass_level) = (None, None);
        self.levels = level_order::levels_for_target(&self.attempt_log.target, context);
        self.drop_wrong_target_levels(context);
        if self.requests.needs_power_off() {
            self.enter_delaying(0, now, context, effects);
        } else {
            self.power_on_all(now, context, effects);
        }
    }

    fn enter_delaying(
        &mut self,
        level: usize,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let delay = self.level_delay(level, context);
        if delay.is_zero() {
            return self.enter_trying(level, now, context, effects);
        }
        let until = now + delay;
        self.state = State::Delaying { level, until };
        effects.push(Effect::WakeAt(until));
    }

    fn enter_trying(
        &mut self,
        level: usize,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let Some(devices) = self.levels.get(level) else {
            return self.enter_exhausted(now, context, effects);
        };
        let devices = devices.iter().filter(|id| !context.is_evacuator(id));
        let tasks = devices.map(|id| DeviceTask::new(id.clone(), Action::Off)).collect();
        self.is_evacuating = false;
        self.state = State::Trying { level, tasks };
        self.drive_power_off(now, context, effects);
    }

    fn enter_exhausted(
        &mut self,
        now: Moment,
        context: &JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        if self.levels.is_empty() && self.attempt_log.failure_reasons.is_empty() {
            self.attempt_log.add_failure(
                "no fence device is configured for this node, or its device is disabled".into(),
            );
        }
        let doublings = self.attempt_log.failed_rounds.min(16);
        self.attempt_log.failed_rounds = self.attempt_log.failed_rounds.saturating_add(1);
        let usual = RETRY_FIRST.saturating_mul(1 << doublings).min(RETRY_MAX);
        let longer = context.pause.filter(|pause| self.attempt_log.failed_rounds >= pause.after);
        let retry_at = now + longer.map_or(usual, |pause| pause.lasts.max(usual));
        let why = self.attempt_log.summary();
        self.state = State::Exhausted { retry_at };
        let target = self.attempt_log.target.clone();
        effects.push(Effect::Exhausted { target, why: why.clone(), retry_at });
        effects.push(self.history_effect(now, Outcome::Exhausted { why }));
        effects.push(Effect::WakeAt(retry_at));
    }

    /// Handles a level that has confirmed the power-off.
    fn enter_confirmed(
        &mut self,
        level: usize,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let found: Vec<&DeviceConfirmation> =
            self.levels[level].iter().filter_map(|d| self.proofs.get(d)).collect();
        let seen = found.iter().map(|f| f.request_number).min().unwrap_or(0);
        let devices = found.iter().map(|f| f.proof.clone()).collect();
        if context.stays_off_after(&self.levels[level]) {
            self.requests.suppress_power_on();
        }
        let covered = self.requests.boots_requested_up_to(seen);
        let covers = |requested: Option<Incarnation>| covered.contains(&requested.map(|i| i.boot));
        self.attempt_log.cancel(Action::Off, effects);
        self.emit_verdicts(now, &Proof::PoweredOff { devices }, covers, effects);
        if self.requests.needs_power_off() {
            self.start_round(now, context, effects);
        } else if self.requests.must_stay_off() {
            // "Off" overrides a concurrent "on" request.
            self.withdraw(now, context, effects);
        } else {
            self.power_on_after_fencing(level, now, context, effects);
        }
    }

    fn enter_ended(&mut self) {
        self.requests.clear();
        self.state = State::Ended;
    }

    // ---- working -----------------------------------------------------------------------------

    fn drive_power_off(
        &mut self,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let is_disputed = matches!(self.state, State::Trying { .. })
            && self.recheck_disputed_level(now, context, effects);
        if is_disputed {
            return;
        }
        if self.is_evacuating {
            return self.drive_evacuation(now, context, effects);
        }
        let State::Trying { level, tasks } = &mut self.state else { return };
        // Run heuristics first, then all other devices at once, because power supplies must be off together.
        let (heuristics, others): (Vec<&mut DeviceTask>, Vec<&mut DeviceTask>) =
            tasks.iter_mut().partition(|task| context.is_heuristic(&task.device));
        let is_permitted = heuristics.iter().all(|task| task.is_done());
        for task in heuristics.into_iter().chain(others.into_iter().filter(|_| is_permitted)) {
            if self.proofs.contains_key(&task.device) {
                task.mark_done(context);
            }
            task.advance(now, &mut self.attempt_log, context, effects);
        }
        if tasks.is_empty() || tasks.iter().any(DeviceTask::has_failed) {
            let next = *level + 1;
            self.enter_next_level(next, now, context, effects);
        }
    }

    /// Continues with the next fencing level. Its devices' own delay applies, but the request's does not.
    fn enter_next_level(
        &mut self,
        level: usize,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        if level < self.levels.len() {
            self.enter_delaying(level, now, context, effects);
        } else {
            self.enter_exhausted(now, context, effects);
        }
    }

    fn handle_verified_off(
        &mut self,
        id: AttemptId,
        verification: Text,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let Some(attempt) = self.attempt_log.outstanding.get(&id).cloned() else { return };
        let Attempt { device, agent, executor, round, request_number, action } = attempt;
        if context.is_auxiliary(&device) {
            // An older release on the executor reports a heuristic's success as a confirmed power-off.
            return self.handle_reply(id, &Reply::Works, now, context, effects);
        }
        self.attempt_log.outstanding.remove(&id);
        let proves = |device: &&DeviceId| !context.is_auxiliary(device);
        // A level's power supplies must be off together, so their results count only in the same pass through the
        // levels. The result of a single-device level always counts.
        let alone = self.levels.iter().any(|level| level.iter().filter(proves).eq([&device]));
        if action != Action::Off || !(alone || round == self.attempt_log.round) {
            return;
        }
        let proof = DeviceProof { device: device.clone(), agent, executor, how: verification };
        self.powered_off_by.insert(device.clone(), executor);
        self.proofs.insert(device, DeviceConfirmation { proof, request_number });
        let proven = |level: &Vec<DeviceId>| {
            let mut proving = level.iter().filter(proves).peekable();
            proving.peek().is_some() && proving.all(|device| self.proofs.contains_key(device))
        };
        match self.levels.iter().position(proven) {
            Some(level) => {
                self.release_tasks(context);
                self.handle_level_confirmed(level, now, context, effects);
            }
            None => self.drive_power_off(now, context, effects),
        }
    }

    fn handle_reply(
        &mut self,
        id: AttemptId,
        reply: &Reply,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        self.attempt_log.outstanding.remove(&id);
        let (State::Trying { tasks, .. } | State::TurningOn { tasks }) = &mut self.state else {
            return;
        };
        let on_is_goal = tasks.first().is_some_and(|task| task.has_action(Action::On));
        let Some(task) = tasks.iter_mut().find(|task| task.awaits_attempt(id)) else { return };
        let has_succeeded = *reply == Reply::Works && context.is_auxiliary(&task.device);
        if has_succeeded || (on_is_goal && *reply == Reply::On) {
            task.mark_done(context);
        } else {
            task.handle_failed_attempt(reply, &mut self.attempt_log, context);
        }
        self.drive_power_off(now, context, effects);
        self.drive_power_on(now, context, effects);
    }

    fn release_tasks(&mut self, context: &mut JobContext<'_>) {
        if let State::Trying { tasks, .. } | State::TurningOn { tasks } = &mut self.state {
            tasks.iter_mut().for_each(|task| task.mark_done(context));
        }
    }

    // ---- requests ----------------------------------------------------------------------------

    /// Adds a request. Returns `false` for a duplicate.
    fn add_request(&mut self, request: Request) -> bool {
        let new = self.requests.insert(request);
        self.attempt_log.request_number = self.requests.latest_number();
        new
    }

    fn level_delay(&self, level: usize, context: &JobContext<'_>) -> Duration {
        // Retries have no delay, because any fence race is already decided.
        let Some(extra) = self.requests.delay().filter(|_| self.attempt_log.round <= 1) else {
            return Duration::ZERO;
        };
        let devices = self.levels.get(level).into_iter().flatten();
        let own = devices
            .filter_map(|id| context.device(id))
            .map(|device| device.delay.for_target(&self.attempt_log.target, self.jitter))
            .max()
            .unwrap_or_default();
        if level == 0 { own + extra } else { own }
    }

    fn history_effect(&self, now: Moment, outcome: Outcome) -> Effect {
        let took = now.since(self.started_at);
        Effect::Note(self.requests.history_entry(&self.attempt_log.target, outcome, took))
    }
}
