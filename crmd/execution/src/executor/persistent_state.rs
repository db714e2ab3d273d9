//! What the executor keeps across a restart of the daemon, until the host reboots.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use rota_instance::lifecycle::Rejection;
use rota_types::Text;
use serde::{Deserialize, Serialize};

use crate::executor::definition::Definition;
use crate::executor::job::Job;
use crate::executor::report::Report;

/// The executor's persistent state. Losing it is safe: pending operations run again, and every instance is probed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PersistentState {
    /// The sequence number of the latest result report.
    pub sequence: i64,
    /// The instances that may be running, so that they can be stopped even without a Raft log.
    /// Fence devices run nothing, and are left out.
    pub running: BTreeMap<Text, Vec<Arc<Definition>>>,
    /// The instances in `running` that may be promoted, and so must be demoted before they are stopped.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    promoted: BTreeSet<Text>,
    /// The definition that each instance's agent has only ever rejected.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) rejected: BTreeMap<Text, Rejection<Arc<Definition>>>,
    /// The operations of each instance other than monitors. The first one is running.
    pub(crate) jobs: BTreeMap<Text, VecDeque<Job>>,
    /// Reports that are not known to be committed.
    pub(crate) reports: VecDeque<Report>,
}

impl PersistentState {
    /// Whether an instance in [`Self::running`] may be promoted.
    pub fn may_be_promoted(&self, instance: &str) -> bool {
        self.promoted.contains(instance)
    }

    /// Records whether an instance may be promoted. Returns whether that is a change.
    pub(crate) fn set_promoted(&mut self, instance: &Text, promoted: bool) -> bool {
        if promoted {
            self.promoted.insert(instance.clone())
        } else {
            self.promoted.remove(instance)
        }
    }

    /// Records the agent and parameters that an instance may be running with. Returns whether they changed.
    pub(crate) fn set_running(
        &mut self,
        instance: &Text,
        definitions: Option<&[Arc<Definition>]>,
    ) -> bool {
        let is_service =
            |all: &&[Arc<Definition>]| all.is_empty() || all.iter().any(|it| !it.is_fence_device());
        let definitions = definitions.filter(is_service);
        let is_change = self.running.get(instance).map(Vec::as_slice) != definitions;
        if is_change {
            self.running.remove(instance);
            self.running.extend(definitions.map(|all| (instance.clone(), all.to_vec())));
        }
        is_change
    }
}
