//! Handles a target that still sends heartbeats after a device reported it off, which means that the device controls
//! another host.

use rota_types::Moment;

use super::power_on::best_effort_power_on;
use super::{FencingJob, State};
use crate::agents;
use crate::device::DeviceId;
use crate::device_task::JobContext;
use crate::fencer::Effect;
use crate::post_fence_check::PostFenceChecks;

/// A level that has reported the target off while it is still sending heartbeats.
#[derive(Clone, Copy, Debug)]
pub(super) struct DisputedLevel {
    level: usize,
    checks: PostFenceChecks,
}

impl FencingJob {
    /// Accepts a level's result if the target is silent or soon falls silent.
    pub(super) fn accept_level_if_silent(
        &mut self,
        level: usize,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        if !self.is_level_disputed(level, context) {
            self.disputed_level = None;
            return self.enter_evacuating(level, now, context, effects);
        }
        let known = self.disputed_level.filter(|dispute| dispute.level == level);
        let mut dispute =
            known.unwrap_or_else(|| DisputedLevel { level, checks: PostFenceChecks::start(now) });
        let is_certain = dispute.checks.count_down(now);
        self.disputed_level = Some(dispute).filter(|_| !is_certain);
        self.state = State::Trying { level, tasks: Vec::new() };
        match is_certain {
            true => self.reject_level(level, now, context, effects),
            false => effects.push(Effect::WakeAt(dispute.checks.next_check_at())),
        }
    }

    /// Rechecks a power-off that heartbeats contradict. Returns whether there was such a result.
    pub(super) fn recheck_disputed_level(
        &mut self,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) -> bool {
        let Some(dispute) = self.disputed_level else { return false };
        self.accept_level_if_silent(dispute.level, now, context, effects);
        true
    }

    /// Whether heartbeats contradict the level's result. They are expected after fabric fencing.
    fn is_level_disputed(&self, level: usize, context: &JobContext<'_>) -> bool {
        let leaves_on = |id: &DeviceId| {
            context.device(id).is_some_and(|d| d.unfences || agents::is_kdump_agent(&d.agent))
        };
        let mut devices =
            self.levels.get(level).into_iter().flatten().filter(|id| !context.is_auxiliary(id));
        context.heard.contains(&self.attempt_log.target) && !devices.any(leaves_on)
    }

    /// Withdraws the job, but keeps checking a device whose power-off was contradicted by heartbeats. Otherwise the
    /// next request would power off the wrong host again.
    pub(super) fn cancel(
        &mut self,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        if let Some(dispute) = self.disputed_level.take() {
            for id in self.levels.get(dispute.level).into_iter().flatten() {
                let device = context.device(id).filter(|_| self.proofs.contains_key(id)).cloned();
                if let Some(device) = device {
                    context.wrong_targets.add_suspected(
                        &self.attempt_log.target,
                        device,
                        dispute.checks,
                    );
                }
            }
        }
        self.withdraw(now, context, effects);
    }

    /// Rejects the level's result and powers on whatever it switched off. Its devices are not used for this target
    /// again until they are reconfigured or fencing is requested manually, because each use would power off a healthy
    /// host.
    fn reject_level(
        &mut self,
        level: usize,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        for id in self.levels.get(level).cloned().unwrap_or_default() {
            let Some(found) = self.proofs.remove(&id) else { continue };
            self.powered_off_by.remove(&id);
            let Some(device) = context.device(&id).cloned() else { continue };
            effects.extend(best_effort_power_on(
                &device,
                found.proof.executor,
                &self.attempt_log.target,
                context,
            ));
            context.wrong_targets.add_confirmed(&self.attempt_log.target, device);
        }
        self.record_wrong_targets(context);
        self.enter_next_level(level + 1, now, context, effects);
    }

    /// Removes the levels with a device that controls the wrong host.
    pub(super) fn drop_wrong_target_levels(&mut self, context: &JobContext<'_>) {
        self.record_wrong_targets(context);
        let target = &self.attempt_log.target;
        let is_wrong_target = |id: &DeviceId| context.wrong_targets.contains(target, id);
        self.levels.retain(|level| !level.iter().any(is_wrong_target));
    }

    fn record_wrong_targets(&mut self, context: &JobContext<'_>) {
        for reason in context.wrong_targets.exclusion_reasons(&self.attempt_log.target) {
            if !self.attempt_log.failure_reasons.iter().any(|known| known.as_str() == reason) {
                self.attempt_log.add_failure(reason);
            }
        }
    }
}
