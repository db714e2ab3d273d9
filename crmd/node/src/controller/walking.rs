//! Advances the current transition and the remainders of earlier ones.

use rota_transition::executor::{Effect as Step, Input as StepInput};
use rota_transition::{AbortReason, ActionId};

use crate::event::Effect;
use crate::story::Story;

use super::in_flight::Remainder;
use super::throttle::QuorumGuard;
use super::{Controller, Desk, Place};

impl Controller {
    /// Advances the current transition.
    pub(super) fn walk(&mut self, input: StepInput, desk: &mut Desk<'_>) {
        let guard = QuorumGuard::of(self, desk.state);
        let Some(mut executor) = self.executor.take() else { return };
        let mut steps = Vec::new();
        executor.set_burden(self.burden(desk.state));
        let holds = self.holds(guard, self.carried.len(), self.transition, desk);
        let targets = self.to_be_asked(&executor, desk.state);
        executor.step_holding(input, &|one| targets.hold(one) || holds.hold(one), &mut steps);
        let held = holds.held_by_brake();
        drop(holds);
        self.throttle.note(held);
        self.executor = Some(executor);
        self.carry_out(self.transition, &steps, desk);
    }

    /// Advances the transition that an action belongs to.
    pub(super) fn walk_at(
        &mut self,
        place: Place,
        input: fn(ActionId) -> StepInput,
        desk: &mut Desk<'_>,
    ) {
        if place.transition == self.transition && self.executor.is_some() {
            self.walk(input(place.action), desk);
            // A remainder may have waited for this.
            if !self.carried.is_empty() {
                self.go_on(desk);
            }
            return;
        }
        self.walk_rest(place.transition, |rest| rest.id_now(place.action).map(input), desk);
        self.go_on(desk);
    }

    /// Advances a remainder. Actions that conflict with older remainders wait for them.
    pub(super) fn walk_rest(
        &mut self,
        transition: u64,
        input: impl FnOnce(&Remainder) -> Option<StepInput>,
        desk: &mut Desk<'_>,
    ) {
        let Some(at) = self.carried.iter().position(|rest| rest.is_of(transition)) else { return };
        let mut rest = self.carried.remove(at);
        let mut steps = Vec::new();
        if let Some(input) = input(&rest) {
            let holds = self.holds(QuorumGuard::of(self, desk.state), at, transition, desk);
            rest.executor.step_holding(input, &|action| holds.hold(action), &mut steps);
            let held = holds.held_by_brake();
            drop(holds);
            self.throttle.note(held);
        }
        self.carried.insert(at, rest);
        self.carry_out(transition, &steps, desk);
    }

    /// Starts all actions that are no longer held.
    pub(super) fn go_on(&mut self, desk: &mut Desk<'_>) {
        self.throttle.forget_what_is_held();
        self.send_missed_notifications(desk);
        let rests: Vec<u64> = self.carried.iter().map(Remainder::transition).collect();
        for transition in rests {
            self.walk_rest(transition, |_| Some(StepInput::Begin), desk);
        }
        self.let_go_of_what_ended();
        self.walk(StepInput::Begin, desk);
    }

    fn carry_out(&mut self, transition: u64, steps: &[Step], desk: &mut Desk<'_>) {
        for step in steps {
            match step {
                Step::Perform(action) => {
                    if let Some((action, place)) = self.action_in(transition, *action) {
                        self.perform(&action, place, desk);
                    }
                }
                Step::Finished { complete } if transition == self.transition => {
                    let complete = *complete;
                    desk.todo.push(Effect::Tale(Story::Finished { transition, complete }));
                    if complete && self.stale.is_none() {
                        self.dispatcher.forget_refusals();
                    }
                    let fenced = self.fenced_for_it.take();
                    // The scheduler run in progress covers both cases.
                    if self.planning.is_some() {
                        continue;
                    }
                    if let Some(node) = fenced {
                        self.stale.get_or_insert(AbortReason::Fenced(node));
                    } else if self.leaves_something(&desk.state.cib) {
                        self.stale.get_or_insert(AbortReason::Status);
                    }
                }
                Step::Finished { .. } => {}
            }
        }
    }
}
