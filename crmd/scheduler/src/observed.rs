//! Scheduler input: the state of resource instances from a live cluster's instance table.

use std::collections::BTreeMap;

use rota_cib::Text;
use serde::{Deserialize, Serialize};

/// The observed state of all instances, by node name and then by the instance's ID in the operation history.
pub type Observations = BTreeMap<Text, BTreeMap<Text, ObservedInstance>>;

/// The known state of one instance on one node. It replaces what the scheduler would infer from the operation history,
/// whose records then supply only digests and failure details.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObservedInstance {
    /// The instance's role.
    pub role: ObservedRole,
    /// When the instance has to be probed.
    pub probe: ProbeNeed,
    /// The call ids of the failures that no later operation has recovered from.
    pub open_failures: Vec<i64>,
    /// Work left incomplete by an earlier transition.
    pub unfinished: Option<UnfinishedWork>,
}

/// The role that the scheduler assumes for an instance.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ObservedRole {
    /// The instance is known to be stopped.
    #[default]
    Stopped,
    /// The instance may be running, but is not promoted.
    Started,
    /// The instance might be promoted, but is treated as unpromoted until it is stopped.
    Uncertain,
    /// The instance is treated as promoted.
    Promoted,
}

/// When an instance has to be probed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProbeNeed {
    /// The instance must be probed before any other action.
    #[default]
    Now,
    /// The instance must be probed if its unresolved failure expires before it is recovered.
    IfFailureExpires,
    /// The instance's state is known, so it needs no probe.
    Never,
}

/// Work that an earlier transition left incomplete.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UnfinishedWork {
    /// The instance is migrating to the given node, where `migrate_from` has yet to run.
    MigrationTo(Text),
    /// The instance has migrated away, and only the stop on the source node remains.
    SourceCleanup,
    /// The instance's state is undefined, so it must be stopped before it starts again.
    Restart,
}
