//! Remote and guest nodes.

use std::collections::BTreeMap;

use rota_ids::{NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::NodeReport;

/// A node that runs resources and has no vote.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RemoteReport {
    /// The fields that it shares with a member.
    #[serde(flatten)]
    pub node: NodeReport,
    /// What it runs on.
    pub kind: RemoteKind,
    /// The resource that a guest or replica runs in.
    pub parent: Option<Text>,
    /// The member that it is connected to.
    pub gateway: Option<NodeName>,
    /// Whether its host has used a join token. A replica needs none.
    pub joined: bool,
    /// The release of its daemon; empty if it has never connected.
    pub version: Text,
    /// Whether each of its checked networks is up.
    pub networks: BTreeMap<Text, bool>,
    /// While it is fenced, the incarnation that was fenced.
    #[serde(default)]
    pub fenced: Option<Text>,
    /// Why it is not fenced although it is unreachable.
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
