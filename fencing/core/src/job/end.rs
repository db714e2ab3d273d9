//! Ends a job on a confirmation, from a device or from outside, or on withdrawal.

use rota_ids::{Incarnation, Moment, Text};

use super::{FencingJob, State};
use crate::fencer::Effect;
use crate::history::Outcome;
use crate::leg::Surroundings;
use crate::proof::{Proof, Verdict};
use crate::request::{Action, Request};

impl FencingJob {
    /// Handles a manual confirmation of this incarnation, or of every one.
    pub(super) fn vouched_for(
        &mut self,
        life: Option<Incarnation>,
        who: Text,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let ends = |asked: Option<Incarnation>| match (life, asked) {
            (Some(life), Some(asked)) => life.boot == asked.boot,
            (None, _) | (_, None) => true,
        };
        self.settle(now, &Proof::Administrator { who }, ends, todo);
        self.leave_if_satisfied(now, around, todo);
    }

    /// The target is seen under this boot.
    pub(super) fn reborn(
        &mut self,
        seen: Incarnation,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let ends = |old: Option<Incarnation>| old.is_some_and(|o| seen.boot.ends(o.boot));
        self.settle(now, &Proof::NewBoot { seen }, ends, todo);
        self.leave_if_satisfied(now, around, todo);
    }

    /// Handles watchdog fencing. The verdict is already in the Raft log, so only the history entries are emitted.
    pub(super) fn waited(
        &mut self,
        proof: &Proof,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let mut said = Vec::new();
        self.settle(now, proof, |_| true, &mut said);
        todo.extend(said.into_iter().filter(|effect| matches!(effect, Effect::Note(_))));
        self.leave_if_satisfied(now, around, todo);
    }

    /// Emits a verdict for every incarnation that the proof covers, and removes their requests.
    pub(super) fn settle(
        &mut self,
        now: Moment,
        proof: &Proof,
        ends: impl Fn(Option<Incarnation>) -> bool,
        todo: &mut Vec<Effect>,
    ) {
        let target = &self.ledger.target;
        for (incarnation, settled) in self.requests.settle(ends) {
            let verdict = Verdict::new(target.clone(), incarnation, proof.clone());
            todo.push(Effect::Proven(verdict));
            let about: Vec<&Request> = settled.iter().collect();
            let outcome = Outcome::Proven(proof.clone());
            let took = now.since(self.began);
            todo.push(Effect::Note(self.requests.entry_about(&about, target, outcome, took)));
        }
    }

    /// Ends the job if an external confirmation has satisfied all requests. The power-on phase is skipped.
    fn leave_if_satisfied(
        &mut self,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        match &self.state {
            State::Delaying { .. } | State::Trying { .. } | State::Exhausted { .. } => {
                if !self.requests.off_wanted() {
                    self.ledger.cancel(Action::Off, todo);
                    if self.requests.is_empty() {
                        self.put_back(around, todo);
                        self.enter_ended();
                    } else {
                        self.withdraw(now, around, todo);
                    }
                }
            }
            State::TurningOn { .. } | State::Ended => {}
        }
    }

    pub(super) fn withdraw(
        &mut self,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        self.put_back(around, todo);
        self.ledger.cancel(Action::Off, todo);
        self.ledger.cancel(Action::On, todo);
        if !self.requests.is_empty() {
            todo.push(self.note(now, Outcome::Withdrawn));
        }
        self.enter_ended();
    }
}
