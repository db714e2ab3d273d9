//! What is owed outlives the daemon: it is in the memory of this boot before a device has its order.
//!
//! (Of two nodes one had the other one switched off and was killed. Started again it had no quorum and knew of
//! nothing, and all services stayed down.)

use rota_ids::{Moment, WallTime};
use rota_replica::LogIndex;
use serde::{Deserialize, Serialize};

use super::{Owed, Stage};
use crate::limits::{ON_AGAIN_WITHIN_S, OWED_ON_PATIENCE, OWED_ON_RENEWED_S};
use crate::protocol::message::DeviceOrder;

/// What a restarted daemon finds of it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Kept {
    debts: Vec<KeptDebt>,
    /// When it was true.
    at: WallTime,
    /// The last entry of the log that was known then. The log is read again at each start, and what came before
    /// says nothing of these debts: the host was back from an earlier fencing, or somebody wanted it off long ago.
    applied: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct KeptDebt {
    order: Box<DeviceOrder>,
    /// The device had not said that the host is off.
    may_act: bool,
    stage: Stage,
    is_seen_to: bool,
}

impl Owed {
    /// What an earlier life of this boot has left, unless that was long ago: somebody may have the host open by now.
    pub fn recalled(kept: Kept, now: Moment, wall: WallTime) -> Self {
        let is_new = wall.0.abs_diff(kept.at.0) <= ON_AGAIN_WITHIN_S.unsigned_abs();
        let recalled_at = (is_new && !kept.debts.is_empty()).then_some(now);
        Self { kept, recalled_at, ..Self::default() }
    }

    /// The log is read as far as this. Without a quorum it may not come as far as it was, and is not waited for long.
    pub fn has_read(&mut self, applied: LogIndex, now: Moment) {
        let is_late = self.recalled_at.is_some_and(|at| now.since(at) >= OWED_ON_PATIENCE);
        if is_late || applied.0 >= self.kept.applied {
            self.take_up();
        }
    }

    /// Makes the debts of the earlier life those of this one.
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

    /// Brings [`Self::kept`] up to date; whether it has to be written. `shots` are the orders to switch a host off at
    /// which devices are, or are about to be.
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

    /// What a restarted daemon is to find.
    pub fn kept(&self) -> &Kept {
        &self.kept
    }
}
