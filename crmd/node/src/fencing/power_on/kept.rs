//! Saves pending power-ons in the runtime state before a device gets the power-off.
//!
//! Otherwise, one of two nodes whose daemon died after powering off its peer would restart without quorum, and all
//! resources would stay down.

use rota_ids::{Moment, WallTime};
use rota_replica::LogIndex;
use serde::{Deserialize, Serialize};

use super::{Owed, Stage};
use crate::limits::{ON_AGAIN_WITHIN_S, OWED_ON_PATIENCE, OWED_ON_RENEWED_S};
use crate::protocol::message::DeviceOrder;

/// The saved power-ons.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Kept {
    debts: Vec<KeptDebt>,
    /// When they were saved.
    at: WallTime,
    /// The applied index at that time. The log is replayed at each start, and earlier entries concern earlier fencing.
    applied: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct KeptDebt {
    order: Box<DeviceOrder>,
    /// The device had not confirmed the power-off.
    may_act: bool,
    stage: Stage,
    is_seen_to: bool,
}

impl Owed {
    /// Loads the state of an earlier incarnation. Old state is ignored, because the host may be under maintenance by
    /// now.
    pub fn recalled(kept: Kept, now: Moment, wall: WallTime) -> Self {
        let is_new = wall.0.abs_diff(kept.at.0) <= ON_AGAIN_WITHIN_S.unsigned_abs();
        let recalled_at = (is_new && !kept.debts.is_empty()).then_some(now);
        Self { kept, recalled_at, ..Self::default() }
    }

    /// Adopts the saved state once the log is replayed to its index, or after a timeout: without quorum the replay may
    /// not get that far.
    pub fn has_read(&mut self, applied: LogIndex, now: Moment) {
        let is_late = self.recalled_at.is_some_and(|at| now.since(at) >= OWED_ON_PATIENCE);
        if is_late || applied.0 >= self.kept.applied {
            self.take_up();
        }
    }

    /// Adopts the pending power-ons of the earlier incarnation.
    pub fn take_up(&mut self) {
        let Some(began) = self.recalled_at.take() else { return };
        for KeptDebt { order, may_act, stage, is_seen_to } in self.kept.debts.clone() {
            let key = (order.target.clone(), order.device.clone());
            match may_act {
                true => self.called_off(order, began),
                false => self.switched_off(order, began),
            }
            self.driven.entry(key).and_modify(|debt| {
                (debt.stage, debt.is_seen_to) = (stage, is_seen_to);
            });
        }
    }

    /// Updates [`Self::kept`], and returns whether it must be saved. `shots` are the power-offs that are running or
    /// about to.
    pub fn keep_with<'a>(
        &mut self,
        shots: impl Iterator<Item = &'a DeviceOrder>,
        applied: LogIndex,
        wall: WallTime,
    ) -> bool {
        if self.recalled_at.is_some() {
            return false;
        }
        let ended = self.driven.values().map(|debt| KeptDebt {
            order: debt.order.clone(),
            may_act: debt.may_act_until.is_some(),
            stage: debt.stage,
            is_seen_to: debt.is_seen_to,
        });
        let under_way = shots.filter(|order| order.then_on).map(|order| KeptDebt {
            order: Box::new(order.clone()),
            may_act: true,
            stage: Stage::Fencing,
            is_seen_to: false,
        });
        let debts: Vec<KeptDebt> = ended.chain(under_way).collect();
        let is_old = !debts.is_empty() && wall.0.abs_diff(self.kept.at.0) >= OWED_ON_RENEWED_S;
        let has_changed = is_old || debts != self.kept.debts;
        if has_changed {
            self.kept = Kept { debts, at: wall, applied: applied.0 };
        }
        has_changed
    }

    /// The state to save.
    pub fn kept(&self) -> &Kept {
        &self.kept
    }
}
