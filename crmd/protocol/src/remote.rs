//! Log entries and peer messages about remote and guest nodes.

use std::collections::BTreeMap;
use std::net::IpAddr;

use rota_cib::remote::Kind;
use rota_execution::executor::remote::Hello;
use rota_types::{Incarnation, NodeId, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

/// The SHA-256 digest of a join secret or a public key.
pub type Digest = [u8; 32];

/// A fact about remote nodes. An event whose precondition no longer holds has no effect.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RemoteEvent {
    /// The configuration defines these nodes.
    Added(Vec<(NodeName, Kind)>),
    /// These remote nodes were removed from the configuration and run no resources.
    Removed(Vec<NodeId>),
    /// A join token was made for a node.
    #[serde(rename = "TokenMade")]
    TokenCreated {
        /// The node.
        node: NodeId,
        /// The digest of the join token's secret.
        digest: Digest,
        /// The join token's lifetime in seconds.
        seconds: u64,
    },
    /// A host has redeemed the join token. From now on, only that host's key authenticates the remote node.
    Admitted {
        /// The node.
        node: NodeId,
        /// The digest of the secret.
        digest: Digest,
        /// The digest of the host's public key.
        key: Digest,
    },
    /// A session begins, if the epoch in `hello` is still the latest.
    Connected {
        /// The node.
        node: NodeId,
        /// The cluster member that the remote node is connected to.
        gateway: NodeId,
        /// The address that the node connects from.
        address: Option<IpAddr>,
        /// The remote node's session request.
        hello: Box<Hello>,
    },
    /// A remote node's session has failed, or the DC has changed its response to the failure.
    Lost {
        /// The node.
        node: NodeId,
        /// The epoch of the failed session.
        epoch: u64,
        /// The DC's response to the loss of the node.
        response: LossResponse,
    },
    /// A daemon has shut down gracefully.
    Left {
        /// The node.
        node: NodeId,
        /// The incarnation of the daemon that shut down.
        incarnation: Incarnation,
    },
    /// The members agree on the state of a network.
    Network {
        /// The node.
        node: NodeId,
        /// The network.
        name: Text,
        /// Whether the remote node answers checks on this network.
        is_up: bool,
    },
}

/// The DC's response to the loss of a remote node. The scheduler takes no action on the node or its resources until the
/// response is [`Self::Recover`], so only that response can get a lost node fenced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum LossResponse {
    /// The node's network checks do not justify fencing, or no second member has confirmed the loss.
    Wait,
    /// The node is not fenced, because it or the cluster is in maintenance mode.
    Maintenance,
    /// Fencing is paused, because more than `remote-max-lost` remote nodes are lost.
    Pause,
    /// Fencing is queued, because the `remote-fencing-rate` limit has been reached.
    Queue,
    /// The node is fenced, if fencing is enabled, and its resources are recovered.
    Recover,
}

/// The loss of a remote node, until it connects again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteLoss {
    /// When the response was decided.
    pub since: WallTime,
    /// The DC's response to the loss of the node.
    pub response: LossResponse,
}

/// The results of a member's latest reachability checks of remote nodes. Healthy nodes are omitted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteReachability {
    /// The configuration version that the checks were based on: administrative epoch and last edit.
    pub configuration: (u64, u64),
    /// The nodes that have this member as their gateway, and have no stream to it.
    pub disconnected: Vec<NodeId>,
    /// The networks on which a node did not answer.
    pub unanswered: BTreeMap<NodeId, BTreeMap<Text, UnansweredChecks>>,
}

/// Network checks without an answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnansweredChecks {
    /// The number of consecutive unanswered checks.
    pub rounds: u32,
    /// Whether the node ever answered this member on the network. If not, the member may have no route.
    pub was_answered: bool,
}

impl LossResponse {
    /// Why the node is or is not fenced.
    pub const fn reason(self) -> &'static str {
        match self {
            Self::Wait => {
                "the node still answers on a network, or no second member has confirmed the loss"
            }
            Self::Maintenance => "it is in maintenance",
            Self::Pause => {
                "fencing is paused because more than remote-max-lost of the remote nodes are lost"
            }
            Self::Queue => "remote-fencing-rate has been reached",
            Self::Recover => "its resources are being recovered",
        }
    }
}
