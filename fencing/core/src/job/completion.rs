//! Ends a job on a confirmation, from a device or from outside, or on withdrawal.

use rota_types::{Incarnation, Moment, Text};

use super::{FencingJob, State};
use crate::device_task::JobContext;
use crate::fencer::Effect;
use crate::history::Outcome;
use crate::proof::{Proof, Verdict};
use crate::request::{Action, Request};

impl FencingJob {
    /// Handles a manual confirmation of this incarnation, or of every one.
    pub(super) fn handle_manual_confirmation(
        &mut self,
        confirmed: Option<Incarnation>,
        confirmed_by: Text,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let covers = |requested: Option<Incarnation>| match (confirmed, requested) {
            (Some(confirmed), Some(requested)) => confirmed.boot == requested.boot,
            (None, _) | (_, None) => true,
        };
        self.emit_verdicts(now, &Proof::Administrator { who: confirmed_by }, covers, effects);
        self.end_if_satisfied(now, context, effects);
    }

    /// Confirms the fencing of the target's earlier boots, because it was seen alive in the boot `current`.
    pub(super) fn handle_new_boot(
        &mut self,
        current: Incarnation,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let covers =
            |old: Option<Incarnation>| old.is_some_and(|o| current.boot.is_reboot_of(o.boot));
        self.emit_verdicts(now, &Proof::NewBoot { seen: current }, covers, effects);
        self.end_if_satisfied(now, context, effects);
    }

    /// Handles watchdog fencing. The confirmation is already in the Raft log, so only history entries are emitted.
    pub(super) fn handle_watchdog_expiry(
        &mut self,
        proof: &Proof,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let mut emitted = Vec::new();
        self.emit_verdicts(now, proof, |_| true, &mut emitted);
        effects.extend(emitted.into_iter().filter(|effect| matches!(effect, Effect::Note(_))));
        self.end_if_satisfied(now, context, effects);
    }

    /// Emits a fencing confirmation for every incarnation that `proof` covers, and removes their requests.
    pub(super) fn emit_verdicts(
        &mut self,
        now: Moment,
        proof: &Proof,
        covers: impl Fn(Option<Incarnation>) -> bool,
        effects: &mut Vec<Effect>,
    ) {
        let target = &self.attempt_log.target;
        for (incarnation, settled) in self.requests.take_completed(covers) {
            let verdict = Verdict::new(target.clone(), incarnation, proof.clone());
            effects.push(Effect::Proven(verdict));
            let requests: Vec<&Request> = settled.iter().collect();
            let outcome = Outcome::Proven(proof.clone());
            let took = now.since(self.started_at);
            effects.push(Effect::Note(
                self.requests.history_entry_for(&requests, target, outcome, took),
            ));
        }
    }

    /// Ends the job if an external confirmation has satisfied all requests. The power-on phase is skipped.
    fn end_if_satisfied(
        &mut self,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        match &self.state {
            State::Delaying { .. } | State::Trying { .. } | State::Exhausted { .. } => {
                if !self.requests.needs_power_off() {
                    self.attempt_log.cancel(Action::Off, effects);
                    if self.requests.is_empty() {
                        self.restore_power(context, effects);
                        self.enter_ended();
                    } else {
                        self.withdraw(now, context, effects);
                    }
                }
            }
            State::TurningOn { .. } | State::Ended => {}
        }
    }

    pub(super) fn withdraw(
        &mut self,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        self.restore_power(context, effects);
        self.attempt_log.cancel(Action::Off, effects);
        self.attempt_log.cancel(Action::On, effects);
        if !self.requests.is_empty() {
            effects.push(self.history_effect(now, Outcome::Withdrawn));
        }
        self.enter_ended();
    }
}
