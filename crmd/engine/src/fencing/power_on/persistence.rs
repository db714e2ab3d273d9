//! Saves pending power-ons in the runtime state before a device gets the power-off.
//!
//! Without the saved power-ons, a daemon in a two-node cluster that died after powering off its peer would restart
//! without quorum, and all resources would stay down.

use rota_raft::LogIndex;
use rota_types::{Moment, WallTime};
use serde::{Deserialize, Serialize};

use super::{PendingPowerOns, RebootStage};
use crate::limits::{POWER_ON_REPEAT_WINDOW_S, POWER_ON_SAVE_INTERVAL_S, POWER_ON_TAKEOVER_DELAY};
use crate::protocol::message::FenceDeviceRequest;

/// The pending power-ons in the form that is saved for a restarted daemon.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SavedPowerOns {
    #[serde(rename = "debts")]
    power_ons: Vec<SavedPowerOn>,
    /// When the power-ons were saved.
    #[serde(rename = "at")]
    saved_at: WallTime,
    /// The applied Raft index when the power-ons were saved. The log is replayed at each start, and entries before this
    /// index concern earlier fencing operations.
    #[serde(rename = "applied")]
    applied_index: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct SavedPowerOn {
    #[serde(rename = "order")]
    request: Box<FenceDeviceRequest>,
    /// The device had not confirmed the power-off.
    #[serde(rename = "may_act")]
    is_off_unconfirmed: bool,
    stage: RebootStage,
    #[serde(rename = "is_seen_to")]
    is_logged_or_up: bool,
}

impl PendingPowerOns {
    /// Loads the power-ons that the previous daemon saved. Expired ones are ignored, because the host may be under
    /// maintenance by now.
    pub fn from_saved(saved: SavedPowerOns, now: Moment, wall: WallTime) -> Self {
        let is_new = wall.0.abs_diff(saved.saved_at.0) <= POWER_ON_REPEAT_WINDOW_S.unsigned_abs();
        let loaded_at = (is_new && !saved.power_ons.is_empty()).then_some(now);
        Self { saved_state: saved, loaded_at, ..Self::default() }
    }

    /// Adopts the saved state once the log is replayed to its index, or after a timeout: without quorum the replay may
    /// not get that far.
    pub fn log_applied(&mut self, applied: LogIndex, now: Moment) {
        let is_late = self.loaded_at.is_some_and(|at| now.since(at) >= POWER_ON_TAKEOVER_DELAY);
        if is_late || applied.0 >= self.saved_state.applied_index {
            self.adopt_saved();
        }
    }

    /// Adopts the pending power-ons of the earlier incarnation.
    pub fn adopt_saved(&mut self) {
        let Some(began) = self.loaded_at.take() else { return };
        for SavedPowerOn { request, is_off_unconfirmed, stage, is_logged_or_up } in
            self.saved_state.power_ons.clone()
        {
            let key = (request.target.clone(), request.device.clone());
            match is_off_unconfirmed {
                true => self.record_aborted_power_off(request, began),
                false => self.record_power_off(request, began),
            }
            self.by_device.entry(key).and_modify(|pending| {
                (pending.stage, pending.is_logged_or_up) = (stage, is_logged_or_up);
            });
        }
    }

    /// Updates [`Self::saved_state`], and returns whether it must be saved. `power_offs` are the power-offs that are running or
    /// about to.
    pub fn update_saved_state<'a>(
        &mut self,
        power_offs: impl Iterator<Item = &'a FenceDeviceRequest>,
        applied: LogIndex,
        wall: WallTime,
    ) -> bool {
        if self.loaded_at.is_some() {
            return false;
        }
        let ended = self.by_device.values().map(|pending| SavedPowerOn {
            request: pending.request.clone(),
            is_off_unconfirmed: pending.late_power_off_until.is_some(),
            stage: pending.stage,
            is_logged_or_up: pending.is_logged_or_up,
        });
        let in_flight = power_offs.filter(|request| request.then_on).map(|request| SavedPowerOn {
            request: Box::new(request.clone()),
            is_off_unconfirmed: true,
            stage: RebootStage::Fencing,
            is_logged_or_up: false,
        });
        let power_ons: Vec<SavedPowerOn> = ended.chain(in_flight).collect();
        let is_old = !power_ons.is_empty()
            && wall.0.abs_diff(self.saved_state.saved_at.0) >= POWER_ON_SAVE_INTERVAL_S;
        let has_changed = is_old || power_ons != self.saved_state.power_ons;
        if has_changed {
            self.saved_state =
                SavedPowerOns { power_ons, saved_at: wall, applied_index: applied.0 };
        }
        has_changed
    }

    /// The state to save.
    pub fn saved_state(&self) -> &SavedPowerOns {
        &self.saved_state
    }
}
