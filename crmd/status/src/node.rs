//! The nodes in a status report.

use rota_types::{NodeName, Text};
use serde::{Deserialize, Serialize};

/// The status of one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeReport {
    /// The node id.
    pub id: u32,
    /// The node name.
    pub name: NodeName,
    /// The node's state, such as online, standby or unclean.
    pub state: NodeCondition,
    /// Whether the node is a Raft voter.
    pub votes: bool,
    /// The node's incarnation (boot ID and daemon start number) in the current membership.
    #[serde(rename = "life")]
    pub incarnation: Option<Text>,
    /// Whether the node is a witness, which votes but never runs resources.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub witness: bool,
    /// The node's watchdog timeout in seconds, if the watchdog is armed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watchdog_s: Option<u32>,
}

impl NodeReport {
    /// Whether the node is online, or is a witness in its permanent standby.
    pub fn is_healthy(&self) -> bool {
        self.state == NodeCondition::Online || self.witness && self.state == NodeCondition::Standby
    }
}

/// The state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NodeCondition {
    /// A member.
    Online,
    /// A member that must not run resources.
    Standby,
    /// A member whose resources are unmanaged.
    Maintenance,
    /// Reachable, but not yet a member.
    Pending,
    /// Lost, and not yet fenced.
    Unclean,
    /// Shut down or fenced.
    Offline,
}

impl NodeCondition {
    /// Whether the node is a reachable member, so that its recorded resource states are current.
    pub const fn is_member(self) -> bool {
        matches!(self, Self::Online | Self::Standby | Self::Maintenance)
    }
}
