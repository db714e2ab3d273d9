//! Supplies that were each seen off may never have been off together.
//!
//! An "on" may come between the two: of a fencing that was called off a moment ago, or from whoever drove the first
//! one and hears no leader. The host lives on by that supply, and nobody hears it: it is cut off, or hangs. So all
//! are switched off twice; one such "on" spoils one of the two turns.

use rota_ids::Moment;

use super::FencingJob;
use crate::device::{Device, DeviceId};
use crate::fencer::Effect;
use crate::leg::Surroundings;

impl FencingJob {
    /// Every device of a level has shown the target off. Supplies are asked once more: what is off already
    /// answers soon, and what is on again goes off while the other one is.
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
