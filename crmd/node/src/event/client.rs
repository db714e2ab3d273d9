//! Client requests and their answers.

use rota_cib::Version;
use rota_cib::change::{Change, NewValue};
use rota_fencing::FenceGoal;
use rota_ids::{NodeName, Text, WallTime};

use crate::protocol::entry::{DampenedWrite, Member};
use crate::protocol::keys::KeySet;
use crate::protocol::links::LinkChangeRequest;

/// What a client can ask for.
#[derive(Clone, Debug, PartialEq)]
pub enum ClientRequest {
    /// A change of the Cib.
    Change(Change),
    /// A write of a private attribute.
    Private {
        /// The node.
        node: NodeName,
        /// Its name.
        name: Text,
        /// The new value.
        value: NewValue,
    },
    /// A write with a delay.
    Dampened(DampenedWrite),
    /// Fencing of a node.
    Fence {
        /// The node.
        target: NodeName,
        /// off, reboot or on.
        wish: FenceGoal,
        /// The requester.
        by: Text,
    },
    /// Withdraw a fencing request.
    TakeBack {
        /// Which node.
        target: NodeName,
        /// The requester.
        by: Text,
    },
    /// An administrator confirms that a node is off.
    Confirm {
        /// The node.
        target: NodeName,
        /// The administrator.
        by: Text,
    },
    /// Register a single-use join token.
    Token {
        /// Digest of its secret.
        digest: [u8; 32],
        /// When it expires.
        expires: WallTime,
    },
    /// A new node asks to join.
    Admit {
        /// Digest of its join secret.
        digest: [u8; 32],
        /// Its name.
        name: NodeName,
        /// Its addresses.
        links: Vec<std::net::SocketAddr>,
        /// Whether it is a witness, which runs no resources.
        witness: bool,
    },
    /// Remove a node permanently.
    Remove {
        /// The node.
        node: NodeName,
        /// New keys for the remaining nodes; none in the simulator.
        keys: Option<Box<KeySet>>,
    },
    /// Rotate the cluster keys.
    Rekey(Box<KeySet>),
    /// Change the links between the nodes.
    Links(LinkChangeRequest),
    /// Set the failure detection time of all nodes; none selects each host's setting.
    LostAfter(Option<std::time::Duration>),
    /// Change a cluster-wide setting.
    Agree(crate::protocol::cluster_settings::ClusterSetting),
    /// Make a join token for a remote node, or use one.
    Remote(crate::protocol::remote::RemoteEvent),
    /// Raise the cluster to this node's feature level.
    Finalize,
    /// Answer when the cluster is idle.
    WaitIdle,
    /// Move all resources off this node, then shut down.
    Leave,
}

/// The answer to a client.
#[derive(Clone, Debug, PartialEq)]
pub enum ClientReply {
    /// Done and committed; the Cib has this version.
    Done(Version),
    /// A new node was admitted.
    Admitted {
        /// The new node.
        newcomer: Member,
        /// All nodes, including the new one.
        members: Vec<Member>,
    },
    /// Not done; nothing was changed. The text says why and what to do.
    Refused(Text),
    /// The cluster is idle.
    Idle,
}
