//! The tie-breaker of a pair: a shared disk or an arbiter. [`rota_membership::tie_breaker`] has the protocol.

use std::fmt;

use rota_membership::tie_breaker::Record;
use rota_types::{NodeId, Text};
use serde::{Deserialize, Serialize};

/// The tie-breaker that a pair uses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuorumDevice {
    /// Identifies the pair's two records. A store without them is unusable, never clear.
    pub key: DeviceKey,
    /// The owners of the records. The first one wins a tie.
    pub nodes: [NodeId; 2],
    /// Where the records are.
    pub store: DeviceStore,
}

impl QuorumDevice {
    /// A tie-breaker whose store has been initialised with `key`.
    pub const fn new(key: DeviceKey, nodes: [NodeId; 2], store: DeviceStore) -> Self {
        Self { key, nodes, store }
    }

    /// The position of a node's record.
    pub fn slot_of(&self, node: NodeId) -> Option<usize> {
        self.nodes.iter().position(|it| *it == node)
    }
}

/// A random key that gives access to one pair's records, and to nothing else.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceKey([u8; 32]);

impl DeviceKey {
    /// The key with these random bytes.
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// The key's bytes.
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl fmt::Debug for DeviceKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DeviceKey(…)")
    }
}

/// Where a tie-breaker keeps its records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeviceStore {
    /// The path of a shared disk, which is the same on both nodes.
    Disk(Text),
    /// An arbiter's `HOST:PORT`, and its certificate in PEM form.
    Arbiter(Text, Text),
}

impl fmt::Display for DeviceStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Disk(path) => write!(f, "disk {path}"),
            Self::Arbiter(address, _) => write!(f, "arbiter {address}"),
        }
    }
}

/// A store that a client asks the daemon to initialise.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NewDeviceStore {
    /// The path of a shared disk.
    Disk(String),
    /// The output of `rota arbiter token`.
    ArbiterToken(String),
}

/// One access to the tie-breaker: an optional write of this node's record, and then a read of both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// The tie-breaker.
    pub device: QuorumDevice,
    /// The position of this node's record.
    pub slot: usize,
    /// This node's new record.
    pub write: Option<Record>,
}

impl Exchange {
    /// An exchange by the owner of `slot`.
    pub const fn new(device: QuorumDevice, slot: usize, write: Option<Record>) -> Self {
        Self { device, slot, write }
    }
}

/// The result of an [`Exchange`]: the records in the order of [`QuorumDevice::nodes`], or why it failed.
pub type ExchangeResult = Result<[Record; 2], Text>;

/// Whether a node can use the tie-breaker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeviceHealth {
    /// It can.
    Usable,
    /// It can, and holds the claim, so its peer cannot continue without it.
    Claimed,
    /// It cannot, for this reason.
    Failed(Text),
}
