//! The facts behind a report's messages, for the code that acts on them.

use std::collections::BTreeSet;

use rota_ids::NodeName;
use serde::{Deserialize, Serialize};

/// What a [`crate::StatusReport`], which cannot gain fields, states only as text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Conditions {
    /// Whether the whole cluster is in maintenance mode.
    pub maintenance_mode: bool,
    /// Whether fencing is enabled without any fence device or armed watchdog.
    pub lacks_fence_device: bool,
    /// The peer that the reporting node, a restarted sole voter, waits for and knows to have power.
    pub powered_peer: Option<NodeName>,
    /// The members that are the subject of a warning.
    pub warned_nodes: BTreeSet<NodeName>,
    /// The entries of the fencing history in which all devices failed.
    pub failed_fencing_indices: BTreeSet<usize>,
}

impl Conditions {
    /// The gRPC metadata key under which a status reply carries them, as JSON.
    pub const METADATA_KEY: &str = "rota-conditions-bin";
}
