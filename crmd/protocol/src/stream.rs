//! What the daemon and the node exchange about remote nodes' streams and networks.

use std::net::{IpAddr, SocketAddr};

use rota_execution::executor::remote::UpstreamMessage;
use rota_types::{NodeId, Text};

/// One stream of a remote node to this member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StreamId(pub u64);

/// An event on the stream between a remote node and this member.
#[derive(Clone, Debug)]
pub enum StreamEvent {
    /// An authenticated remote node has opened the stream.
    Opened {
        /// The node.
        node: NodeId,
        /// The remote node's source address; `None` for a bundle replica, which uses a Unix socket.
        address: Option<IpAddr>,
    },
    /// A message has arrived.
    Received(UpstreamMessage),
    /// The stream has closed.
    Closed,
}

/// One network of one remote node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckTarget {
    /// The node.
    pub node: NodeId,
    /// The network's name.
    pub network: Text,
    /// The address at which the remote node answers network checks.
    pub address: SocketAddr,
}
