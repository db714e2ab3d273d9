//! Handles a target that still sends heartbeats after a device reported it off, which means that the device controls
//! another host.

use rota_ids::Moment;

use super::on::on_by_the_way;
use super::{FencingJob, State};
use crate::agents;
use crate::device::DeviceId;
use crate::fencer::Effect;
use crate::leg::Surroundings;
use crate::looks::Looks;

/// A level that has reported the target off while it is still sending heartbeats.
#[derive(Clone, Copy, Debug)]
pub(super) struct Doubt {
    level: usize,
    looks: Looks,
}

impl FencingJob {
    /// Accepts a level's result if the target is silent or soon falls silent.
    pub(super) fn believe(
        &mut self,
        level: usize,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        if !self.is_doubtful(level, around) {
            self.doubt = None;
            return self.enter_proven(level, now, around, todo);
        }
        let known = self.doubt.filter(|doubt| doubt.level == level);
        let mut doubt = known.unwrap_or_else(|| Doubt { level, looks: Looks::begin(now) });
        let is_certain = doubt.looks.take(now);
        self.doubt = Some(doubt).filter(|_| !is_certain);
        self.state = State::Trying { level, legs: Vec::new() };
        match is_certain {
            true => self.disbelieve(level, now, around, todo),
            false => todo.push(Effect::WakeAt(doubt.looks.next())),
        }
    }

    /// Rechecks a doubted result, and returns whether there was one.
    pub(super) fn is_in_doubt(
        &mut self,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) -> bool {
        let Some(doubt) = self.doubt else { return false };
        self.believe(doubt.level, now, around, todo);
        true
    }

    /// Whether heartbeats contradict the level's result. They are expected after fabric fencing.
    fn is_doubtful(&self, level: usize, around: &Surroundings<'_>) -> bool {
        let leaves_on = |id: &DeviceId| {
            around.device(id).is_some_and(|d| d.unfences || agents::hears_a_crash(&d.agent))
        };
        let mut devices = self.levels.get(level).into_iter().flatten();
        around.heard.contains(&self.ledger.target) && !devices.any(leaves_on)
    }

    /// Withdraws the job but keeps checking a doubted device, or the next request would power off the wrong host again.
    pub(super) fn call_off(
        &mut self,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        if let Some(doubt) = self.doubt.take() {
            for id in self.levels.get(doubt.level).into_iter().flatten() {
                let device = around.device(id).filter(|_| self.proofs.contains_key(id)).cloned();
                if let Some(device) = device {
                    around.strangers.suspect(&self.ledger.target, device, doubt.looks);
                }
            }
        }
        self.withdraw(now, around, todo);
    }

    /// Rejects the level's result and powers on whatever it switched off. Its devices are not used for this target
    /// again until they are reconfigured or fencing is requested manually, because each use would power off a healthy
    /// host.
    fn disbelieve(
        &mut self,
        level: usize,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        for id in self.levels.get(level).cloned().unwrap_or_default() {
            let Some(found) = self.proofs.remove(&id) else { continue };
            self.off.remove(&id);
            let Some(device) = around.device(&id).cloned() else { continue };
            todo.extend(on_by_the_way(&device, found.by.executor, &self.ledger.target, around));
            around.strangers.add(&self.ledger.target, device);
        }
        self.note_strangers(around);
        self.enter_next_level(level + 1, now, around, todo);
    }

    /// Removes the levels with a device that controls the wrong host.
    pub(super) fn leave_out_strangers(&mut self, around: &Surroundings<'_>) {
        self.note_strangers(around);
        let target = &self.ledger.target;
        let is_stranger = |id: &DeviceId| around.strangers.includes(target, id);
        self.levels.retain(|level| !level.iter().any(is_stranger));
    }

    fn note_strangers(&mut self, around: &Surroundings<'_>) {
        for reason in around.strangers.reasons(&self.ledger.target) {
            if !self.ledger.reasons.iter().any(|known| known.as_str() == reason) {
                self.ledger.note(reason);
            }
        }
    }
}
