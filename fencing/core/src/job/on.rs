//! Powers the target on, after fencing or on request.

use std::collections::BTreeSet;

use rota_ids::{Moment, NodeId, NodeName};

use super::{FencingJob, State};
use crate::device::{Device, DeviceId};
use crate::fencer::Effect;
use crate::history::Outcome;
use crate::leg::{Leg, Surroundings};
use crate::request::{Action, Wish};

impl FencingJob {
    /// Powers on every device that powered the target off, including those of failed levels. A supply that stayed off
    /// would go unnoticed until the other one failed.
    pub(super) fn switch_on_again(
        &mut self,
        level: usize,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let of_level = self.levels.get(level).into_iter().flatten().cloned();
        let devices: BTreeSet<DeviceId> =
            of_level.chain(std::mem::take(&mut self.off).into_keys()).collect();
        self.enter_turning_on(&devices, now, around, todo);
    }

    /// Powers on all of the target's devices, because it may be unknown which of them powered it off.
    pub(super) fn switch_on(
        &mut self,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let devices: BTreeSet<DeviceId> = self.levels.iter().flatten().cloned().collect();
        self.enter_turning_on(&devices, now, around, todo);
    }

    /// Restores the supplies that an abandoned job switched off, because the host may still be running on another.
    pub(super) fn put_back(&mut self, around: &mut Surroundings<'_>, todo: &mut Vec<Effect>) {
        let off = std::mem::take(&mut self.off);
        if self.requests.stay_off() {
            return;
        }
        for (id, executor) in off {
            let Some(device) = around.device(&id).filter(|d| d.switches_on_again()).cloned() else {
                continue;
            };
            todo.extend(on_by_the_way(&device, executor, &self.ledger.target, around));
        }
    }

    fn enter_turning_on(
        &mut self,
        devices: &BTreeSet<DeviceId>,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        // A manual "on" also uses unfencing devices and those with `pcmk_reboot_action=off`.
        let by_hand = self.requests.iter().any(|r| r.wish == Wish::On && r.anew);
        let is_able = |id: &&DeviceId| {
            let device = around.device(id);
            device.is_none_or(|d| d.switches_on_again() || by_hand && (d.unfences || d.stays_off))
        };
        let able = devices.iter().filter(is_able);
        let legs: Vec<Leg> = able.map(|id| Leg::new(id.clone(), Action::On)).collect();
        if legs.is_empty() && self.requests.on_wanted() {
            self.ledger.note("no fence device is configured for this node".into());
            todo.push(self.note(now, Outcome::OnFailed { why: self.ledger.summary() }));
            return self.enter_ended();
        }
        self.ledger.reasons.clear();
        self.state = State::TurningOn { legs };
        self.drive_turning_on(now, around, todo);
    }

    pub(super) fn drive_turning_on(
        &mut self,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let off_wanted = self.requests.off_wanted();
        let State::TurningOn { legs } = &mut self.state else { return };
        let of_level =
            |level: &Vec<DeviceId>| legs.iter().filter(|leg| level.contains(&leg.device)).count();
        let is_single = self.levels.iter().all(|level| of_level(level) < 2);
        for leg in legs.iter_mut() {
            // Once "off" is wanted again, no further "on" is begun.
            if !off_wanted || leg.running_on().is_some() {
                leg.advance(now, &mut self.ledger, around, todo);
            }
        }
        let running = legs.iter().any(|leg| leg.running_on().is_some());
        // With several supplies, wait for a running "on", which could undo one "off" while the other is verified. With
        // one supply, any confirmed "off" ends the incarnation.
        if off_wanted && (is_single || !running) {
            self.ledger.cancel(Action::On, todo);
            return self.enter_round(now, around, todo);
        }
        if legs.iter().all(|leg| leg.is_done() || leg.has_failed()) {
            let outcome = if legs.iter().all(Leg::is_done) {
                Outcome::TurnedOn
            } else {
                Outcome::OnFailed { why: self.ledger.summary() }
            };
            if !legs.is_empty() {
                todo.push(self.note(now, outcome));
            }
            self.enter_ended();
        }
    }
}

/// A power-on whose result is ignored.
pub(super) fn on_by_the_way(
    device: &Device,
    executor: NodeId,
    target: &NodeName,
    around: &mut Surroundings<'_>,
) -> Option<Effect> {
    Some(Effect::Run {
        attempt: around.next_attempt(),
        executor,
        device: device.id.clone(),
        action: Action::On,
        target: target.clone(),
        plug: device.targets.plug(target)?,
        timeout: device.timeouts.on,
    })
}
