//! Client requests and their answers.

use rota_cib::Version;
use rota_cib::change::{Change, NewValue};
use rota_fencing::FenceGoal;
use rota_ids::{NodeName, Text, WallTime};

use crate::protocol::api_token::ApiTokenChange;
use crate::protocol::entry::ConfirmStopped;
use crate::protocol::entry::{DampenedWrite, Member};
use crate::protocol::keys::KeySet;
use crate::protocol::links::LinkChangeRequest;
use crate::protocol::quorum_device::QuorumDevice;
use crate::protocol::ticket::TicketUpdate;

/// What a client can ask for.
#[derive(Clone, Debug, PartialEq)]
pub enum ClientRequest {
    /// A change of the Cib.
    Change(Change),
    /// A write of a private attribute.
    Private {
        /// The node whose private attribute is written.
        node: NodeName,
        /// The attribute's name.
        name: Text,
        /// The new value.
        value: NewValue,
    },
    /// A dampened node attribute write, which takes effect after a delay.
    Dampened(DampenedWrite),
    /// Fencing of a node.
    Fence {
        /// The node to fence.
        target: NodeName,
        /// The requested fence action: off, reboot or on.
        wish: FenceGoal,
        /// The requester.
        by: Text,
    },
    /// Withdraw a fencing request.
    TakeBack {
        /// The node whose fencing request is cancelled.
        target: NodeName,
        /// The requester.
        by: Text,
    },
    /// An administrator confirms that a node is off.
    Confirm {
        /// The node that is confirmed to be off.
        target: NodeName,
        /// The administrator.
        by: Text,
    },
    /// Register a single-use join token.
    Token {
        /// The digest of the join token's secret.
        digest: [u8; 32],
        /// When the join token expires.
        expires: WallTime,
    },
    /// A new node asks to join.
    Admit {
        /// The digest of the secret in the new node's join token.
        digest: [u8; 32],
        /// The new node's name.
        name: NodeName,
        /// The new node's address on each cluster link.
        links: Vec<std::net::SocketAddr>,
        /// Whether the new node is a witness, which votes but runs no resources.
        witness: bool,
    },
    /// Remove a node permanently.
    Remove {
        /// The node to remove.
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

/// The extensible successor of [`ClientRequest`], for [`crate::Node::submit`].
#[derive(Clone, Debug, PartialEq)]
pub enum ExtendedRequest {
    /// A request that release 0.2.0 has.
    Base(Box<ClientRequest>),
    /// Like `Base`, with the user to record in the history.
    Attributed(Box<ClientRequest>, Text),
    /// Changes to a ticket, and the user who makes them.
    Ticket(TicketUpdate, Text),
    /// A change to the API tokens, and the user who makes it.
    ApiToken(ApiTokenChange, Text),
    /// An administrator confirms that a resource is stopped on a node.
    ConfirmStopped(ConfirmStopped),
    /// Adds the tie-breaker of a pair, or removes it. The text names the user.
    QuorumDevice(Option<Box<QuorumDevice>>, Text),
    /// A change to the job of a rolling maintenance, and the user who makes it.
    Rolling(Box<crate::protocol::rolling::RollingUpdate>, Text),
    /// A request of one of the tools that agents call, whose attribute writes may be accepted provisionally.
    FromTool(Box<Self>),
    /// A change that is refused if one of these calls of `validate-all` rejects its parameters.
    Validated(rota_policy::ValidationCalls, Box<Self>),
    /// Records a command in the history. The reply does not wait for the commit.
    RecordCommand(Box<crate::protocol::command::CommandRecord>),
}

impl From<ClientRequest> for ExtendedRequest {
    fn from(request: ClientRequest) -> Self {
        Self::Base(Box::new(request))
    }
}

/// The answer to a client.
#[derive(Clone, Debug, PartialEq)]
pub enum ClientReply {
    /// Done and committed; the Cib has this version.
    Done(Version),
    /// A new node was added to the cluster.
    Admitted {
        /// The new node.
        newcomer: Member,
        /// All nodes, including the new one.
        members: Vec<Member>,
    },
    /// The request was refused and nothing was changed. The text gives the reason and a remedy.
    Refused(Text),
    /// The cluster is idle.
    Idle,
}
