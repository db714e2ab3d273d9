//! Runs a level's evacuation devices, such as `fence_compute`, after its other devices have fenced the target.
//!
//! The fencing is confirmed only when they have succeeded, so a new DC repeats an evacuation that was interrupted.

use rota_types::Moment;

use super::{FencingJob, State};
use crate::device_task::{DeviceTask, JobContext};
use crate::fencer::Effect;
use crate::request::Action;

impl FencingJob {
    pub(super) fn enter_evacuating(
        &mut self,
        level: usize,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let devices = self.levels[level].iter().filter(|id| context.is_evacuator(id));
        let tasks = devices.map(|id| DeviceTask::new(id.clone(), Action::Off)).collect();
        (self.state, self.is_evacuating) = (State::Trying { level, tasks }, true);
        self.drive_evacuation(now, context, effects);
    }

    /// Runs the devices in their configured order: `fence_evacuate` needs `fence_compute` to mark the host as down.
    pub(super) fn drive_evacuation(
        &mut self,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let State::Trying { level, ref mut tasks } = self.state else { return };
        let Some(task) = tasks.iter_mut().find(|task| !task.is_done()) else {
            return self.enter_confirmed(level, now, context, effects);
        };
        task.advance(now, &mut self.attempt_log, context, effects);
        if task.has_failed() {
            // Drop the level for this round, or a later level with the same power device would complete it again.
            self.levels.remove(level);
            self.proofs.clear();
            self.second_pass_level = None;
            self.enter_trying(level, now, context, effects);
        }
    }
}
