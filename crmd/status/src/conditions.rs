//! Machine-readable forms of the conditions that a status report describes in text.

use std::collections::BTreeSet;

use rota_ids::NodeName;
use serde::{Deserialize, Serialize};

/// Structured data that [`crate::StatusReport`] holds only as text, because that type cannot gain fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Conditions {
    /// Whether the whole cluster is in maintenance mode.
    pub maintenance_mode: bool,
    /// Whether fencing is enabled without any fence device or armed watchdog.
    pub lacks_fence_device: bool,
    /// The peer that this restarted sole voter is waiting for, if that peer is known to be powered on.
    pub powered_peer: Option<NodeName>,
    /// The members that are the subject of a warning.
    pub warned_nodes: BTreeSet<NodeName>,
    /// The entries of the fencing history in which all devices failed.
    pub failed_fencing_indices: BTreeSet<usize>,
}

impl Conditions {
    /// The gRPC metadata key under which a status reply carries the conditions, as JSON.
    pub const METADATA_KEY: &str = "rota-conditions-bin";
}
