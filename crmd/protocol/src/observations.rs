//! What the failure detection records in the Raft log.

use std::time::Duration;

use rota_fencing::DeviceId;
use rota_types::{NodeId, NodeName};
use serde::{Deserialize, Serialize};

/// Silences of one member that ended before it was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Interruption {
    /// The member that was silent.
    pub node: NodeId,
    /// How often it was silent since the previous entry.
    pub count: u32,
    /// The longest of these silences.
    pub longest: Duration,
}

/// What a fence device has reported about a running node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PowerReading {
    /// The node.
    pub target: NodeName,
    /// The device.
    pub device: DeviceId,
    /// The fingerprint of the device's configuration if it reported "on"; none if that no longer counts, and 0 if
    /// heartbeats have contradicted its "off".
    pub on_with: Option<u64>,
}
