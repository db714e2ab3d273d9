//! Remote and guest nodes.

use std::collections::BTreeMap;

use rota_types::{NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::NodeReport;

/// A node that runs resources and has no vote.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RemoteReport {
    /// The status fields that remote nodes share with cluster members.
    #[serde(flatten)]
    pub node: NodeReport,
    /// Whether the node is a separate host, a virtual machine or a bundle container.
    pub kind: RemoteKind,
    /// The resource that a guest or replica runs in.
    pub parent: Option<Text>,
    /// The cluster member that the remote node is connected to.
    pub gateway: Option<NodeName>,
    /// Whether the node's host has redeemed a join token. A bundle replica needs none.
    pub joined: bool,
    /// The version of the node's daemon; empty if it has never connected.
    pub version: Text,
    /// Whether each of the node's checked networks is up, by network name.
    pub networks: BTreeMap<Text, bool>,
    /// The incarnation that was fenced, for as long as the node remains fenced.
    #[serde(default)]
    pub fenced: Option<Text>,
    /// Why the node is not being fenced although it is unreachable.
    pub fencing_withheld: Option<Text>,
}

/// What a remote node runs on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RemoteKind {
    /// A host of its own.
    Remote,
    /// A virtual machine that the cluster manages.
    Guest,
    /// A container of a bundle.
    Replica,
}
