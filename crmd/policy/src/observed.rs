//! The state of instances as a live cluster's instance table has it.

use std::collections::BTreeMap;

use rota_cib::Text;
use serde::{Deserialize, Serialize};

pub use crate::compat::observed_aliases::*;

/// By node name, then by the id of the instance's history.
pub type Observations = BTreeMap<Text, BTreeMap<Text, ObservedInstance>>;

/// Facts about one instance on one node. They take the place of what the history reader would infer;
/// the records then only supply digests and the details of failures.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObservedInstance {
    /// Its role.
    pub role: ObservedRole,
    /// When it has to be probed.
    pub probe: ProbeNeed,
    /// The call ids of the failures that no later operation has recovered from.
    pub open_failures: Vec<i64>,
    /// Work left incomplete by an earlier transition.
    pub unfinished: Option<UnfinishedWork>,
}

/// The role to plan with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ObservedRole {
    /// Known to be stopped.
    #[default]
    Stopped,
    /// It may be running, but not promoted.
    Started,
    /// It is treated as unpromoted until it is stopped, but may be promoted.
    Uncertain,
    /// It is treated as promoted.
    Promoted,
}

/// When an instance has to be probed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProbeNeed {
    /// Before anything else.
    #[default]
    Now,
    /// If its open failure expires before it is recovered.
    IfFailureExpires,
    /// Its state is known.
    Never,
}

/// Work that an earlier transition left incomplete.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UnfinishedWork {
    /// It was sent to this node, where `migrate_from` has yet to run.
    MigrationTo(Text),
    /// It has migrated away, and only the stop on this node is missing.
    SourceCleanup,
    /// Only a stop gives it a defined state.
    Restart,
}
