//! What a node tells its peers about its disk. None of it is in the Raft log, because it is needed
//! most when nothing can be committed.

use rota_types::Text;
use serde::{Deserialize, Serialize};

/// The host's observations of the disk that holds the Raft log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DiskReport {
    /// The error with which writes are failing now.
    pub error: Option<Text>,
    /// A recent error after which the log was rewritten successfully.
    pub repaired: Option<Text>,
    /// The duration of a recent sync that was unusually slow, in seconds.
    pub slow_sync_s: Option<u64>,
    /// Set while the node has no Raft log.
    pub lost_log: Option<LostLog>,
}

/// The report of a node that has no Raft log. It includes the node's name, because its peers may have no cluster state
/// in which to look that up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostLog {
    /// The node's name.
    pub node: Text,
    /// The node's newest intact saved configuration.
    pub saved: Option<SavedConfiguration>,
}

impl LostLog {
    /// Creates the report.
    pub const fn new(node: Text, saved: Option<SavedConfiguration>) -> Self {
        Self { node, saved }
    }
}

/// A copy of the configuration outside the Raft log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedConfiguration {
    /// The last Raft log index that the saved configuration includes.
    pub index: u64,
    /// The path of the saved configuration file.
    pub path: Text,
}

impl SavedConfiguration {
    /// Describes the saved configuration at `path`, which covers the Raft log up to `index`.
    pub const fn new(index: u64, path: Text) -> Self {
        Self { index, path }
    }
}
