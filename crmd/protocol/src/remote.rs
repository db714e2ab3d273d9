//! Log entries and peer messages about remote and guest nodes.

use std::collections::BTreeMap;
use std::net::IpAddr;

use rota_cib::remote::Kind;
use rota_executor::remote::Hello;
use rota_ids::{Incarnation, NodeId, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

pub use crate::compat::remote_aliases::*;

/// The SHA-256 digest of a join secret or a public key.
pub type Digest = [u8; 32];

/// A fact about remote nodes. An event whose precondition no longer holds has no effect.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RemoteEvent {
    /// The configuration defines these nodes.
    Added(Vec<(NodeName, Kind)>),
    /// It no longer defines these, and they run nothing.
    Removed(Vec<NodeId>),
    /// A join token was made for a node.
    TokenMade {
        /// The node.
        node: NodeId,
        /// The digest of its secret.
        digest: Digest,
        /// How long it is valid.
        seconds: u64,
    },
    /// A host has used the token. Only its key speaks for the node from now on.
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
        /// The member that holds the stream.
        gateway: NodeId,
        /// The address that the node connects from.
        address: Option<IpAddr>,
        /// Its request.
        hello: Box<Hello>,
    },
    /// The session with this epoch has failed, or the DC's response to that has changed.
    Lost {
        /// The node.
        node: NodeId,
        /// The session.
        epoch: u64,
        /// What is done about it.
        response: LossResponse,
    },
    /// A daemon has shut down gracefully.
    Left {
        /// The node.
        node: NodeId,
        /// The daemon.
        incarnation: Incarnation,
    },
    /// The members agree on the state of a network.
    Network {
        /// The node.
        node: NodeId,
        /// The network.
        name: Text,
        /// Whether the node answers on it.
        is_up: bool,
    },
}

/// The DC's response to the loss of a remote node. The scheduler leaves the node and its resources
/// alone until it is [`Self::Recover`], so nothing else can cause a fencing for a loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum LossResponse {
    /// Its networks do not call for fencing, or no second member has confirmed that.
    Wait,
    /// It, or the cluster, is in maintenance.
    Maintenance,
    /// More than `remote-max-lost` are lost.
    Pause,
    /// It waits for `remote-fencing-rate`.
    Queue,
    /// It is fenced, if fencing is enabled, and its resources are recovered.
    Recover,
}

/// The loss of a remote node, until it connects again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteLoss {
    /// When the response was decided.
    pub since: WallTime,
    /// What is done about it.
    pub response: LossResponse,
}

/// What a member has observed in its latest round. Healthy nodes are not mentioned.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteReachability {
    /// The configuration that its checks follow: administrative epoch and last edit.
    pub configuration: (u64, u64),
    /// The nodes that have this member as their gateway, and have no stream to it.
    pub disconnected: Vec<NodeId>,
    /// The networks on which a node did not answer.
    pub unanswered: BTreeMap<NodeId, BTreeMap<Text, UnansweredChecks>>,
}

/// Network checks without an answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnansweredChecks {
    /// How many in a row.
    pub rounds: u32,
    /// Whether this member ever had an answer. It may have no route to that network.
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
