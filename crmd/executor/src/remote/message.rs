//! The messages between a remote node and its gateway.
//!
//! They are MessagePack with field names. A receiver skips a message that it cannot decode, so that
//! members and remote nodes can be upgraded in any order.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use rota_ids::{Incarnation, NodeId, Term, Text, ViewId};
use rota_instance::ProbeCause;
use serde::{Deserialize, Serialize};

use crate::definition::Definition;
use crate::instance_row::Instance;
use crate::report::Report;

/// How often a gateway with quorum pings its remote nodes.
pub const PING_INTERVAL: Duration = Duration::from_secs(1);

/// After this time without a message, either end gives the stream up.
pub const IDLE_TIMEOUT: Duration = Duration::from_millis(2_500);

/// From a remote node to its gateway.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum UpstreamMessage {
    /// Asks for a session.
    Hello(Box<Hello>),
    /// The answer to [`DownstreamMessage::Ping`].
    Pong,
    /// The outcome of an intent.
    Report(Box<Report>),
    /// Asks for a graceful shutdown.
    Leave,
}

/// A request for a session.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hello {
    /// The daemon.
    pub incarnation: Incarnation,
    /// The epoch of the node's latest session. It proves that this boot was alive after that session
    /// began, so a delayed request of a dead boot cannot displace its successor.
    pub epoch: u64,
    /// Why all its instances have to be probed, if they do.
    pub reprobe: Option<ProbeCause>,
    /// The instances that an earlier daemon of this boot left running.
    pub running: BTreeMap<Text, Vec<Arc<Definition>>>,
    /// The daemon's release.
    pub version: Text,
}

/// From a gateway to a remote node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum DownstreamMessage {
    /// The gateway is alive and has quorum.
    Ping,
    /// Repeat the [`Hello`] with this epoch.
    Epoch(u64),
    /// The session is committed. These rows are at least as new as any that the node has seen.
    Accepted {
        /// The session's epoch.
        epoch: u64,
        /// The gateway's Raft term and membership; see [`crate::Executor::expire_before`].
        #[serde(default)]
        current: (Term, ViewId),
        /// The highest report number in the table.
        sequence: i64,
        /// All rows of the node.
        rows: Vec<(Text, Instance)>,
    },
    /// Rows have changed.
    Rows {
        /// The rows; none for one that was removed.
        rows: Vec<(Text, Option<Instance>)>,
        /// The instance and number of a report that these rows include.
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
    /// The cluster considers this boot fenced.
    Fenced,
}

impl DownstreamMessage {
    /// Whether the gateway closes the stream after it.
    pub const fn is_final(&self) -> bool {
        matches!(self, Self::Refused(_) | Self::Close | Self::Left | Self::Fenced)
    }
}

/// The members that a remote node can connect to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GatewayDirectory {
    /// Best first.
    pub gateways: Vec<Gateway>,
    /// Whether the first one is better than the sender.
    pub should_move: bool,
    /// The UDP port for network checks.
    pub check_port: u16,
}

/// A member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gateway {
    /// Its id, which its certificate names.
    pub node: NodeId,
    /// Its address on each link.
    pub addresses: Vec<SocketAddr>,
}
