//! The fencing of one target, from the first request to the confirmation, followed by a power-on if all requests are
//! reboots.

mod doubt;
mod end;
mod on;
mod phase;
mod supplies;

use std::collections::BTreeMap;
use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeId, NodeName, Text};

use crate::device::DeviceId;
use crate::fencer::Effect;
use crate::history::Outcome;
use crate::leg::{Attempt, AttemptId, Ledger, Leg, Surroundings};
use crate::limits::{RETRY_FIRST, RETRY_MAX};
use crate::merge::Requests;
use crate::plan;
use crate::proof::{DeviceProof, Proof, Reply};
use crate::request::{Action, Chance, Request};

use doubt::Doubt;
pub use phase::Phase;

/// An input to a job.
#[derive(Clone, Debug)]
pub enum JobEvent {
    /// One more request for this target.
    Asked(Request, Chance),
    /// A device answered.
    Replied(AttemptId, Reply),
    /// Time has passed.
    Woken,
    /// The devices, topology or nodes have changed.
    Changed,
    /// An administrator confirms that this incarnation, or every one, is off.
    Confirmed(Option<Incarnation>, Text),
    /// The target was seen alive under this boot.
    Reborn(Incarnation),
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
    Trying { level: usize, legs: Vec<Leg> },
    /// Every level failed. The target stays unclean; the next round begins at `retry_at`.
    Exhausted { retry_at: Moment },
    /// Powering on, best effort, after the confirmation or for an "on" request.
    TurningOn { legs: Vec<Leg> },
    /// Nothing left to do.
    Ended,
}

struct Found {
    by: DeviceProof,
    seen: u64,
}

/// The job for one target. All requests for it are merged here.
pub struct FencingJob {
    began: Moment,
    chance: Chance,
    requests: Requests,
    levels: Vec<Vec<DeviceId>>,
    proofs: BTreeMap<DeviceId, Found>,
    /// The devices that have powered the target off and not on again, with their executors.
    off: BTreeMap<DeviceId, NodeId>,
    doubt: Option<Doubt>,
    /// The level whose power supplies are in their second pass in this round.
    asked_twice: Option<usize>,
    ledger: Ledger,
    state: State,
}

impl FencingJob {
    /// A job without requests; give it [`JobEvent::Asked`] next.
    pub fn new(target: NodeName, now: Moment, stays_off: bool) -> Self {
        let mut requests = Requests::default();
        if stays_off {
            requests.leave_off();
        }
        Self {
            began: now,
            chance: Chance::default(),
            requests,
            levels: Vec::new(),
            proofs: BTreeMap::new(),
            off: BTreeMap::new(),
            doubt: None,
            asked_twice: None,
            ledger: Ledger::new(target),
            state: State::Exhausted { retry_at: now },
        }
    }

    /// Advances the job by one event and says what must now be done.
    pub fn step(
        &mut self,
        now: Moment,
        event: JobEvent,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        use JobEvent::{Asked, Changed, Confirmed, Reborn, Replied, Waited, Withdrawn, Woken};
        use State::{Delaying, Ended, Exhausted, Trying, TurningOn};
        match (&self.state, event) {
            // Duplicate requests are merged. A new one ends the backoff of an exhausted job.
            (Delaying { .. } | Trying { .. }, Asked(request, _)) => {
                self.join(request);
            }
            (Exhausted { .. }, Asked(request, chance)) => {
                self.chance = chance;
                if self.join(request) {
                    self.enter_round(now, around, todo);
                }
            }
            (TurningOn { .. }, Asked(request, _)) => {
                if self.join(request) {
                    self.drive_turning_on(now, around, todo);
                }
            }

            // A late confirmation counts, whichever attempt it comes from.
            (
                Delaying { .. } | Trying { .. } | Exhausted { .. },
                Replied(id, Reply::ProvenOff { how }),
            ) => self.proof_arrived(id, how, now, around, todo),
            (Trying { .. } | TurningOn { .. }, Replied(id, reply)) => {
                self.reply_arrived(id, &reply, now, around, todo);
            }
            (Delaying { .. } | Exhausted { .. }, Replied(id, _)) => {
                self.ledger.outstanding.remove(&id);
            }

            (Delaying { level, until }, Woken) if now >= *until => {
                self.enter_trying(*level, now, around, todo);
            }
            (Exhausted { retry_at }, Woken) if now >= *retry_at => {
                self.enter_round(now, around, todo);
            }
            (Trying { .. }, Woken | Changed) => self.drive_trying(now, around, todo),
            (TurningOn { .. }, Woken | Changed) => self.drive_turning_on(now, around, todo),
            // What failed may work with other devices or from other nodes.
            (Exhausted { .. }, Changed) => self.enter_round(now, around, todo),
            // Ignore early wake-ups. A delayed job reads the devices when its delay ends.
            (Delaying { .. } | Exhausted { .. }, Woken) | (Delaying { .. }, Changed) => {}

            (Ended, Asked(..) | Replied(..) | Woken | Changed) => {}
            (Ended, Confirmed(..) | Reborn(..) | Waited(..) | Withdrawn) => {}

            // These apply in all other states.
            (_, Confirmed(life, who)) => self.vouched_for(life, who, now, around, todo),
            (_, Reborn(seen)) => self.reborn(seen, now, around, todo),
            (_, Waited(proof)) => self.waited(&proof, now, around, todo),
            (_, Withdrawn) => self.call_off(now, around, todo),
        }
    }

    // ---- entering states -------------------------------------------------------------------

    /// Starts a round at the first level, with the current devices and nodes.
    fn enter_round(&mut self, now: Moment, around: &mut Surroundings<'_>, todo: &mut Vec<Effect>) {
        self.ledger.round = self.ledger.round.saturating_add(1);
        self.ledger.reasons.clear();
        self.proofs.clear();
        (self.doubt, self.asked_twice) = (None, None);
        self.levels = plan::levels(&self.ledger.target, around);
        self.leave_out_strangers(around);
        if self.requests.off_wanted() {
            self.enter_delaying(0, now, around, todo);
        } else {
            self.switch_on(now, around, todo);
        }
    }

    fn enter_delaying(
        &mut self,
        level: usize,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let delay = self.delay_before(level, around);
        if delay.is_zero() {
            return self.enter_trying(level, now, around, todo);
        }
        let until = now + delay;
        self.state = State::Delaying { level, until };
        todo.push(Effect::WakeAt(until));
    }

    fn enter_trying(
        &mut self,
        level: usize,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let Some(devices) = self.levels.get(level) else {
            return self.enter_exhausted(now, around, todo);
        };
        let legs = devices.iter().map(|d| Leg::new(d.clone(), Action::Off)).collect();
        self.state = State::Trying { level, legs };
        self.drive_trying(now, around, todo);
    }

    fn enter_exhausted(&mut self, now: Moment, around: &Surroundings<'_>, todo: &mut Vec<Effect>) {
        if self.levels.is_empty() && self.ledger.reasons.is_empty() {
            self.ledger.note(
                "no fence device is configured for this node, or its device is disabled".into(),
            );
        }
        let doublings = self.ledger.failures.min(16);
        self.ledger.failures = self.ledger.failures.saturating_add(1);
        let usual = RETRY_FIRST.saturating_mul(1 << doublings).min(RETRY_MAX);
        let longer = around.pause.filter(|pause| self.ledger.failures >= pause.after);
        let retry_at = now + longer.map_or(usual, |pause| pause.lasts.max(usual));
        let why = self.ledger.summary();
        self.state = State::Exhausted { retry_at };
        let target = self.ledger.target.clone();
        todo.push(Effect::Exhausted { target, why: why.clone(), retry_at });
        todo.push(self.note(now, Outcome::Exhausted { why }));
        todo.push(Effect::WakeAt(retry_at));
    }

    /// Handles a level that has confirmed the power-off.
    fn enter_proven(
        &mut self,
        level: usize,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let found: Vec<&Found> =
            self.levels[level].iter().filter_map(|d| self.proofs.get(d)).collect();
        let seen = found.iter().map(|f| f.seen).min().unwrap_or(0);
        let devices = found.iter().map(|f| f.by.clone()).collect();
        if around.stays_off_after(&self.levels[level]) {
            self.requests.leave_off();
        }
        let covered = self.requests.boots_until(seen);
        let ends = |asked: Option<Incarnation>| covered.contains(&asked.map(|i| i.boot));
        self.ledger.cancel(Action::Off, todo);
        self.settle(now, &Proof::PoweredOff { devices }, ends, todo);
        if self.requests.off_wanted() {
            self.enter_round(now, around, todo);
        } else if self.requests.stay_off() {
            // "Off" overrides a concurrent "on" request.
            self.withdraw(now, around, todo);
        } else {
            self.switch_on_again(level, now, around, todo);
        }
    }

    fn enter_ended(&mut self) {
        self.requests.clear();
        self.state = State::Ended;
    }

    // ---- working -----------------------------------------------------------------------------

    fn drive_trying(&mut self, now: Moment, around: &mut Surroundings<'_>, todo: &mut Vec<Effect>) {
        let in_doubt =
            matches!(self.state, State::Trying { .. }) && self.is_in_doubt(now, around, todo);
        if in_doubt {
            return;
        }
        let State::Trying { level, legs } = &mut self.state else { return };
        // Run heuristics first, then all other devices at once, because power supplies must be off together.
        let (gates, others): (Vec<&mut Leg>, Vec<&mut Leg>) =
            legs.iter_mut().partition(|leg| around.only_permits(&leg.device));
        let is_permitted = gates.iter().all(|leg| leg.is_done());
        for leg in gates.into_iter().chain(others.into_iter().filter(|_| is_permitted)) {
            if self.proofs.contains_key(&leg.device) {
                leg.done(around);
            }
            leg.advance(now, &mut self.ledger, around, todo);
        }
        if legs.iter().any(Leg::has_failed) {
            let next = *level + 1;
            self.enter_next_level(next, now, around, todo);
        }
    }

    /// Goes on with the next level; its devices' own delay applies, the request's does not.
    fn enter_next_level(
        &mut self,
        level: usize,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        if level < self.levels.len() {
            self.enter_delaying(level, now, around, todo);
        } else {
            self.enter_exhausted(now, around, todo);
        }
    }

    fn proof_arrived(
        &mut self,
        id: AttemptId,
        how: Text,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let Some(attempt) = self.ledger.outstanding.get(&id).cloned() else { return };
        let Attempt { device, agent, executor, round, seen, action } = attempt;
        if around.only_permits(&device) {
            // An older release on the executor reports a heuristic's success as a confirmed power-off.
            return self.reply_arrived(id, &Reply::Works, now, around, todo);
        }
        self.ledger.outstanding.remove(&id);
        let proves = |device: &&DeviceId| !around.only_permits(device);
        // The supplies of a level must be off together, so their results count only in their own round. The result of a
        // single-device level counts in any round.
        let alone = self.levels.iter().any(|level| level.iter().filter(proves).eq([&device]));
        if action != Action::Off || !(alone || round == self.ledger.round) {
            return;
        }
        let by = DeviceProof { device: device.clone(), agent, executor, how };
        self.off.insert(device.clone(), executor);
        self.proofs.insert(device, Found { by, seen });
        let proven = |level: &Vec<DeviceId>| {
            let mut proving = level.iter().filter(proves).peekable();
            proving.peek().is_some() && proving.all(|device| self.proofs.contains_key(device))
        };
        match self.levels.iter().position(proven) {
            Some(level) => {
                self.release_legs(around);
                self.all_have_answered(level, now, around, todo);
            }
            None => self.drive_trying(now, around, todo),
        }
    }

    fn reply_arrived(
        &mut self,
        id: AttemptId,
        reply: &Reply,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        self.ledger.outstanding.remove(&id);
        let (State::Trying { legs, .. } | State::TurningOn { legs }) = &mut self.state else {
            return;
        };
        let on_is_goal = legs.first().is_some_and(|leg| leg.wants(Action::On));
        let Some(leg) = legs.iter_mut().find(|leg| leg.waits_for(id)) else { return };
        let is_permission = *reply == Reply::Works && around.only_permits(&leg.device);
        if is_permission || (on_is_goal && *reply == Reply::On) {
            leg.done(around);
        } else {
            leg.failed_once(reply, &mut self.ledger, around);
        }
        self.drive_trying(now, around, todo);
        self.drive_turning_on(now, around, todo);
    }

    fn release_legs(&mut self, around: &mut Surroundings<'_>) {
        if let State::Trying { legs, .. } | State::TurningOn { legs } = &mut self.state {
            legs.iter_mut().for_each(|leg| leg.done(around));
        }
    }

    // ---- requests ----------------------------------------------------------------------------

    /// Adds a request. Returns `false` for a duplicate.
    fn join(&mut self, request: Request) -> bool {
        let new = self.requests.join(request);
        self.ledger.seen = self.requests.newest();
        new
    }

    fn delay_before(&self, level: usize, around: &Surroundings<'_>) -> Duration {
        // Later rounds have no delay, because any fence race is already decided.
        let Some(extra) = self.requests.delay().filter(|_| self.ledger.round <= 1) else {
            return Duration::ZERO;
        };
        let devices = self.levels.get(level).into_iter().flatten();
        let own = devices
            .filter_map(|id| around.device(id))
            .map(|device| device.delay.before(&self.ledger.target, self.chance))
            .max()
            .unwrap_or_default();
        if level == 0 { own + extra } else { own }
    }

    fn note(&self, now: Moment, outcome: Outcome) -> Effect {
        let took = now.since(self.began);
        Effect::Note(self.requests.entry(&self.ledger.target, outcome, took))
    }
}
