//! Peer addresses.

use std::net::SocketAddr;

use rota_membership::{LINKS_MAX, PeerLinks};
use rota_types::{LinkId, NodeId};

/// A peer and its address on each link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerAddresses {
    /// The peer's node id.
    pub peer: NodeId,
    /// The peer's address on each link, by link number; `None` where it has none.
    pub addresses: Vec<Option<SocketAddr>>,
}

impl PeerAddresses {
    /// The address on `link`.
    pub(crate) fn address_on(&self, link: LinkId) -> Option<SocketAddr> {
        self.addresses.get(usize::from(link.0)).copied().flatten()
    }

    /// The links that both sides have.
    pub(crate) fn shared_links(&self, is_local_link: impl Fn(LinkId) -> bool) -> PeerLinks {
        let all = (0u8..).take(LINKS_MAX).map(LinkId);
        let links =
            all.filter(|&link| is_local_link(link) && self.address_on(link).is_some()).collect();
        PeerLinks { peer: self.peer, links }
    }
}
