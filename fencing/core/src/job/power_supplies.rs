//! Switches redundant power supplies off twice: separate confirmations do not prove they were off together.
//!
//! A stray "on" can arrive between two supplies' confirmations, from a job that was just cancelled or from an executor
//! that has lost contact with the leader. A partitioned or hung host would then survive unnoticed. One stray "on" can
//! spoil only one of the two passes.

use rota_types::Moment;

use super::FencingJob;
use crate::device::{Device, DeviceId};
use crate::device_task::JobContext;
use crate::fencer::Effect;

impl FencingJob {
    /// Handles a level whose devices have all confirmed. Several supplies get a second pass, which is quick for those
    /// that are still off.
    pub(super) fn handle_level_confirmed(
        &mut self,
        level: usize,
        now: Moment,
        context: &mut JobContext<'_>,
        effects: &mut Vec<Effect>,
    ) {
        let is_supply =
            |id: &&DeviceId| context.device(id).is_some_and(Device::powers_on_in_reboot);
        let supplies: Vec<DeviceId> =
            self.levels[level].iter().filter(is_supply).cloned().collect();
        if supplies.len() < 2 || self.second_pass_level == Some(level) {
            return self.accept_level_if_silent(level, now, context, effects);
        }
        self.second_pass_level = Some(level);
        self.proofs.retain(|id, _| !supplies.contains(id));
        self.attempt_log.outstanding.retain(|_, attempt| !supplies.contains(&attempt.device));
        self.enter_trying(level, now, context, effects);
    }
}
