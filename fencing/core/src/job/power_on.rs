//! Powers the target on, after fencing or on request.

use std::collections::BTreeSet;

use rota_types::{Moment, NodeId, NodeName};

use super::{FencingJob, State};
use crate::device::{Device, DeviceId};
use crate::device_task::{DeviceTask, JobContext};
use crate::fencer::Effect;
use crate::history::Outcome;
use crate::request::{Action, FenceGoal};

impl FencingJob {
    /// Powers on every device that powered the target off, including those of failed levels. A supply that stayed off
    /// would go unnoticed until the other one failed.
    pub(super) fn power_on_after_fencing(
        &mut self,
        level: usize,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let of_level = self.levels.get(level).into_iter().flatten().cloned();
        let devices: BTreeSet<DeviceId> =
            of_level.chain(std::mem::take(&mut self.powered_off_by).into_keys()).collect();
        self.enter_turning_on(&devices, now, context, effects);
    }

    /// Powers on all of the target's devices, because it may be unknown which of them powered it off.
    pub(super) fn power_on_all(
        &mut self,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let devices: BTreeSet<DeviceId> = self.levels.iter().flatten().cloned().collect();
        self.enter_turning_on(&devices, now, context, effects);
    }

    /// Restores the supplies that an abandoned job switched off, because the host may still be running on another.
    pub(super) fn restore_power(
        &mut self,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let off = std::mem::take(&mut self.powered_off_by);
        if self.requests.must_stay_off() {
            return;
        }
        for (id, executor) in off {
            let Some(device) = context.device(&id).filter(|d| d.powers_on_in_reboot()).cloned()
            else {
                continue;
            };
            effects.extend(best_effort_power_on(
                &device,
                executor,
                &self.attempt_log.target,
                context,
            ));
        }
    }

    fn enter_turning_on(
        &mut self,
        devices: &BTreeSet<DeviceId>,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        // A manual "on" also uses unfencing devices and those with `pcmk_reboot_action=off`.
        let is_manual = self.requests.iter().any(|r| r.goal == FenceGoal::On && r.must_repeat);
        let is_eligible = |id: &&DeviceId| {
            let device = context.device(id);
            device
                .is_none_or(|d| d.powers_on_in_reboot() || is_manual && (d.unfences || d.stays_off))
        };
        let eligible = devices.iter().filter(is_eligible);
        let tasks: Vec<DeviceTask> =
            eligible.map(|id| DeviceTask::new(id.clone(), Action::On)).collect();
        if tasks.is_empty() && self.requests.needs_power_on() {
            self.attempt_log.add_failure("no fence device is configured for this node".into());
            effects.push(
                self.history_effect(now, Outcome::OnFailed { why: self.attempt_log.summary() }),
            );
            return self.enter_ended();
        }
        self.attempt_log.failure_reasons.clear();
        self.state = State::TurningOn { tasks };
        self.drive_power_on(now, context, effects);
    }

    pub(super) fn drive_power_on(
        &mut self,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let off_wanted = self.requests.needs_power_off();
        let State::TurningOn { tasks } = &mut self.state else { return };
        let of_level = |level: &Vec<DeviceId>| {
            tasks.iter().filter(|task| level.contains(&task.device)).count()
        };
        let is_single = self.levels.iter().all(|level| of_level(level) < 2);
        for task in tasks.iter_mut() {
            // Start no further "on" action once a new power-off request is pending.
            if !off_wanted || task.running_on().is_some() {
                task.advance(now, &mut self.attempt_log, context, effects);
            }
        }
        let running = tasks.iter().any(|task| task.running_on().is_some());
        // With several supplies, wait for a running "on", which could undo one "off" while the other is verified. With
        // one supply, any confirmed "off" ends the incarnation.
        if off_wanted && (is_single || !running) {
            self.attempt_log.cancel(Action::On, effects);
            return self.start_round(now, context, effects);
        }
        if tasks.iter().all(|task| task.is_done() || task.has_failed()) {
            let outcome = if tasks.iter().all(DeviceTask::is_done) {
                Outcome::TurnedOn
            } else {
                Outcome::OnFailed { why: self.attempt_log.summary() }
            };
            if !tasks.is_empty() {
                effects.push(self.history_effect(now, outcome));
            }
            self.enter_ended();
        }
    }
}

/// A power-on whose result is ignored.
pub(super) fn best_effort_power_on(
    device: &Device,
    executor: NodeId,
    target: &NodeName,
    context: &mut JobContext<'_>,
) -> Option<Effect> {
    Some(Effect::Run {
        attempt: context.next_attempt(),
        executor,
        device: device.id.clone(),
        action: Action::On,
        target: target.clone(),
        plug: device.targets.plug(target)?,
        timeout: device.timeouts.on,
    })
}
