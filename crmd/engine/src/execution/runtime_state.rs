//! The runtime state that a restarted daemon of the same boot reads back.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::Duration;

use rota_execution::executor::PersistentState;
use rota_execution::executor::action_request::FencingToken;
use rota_instance::ProbeCause;
use rota_types::Text;
use serde::{Deserialize, Serialize};

use crate::fencing::SavedPowerOns;

/// Says that the daemon was a member, so that its only peer could not have continued alone without fencing it.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct SavedTakeover {
    /// When the two nodes lost contact, on this boot's clock.
    pub split_since: Option<Duration>,
    /// Whether it had decided to continue alone.
    #[serde(default)]
    pub is_alone: bool,
    /// The earliest time on this boot's clock from which the peer can count the turns of a fence race.
    #[serde(default)]
    pub earliest_split: Option<Duration>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct RuntimeState<'a> {
    pub cluster: Text,
    pub token: FencingToken,
    pub reprobe: Option<ProbeCause>,
    #[serde(rename = "owed")]
    pub power_ons: Cow<'a, SavedPowerOns>,
    pub executor: Cow<'a, PersistentState>,
    /// The instances that may be running. The `rota` CLI reads this and `is_in_doubt` after the daemon has died.
    pub running: BTreeMap<Text, ()>,
    pub is_in_doubt: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub takeover: Option<SavedTakeover>,
}

impl RuntimeState<'_> {
    pub fn decode(bytes: &[u8]) -> Result<Self, rmp_serde::decode::Error> {
        rmp_serde::from_slice(bytes)
    }

    pub fn encode(&self) -> Option<Vec<u8>> {
        rmp_serde::to_vec_named(self).ok()
    }
}
