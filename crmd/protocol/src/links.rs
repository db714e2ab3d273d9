//! Live changes of the links between nodes. Every member tests a change first, and one failure cancels it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use rota_types::{NodeId, NodeName, Text};
use serde::{Deserialize, Serialize};

/// The placeholder address of a removed link, so that the other links keep their numbers.
pub const NO_LINK: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);

/// The address on a link, if there is such a link.
pub fn address_on_link(links: &[SocketAddr], link: usize) -> Option<SocketAddr> {
    links.get(link).copied().filter(|address| *address != NO_LINK)
}

/// A requested link change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkChangeRequest {
    /// Add a link, with an address for every node.
    Add(BTreeMap<NodeName, SocketAddr>),
    /// Remove a link.
    Remove(u8),
    /// Change some nodes' addresses on a link.
    Update(u8, BTreeMap<NodeName, SocketAddr>),
}

impl LinkChangeRequest {
    /// Parses `HOST:PORT` addresses by node name. Without a link number, the link is added. Without addresses, it is
    /// removed.
    ///
    /// # Errors
    /// When the link number or an address is invalid.
    pub fn parse(
        link: Option<u32>,
        addresses: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, String> {
        let link = link.map(u8::try_from).transpose().map_err(|_| "there is no such link")?;
        let parse = |(node, address): (String, String)| match address.parse() {
            Ok(parsed) => Ok((NodeName::from(node.as_str()), parsed)),
            Err(_) => Err(format!("{address} is not an address with a port")),
        };
        let addresses = addresses.into_iter().map(parse).collect::<Result<BTreeMap<_, _>, _>>()?;
        Ok(match link {
            None => Self::Add(addresses),
            Some(link) if addresses.is_empty() => Self::Remove(link),
            Some(link) => Self::Update(link, addresses),
        })
    }
}

/// The most recent link change, and the progress of its test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkTrial {
    /// The link change's sequence number, starting at 1.
    pub number: u64,
    /// The number of the link that is added, changed or removed.
    pub link: u8,
    /// The new addresses; empty if the link is removed.
    pub addresses: BTreeMap<NodeId, SocketAddr>,
    /// The members whose test succeeded.
    pub agreed: BTreeSet<NodeId>,
    /// The outcome of the link change; `None` while it is being tested.
    pub outcome: Option<LinkOutcome>,
}

/// The outcome of a link change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkOutcome {
    /// The link change is in effect on all nodes.
    Done,
    /// The link change failed for the given reason, and nothing was changed.
    Refused(Text),
}
