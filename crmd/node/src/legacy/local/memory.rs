//! What outlives a daemon in the same boot.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{Term, Text};
use serde::{Deserialize, Serialize};

use crate::event::RunId;
use crate::fencing::SavedPowerOns;
use crate::protocol::entry::OperationResult;
use rota_executor::action_request::{ActionRequestId, FencingToken};

use super::running::Running;
use super::{Local, Repeated, Run};

/// What a restarted daemon of the same boot must know of the life before.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Memory {
    /// Which cluster of this host it is about; empty in what older versions left.
    #[serde(default)]
    pub(super) cluster: Text,
    pub(super) newest: FencingToken,
    pub(super) call: i64,
    pub(super) runs: Vec<(RunId, Run)>,
    pub(super) recurring: Vec<Repeated>,
    pub(super) fence_devices: BTreeSet<Text>,
    pub(super) untold: Vec<OperationResult>,
    #[serde(default)]
    pub(super) running: Running,
    #[serde(default)]
    pub(super) stopped_alone: BTreeSet<Text>,
    #[serde(default)]
    pub(super) steps: BTreeMap<Text, ActionRequestId>,
    /// An earlier memory of the same boot was lost.
    #[serde(default)]
    pub(super) was_lost_before: bool,
    /// That has not been made good yet: what runs here has to be looked for.
    #[serde(default)]
    pub(super) is_in_doubt: bool,
    /// The daemon was shut down, and the resources have not been probed since.
    #[serde(default)]
    pub(crate) was_shut_down: bool,
    /// The hosts that this one has to switch on again.
    #[serde(default)]
    pub(crate) owed: SavedPowerOns,
}

impl Memory {
    /// The same, for the cluster that this host belongs to now, and with what it owes.
    pub(crate) fn about(self, cluster: &Text, owed: &SavedPowerOns) -> Self {
        Self { cluster: cluster.clone(), owed: owed.clone(), ..self }
    }

    /// Whether it is about this cluster of the host, or may be.
    pub(crate) fn is_of(&self, cluster: &Text) -> bool {
        self.cluster.is_empty() || self.cluster == *cluster
    }

    /// Whether nothing has to be looked for that it does not know.
    pub(crate) fn is_whole(&self) -> bool {
        !self.is_in_doubt
    }

    /// What it knows to be running here.
    pub(crate) fn running(&self) -> Vec<Text> {
        self.running.names()
    }

    /// Forgets what is from beyond this term: the logs were put back from a backup.
    pub(crate) fn believe_up_to(&mut self, term: Term) {
        self.steps.retain(|_, step| step.term <= term);
        if self.newest.term > term {
            self.newest = FencingToken::default();
        }
    }
}

impl Local {
    /// What a restarted daemon of this boot must know, when that has changed since the last call.
    pub fn memory_if_changed(&mut self) -> Option<Memory> {
        if !std::mem::take(&mut self.changed) {
            return None;
        }
        Some(Memory {
            cluster: Text::default(),
            newest: self.newest,
            call: self.call,
            // Monitors are simply begun again.
            runs: self
                .runs
                .iter()
                .filter(|(_, run)| run.order.is_some() || run.op.interval == 0)
                .map(|(id, run)| (*id, run.clone()))
                .collect(),
            recurring: self.recurring.values().map(|r| self.repeated(r)).collect(),
            fence_devices: self.fence_devices.clone(),
            running: self.running.clone(),
            untold: self.untold.values().cloned().collect(),
            stopped_alone: self.stopped_alone.clone(),
            steps: self.steps.clone(),
            was_lost_before: self.has_lost_memory,
            is_in_doubt: self.is_in_doubt,
            was_shut_down: false,
            owed: SavedPowerOns::default(),
        })
    }

    /// Something has changed that is kept with it.
    pub(crate) fn remember_anew(&mut self) {
        self.changed = true;
    }
}
