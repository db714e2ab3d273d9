//! Resource instances and their failed operations.

use rota_types::{NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

/// The status of one resource instance. Status displays classify it with [`ResourceReport::health`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ResourceReport {
    /// The resource's ID, with the instance number for a clone instance.
    pub id: Text,
    /// The agent, such as `ocf:heartbeat:IPaddr2`.
    pub agent: Text,
    /// The enclosing groups, clones and bundles, outermost first.
    pub parents: Vec<Text>,
    /// `Started`, `Stopped`, `Promoted` or `Unpromoted`.
    pub role: Text,
    /// The nodes on which the instance was last recorded as active. See [`ResourceReport::active_nodes`].
    pub nodes: Vec<NodeName>,
    /// The pending action, such as `Starting`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "doing")]
    pub pending_state: Option<Text>,
    /// Whether the instance has failed.
    pub failed: bool,
    /// Whether the cluster manages the instance.
    pub managed: bool,
    /// Whether an unclean node or a failed stop prevents recovery.
    pub blocked: bool,
    /// Whether the resource's target role is `Stopped`.
    #[serde(default)]
    pub disabled: bool,
    /// Why the instance is stopped, blocked or unmanaged, and the remedy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why: Option<Text>,
}

/// A failed operation that has not expired or been cleaned up.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FailureReport {
    /// The resource.
    pub resource: Text,
    /// The operation key.
    pub key: Text,
    /// The node that ran the operation.
    pub node: NodeName,
    /// The exit code.
    pub rc: i32,
    /// The agent's exit reason.
    pub reason: Text,
    /// When the operation failed.
    pub at: WallTime,
}

/// Splits [`ResourceReport::why`], whose format is `REASON` or `REASON -> COMMAND`.
pub fn split_remedy(text: &str) -> (&str, Option<&str>) {
    text.split_once(" -> ")
        .map_or((text, None), |(reason, command)| (reason.trim_end(), Some(command)))
}
