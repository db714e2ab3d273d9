//! Resource instances and their failed operations.

use rota_ids::{NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

/// One resource instance. Views judge it by [`ResourceReport::health`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ResourceReport {
    /// Its id, with the instance number in a clone.
    pub id: Text,
    /// The agent, such as `ocf:heartbeat:IPaddr2`.
    pub agent: Text,
    /// The enclosing groups, clones and bundles, outermost first.
    pub parents: Vec<Text>,
    /// `Started`, `Stopped`, `Promoted` or `Unpromoted`.
    pub role: Text,
    /// Where it was last recorded as active. See [`ResourceReport::active_nodes`].
    pub nodes: Vec<NodeName>,
    /// The pending action, such as `Starting`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doing: Option<Text>,
    /// Whether it has failed.
    pub failed: bool,
    /// Whether the cluster manages it.
    pub managed: bool,
    /// Whether an unclean node or a failed stop prevents recovery.
    pub blocked: bool,
    /// Whether its target role is `Stopped`.
    #[serde(default)]
    pub disabled: bool,
    /// Why it is stopped, blocked or unmanaged, and the remedy.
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
    /// When it failed.
    pub at: WallTime,
}
