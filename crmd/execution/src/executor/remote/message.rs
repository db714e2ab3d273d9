//! The messages between a remote node and its gateway (the cluster member it connects to).
//!
//! Messages are encoded as MessagePack with field names. A receiver skips those it cannot decode, so that members and
//! remote nodes can be upgraded in any order.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use rota_instance::ProbeCause;
use rota_instance::management::UnitGuards;
use rota_types::{Incarnation, NodeId, Term, Text, ViewId, WallTime};
use serde::{Deserialize, Serialize};

use crate::executor::definition::Definition;
use crate::executor::instance_row::Instance;
use crate::executor::report::Report;

/// How often a gateway with quorum pings its remote nodes.
pub const PING_INTERVAL: Duration = Duration::from_secs(1);

/// How long either end waits for a message before it closes the stream.
pub const IDLE_TIMEOUT: Duration = Duration::from_millis(2_500);

/// A message from a remote node to its gateway member.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum UpstreamMessage {
    /// Asks for a session.
    Hello(Box<Hello>),
    /// The answer to [`DownstreamMessage::Ping`].
    Pong,
    /// The result of a requested resource operation.
    Report(Box<Report>),
    /// Asks for a graceful shutdown.
    Leave,
}

/// A request for a session.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hello {
    /// The boot id and start number of the remote node's daemon.
    pub incarnation: Incarnation,
    /// The epoch of the node's latest session. Knowing it proves that this boot was alive after that session began, so
    /// a delayed request from an earlier boot cannot displace the current one.
    pub epoch: u64,
    /// Why all of the node's resource instances must be probed again; `None` if they need not be.
    pub reprobe: Option<ProbeCause>,
    /// The instances that may be running, if the cluster may not know them.
    pub running: BTreeMap<Text, Vec<Arc<Definition>>>,
    /// The daemon's release.
    pub version: Text,
}

/// A message from a gateway member to a remote node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum DownstreamMessage {
    /// The gateway is alive and has quorum.
    Ping,
    /// Repeat the [`Hello`] with this epoch.
    Epoch(u64),
    /// The session is committed. The included instance states are at least as new as any that the node has seen.
    Accepted {
        /// The session's epoch.
        epoch: u64,
        /// The gateway's Raft term and membership; see [`crate::executor::Executor::expire_before`].
        #[serde(default)]
        current: (Term, ViewId),
        /// The highest report sequence number in the instance table.
        sequence: i64,
        /// The recorded state of each resource instance on the remote node.
        rows: Vec<(Text, Instance)>,
    },
    /// The recorded state of some of the remote node's resource instances has changed.
    Rows {
        /// The new state of each changed instance; `None` if the instance was removed.
        rows: Vec<(Text, Option<Instance>)>,
        /// The instance and sequence number of a committed report whose effect this update includes.
        committed: Option<(Text, i64)>,
    },
    /// The members to connect to.
    Directory(GatewayDirectory),
    /// The node may not join now, for this reason.
    Refused(Text),
    /// The session has ended; connect again.
    Close,
    /// The node has been shut down in the cluster.
    Left,
    /// The cluster considers the remote node's current boot to have been fenced.
    Fenced,
}

impl DownstreamMessage {
    /// Whether the gateway closes the stream after sending this message.
    pub const fn is_final(&self) -> bool {
        matches!(self, Self::Refused(_) | Self::Close | Self::Left | Self::Fenced)
    }
}

/// The extensible successor of [`DownstreamMessage`]. Release 0.2.0 skips these messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GatewayNotice {
    /// The resources that the node must leave running if it shuts down without the cluster. A session starts with none.
    Unmanaged(UnmanagedResources),
    /// The resources that the node must stop if it is without the cluster when their tickets end.
    TicketDeadlines(Vec<TicketDeadline>),
    /// The order in which the node stops resources without the cluster: the stage of each primitive that has to wait
    /// for those of lower stages. Other primitives have stage 0. A session starts with none.
    StopStages(BTreeMap<Text, u32>),
    /// The primitives that the node must stop now, because their ticket is lost and the DC cannot act. A session starts
    /// with none.
    OverdueStops(BTreeSet<Text>),
    /// The services that belong to the cluster on the node.
    UnitGuards(UnitGuards),
}

/// The time until which a ticket lets a resource run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TicketDeadline {
    /// The primitive's ID.
    pub resource: Text,
    /// Whether the deadline applies only to a promoted instance.
    pub promoted_only: bool,
    /// The ticket's expiry; 0 if it is revoked.
    pub at: WallTime,
}

impl TicketDeadline {
    /// A deadline for the instances of a primitive.
    pub const fn new(resource: Text, promoted_only: bool, at: WallTime) -> Self {
        Self { resource, promoted_only, at }
    }
}

/// The resources on a remote node that the cluster does not manage.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum UnmanagedResources {
    /// All resources are managed.
    #[default]
    None,
    /// These instances are unmanaged.
    Only(BTreeSet<Text>),
    /// The node is in maintenance.
    All,
}

impl UnmanagedResources {
    pub(super) fn contains(&self, instance: &Text) -> bool {
        match self {
            Self::None => false,
            Self::Only(instances) => instances.contains(instance),
            Self::All => true,
        }
    }
}

/// The members that a remote node can connect to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GatewayDirectory {
    /// The gateway members, in order of preference.
    pub gateways: Vec<Gateway>,
    /// Whether the remote node should switch from the sending member to the first gateway in the list.
    pub should_move: bool,
    /// The UDP port for network checks.
    pub check_port: u16,
}

/// A cluster member that remote nodes can connect to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gateway {
    /// The member's node id, as stated in its certificate.
    pub node: NodeId,
    /// The member's address on each cluster link.
    pub addresses: Vec<SocketAddr>,
}
