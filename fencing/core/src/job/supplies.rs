//! Power supplies that were each confirmed off may never have been off at the same time.
//!
//! A stray "on" can arrive between the two, from a job that was just cancelled or from an executor that has lost
//! contact with the leader. A partitioned or hung host would then survive unnoticed. All supplies are therefore
//! switched off twice, and one stray "on" can spoil only one of the passes.

use rota_ids::Moment;

use super::FencingJob;
use crate::device::{Device, DeviceId};
use crate::fencer::Effect;
use crate::leg::Surroundings;

impl FencingJob {
    /// Handles a level whose devices have all confirmed. Several supplies get a second pass, which is quick for those
    /// that are still off.
    pub(super) fn all_have_answered(
        &mut self,
        level: usize,
        now: Moment,
        around: &mut Surroundings<'_>,
        todo: &mut Vec<Effect>,
    ) {
        let is_supply = |id: &&DeviceId| around.device(id).is_some_and(Device::switches_on_again);
        let supplies: Vec<DeviceId> =
            self.levels[level].iter().filter(is_supply).cloned().collect();
        if supplies.len() < 2 || self.asked_twice == Some(level) {
            return self.believe(level, now, around, todo);
        }
        self.asked_twice = Some(level);
        self.proofs.retain(|id, _| !supplies.contains(id));
        self.ledger.outstanding.retain(|_, attempt| !supplies.contains(&attempt.device));
        self.enter_trying(level, now, around, todo);
    }
}
