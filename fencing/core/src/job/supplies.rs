//! Supplies that were seen off one long after the other may never have been off together.
//!
//! Who has switched one off for a reboot and loses its leader switches it on again by itself. The host lives on by
//! that one when the slow one goes off, and nobody hears it: it is cut off.

use rota_ids::Moment;

use super::FencingJob;
use crate::device::{Device, DeviceId};
use crate::fencer::Effect;
use crate::leg::Surroundings;
use crate::limits::SUPPLIES_WITHIN;

impl FencingJob {
    /// Every device of a level has shown the target off. Where supplies took long for it they are asked once more:
    /// what is off already answers soon, and what is on again goes off while the slow one is.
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
        let mut proofs = supplies.iter().filter_map(|id| self.proofs.get(id));
        let took_long = proofs.any(|found| now.since(found.began) > SUPPLIES_WITHIN);
        if supplies.len() < 2 || !took_long || self.asked_twice == Some(level) {
            return self.believe(level, now, around, todo);
        }
        self.asked_twice = Some(level);
        self.proofs.retain(|id, _| !supplies.contains(id));
        self.ledger.outstanding.retain(|_, attempt| !supplies.contains(&attempt.device));
        self.enter_trying(level, now, around, todo);
    }
}
