//! Past and pending fencing.

use rota_types::{NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

/// An entry of the fencing history.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FencingReport {
    /// The target node.
    pub target: NodeName,
    /// `off`, `reboot` or `on`. Empty from an older daemon.
    #[serde(default)]
    pub action: Text,
    /// When the fencing attempt ended.
    pub at: WallTime,
    /// The result, as text.
    pub outcome: Text,
    /// Whether the attempt confirmed that the target is fenced.
    pub proven: bool,
}
