//! What the daemon and the node exchange about remote nodes' streams and networks.

use std::net::{IpAddr, SocketAddr};

use rota_executor::remote::UpstreamMessage;
use rota_ids::{NodeId, Text};

/// One stream of a remote node to this member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StreamId(pub u64);

/// What happens on such a stream.
#[derive(Clone, Debug)]
pub enum StreamEvent {
    /// An authenticated node has opened it.
    Opened {
        /// The node.
        node: NodeId,
        /// Where it connects from; none for a replica's socket.
        address: Option<IpAddr>,
    },
    /// A message has arrived.
    Received(UpstreamMessage),
    /// It has ended.
    Closed,
}

/// One network of one remote node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckTarget {
    /// The node.
    pub node: NodeId,
    /// The network's name.
    pub network: Text,
    /// Where the node answers.
    pub address: SocketAddr,
}
