//! The networks between the nodes, changed while they are in use: every member tries a change first, and
//! one that cannot do it stops it for all.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use rota_ids::{NodeId, NodeName, Text};
use serde::{Deserialize, Serialize};

/// Stands where a link was that all nodes have given up: the others keep their numbers.
pub const NO_LINK: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);

/// The address on a link, if there is such a link.
pub fn on(links: &[SocketAddr], link: usize) -> Option<SocketAddr> {
    links.get(link).copied().filter(|address| *address != NO_LINK)
}

/// What somebody wants of the links.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkWish {
    /// Another one, with an address for every node.
    Add(BTreeMap<NodeName, SocketAddr>),
    /// One is given up.
    Remove(u8),
    /// Some nodes have other addresses on one.
    Update(u8, BTreeMap<NodeName, SocketAddr>),
}

/// The newest change of the links.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkTrial {
    /// Counts the changes from 1.
    pub number: u64,
    /// Which link.
    pub link: u8,
    /// New addresses on it; none: the link goes.
    pub addresses: BTreeMap<NodeId, SocketAddr>,
    /// Who can do it.
    pub agreed: BTreeSet<NodeId>,
    /// What came of it; none while it is being tried.
    pub outcome: Option<LinkOutcome>,
}

/// What came of a change of the links.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkOutcome {
    /// All nodes go by it.
    Done,
    /// Nothing was changed, and why.
    Refused(Text),
}
