//! Links, heartbeat counters and cluster keys.

use rota_types::{NodeName, Text};
use serde::{Deserialize, Serialize};

/// One link to one peer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinkReport {
    /// The reporting node.
    #[serde(default)]
    pub from: Text,
    /// The peer.
    pub peer: NodeName,
    /// The link number, from 0.
    pub link: u8,
    /// Whether heartbeats pass in both directions.
    pub up: bool,
    /// The link's heartbeat state: `untried`, `heard` (heartbeats are received), `late` or `lost`.
    pub state: Text,
    /// Whether this link carries the messages to the peer.
    pub used: bool,
    /// Round-trip time in microseconds.
    pub round_trip_us: Option<u64>,
    /// Loss of incoming heartbeats in the last second.
    pub loss_here_permille: u16,
    /// Loss of outgoing heartbeats in the last second.
    pub loss_there_permille: u16,
    /// The peer's longest recent silence on all links together.
    #[serde(default)]
    pub longest_silence_ms: Option<u64>,
}

/// Heartbeat datagrams since the daemon started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatagramReport {
    /// The number of datagrams sent.
    pub sent: u64,
    /// The number of datagrams received, including those dropped.
    pub received: u64,
    /// Dropped: too short or too long.
    pub rejected_size: u64,
    /// Dropped: unknown format or version.
    pub rejected_version: u64,
    /// Dropped: wrong sender or recipient.
    pub rejected_address: u64,
    /// Dropped: authentication failed.
    pub rejected_key: u64,
    /// Dropped: replayed.
    pub rejected_replayed: u64,
    /// Dropped: authentic, but not a heartbeat.
    pub rejected_content: u64,
}

/// The state of key rotation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeysReport {
    /// The number of rotations so far.
    pub number: u64,
    /// Whether the previous keys are still accepted.
    pub is_changing: bool,
    /// The nodes that the rotation waits for.
    pub waits_for: Vec<NodeName>,
}
