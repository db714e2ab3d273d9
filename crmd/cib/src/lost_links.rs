//! The transient attribute in which a member names the peers that it misses on some of its links.

use std::fmt;
use std::net::IpAddr;

use crate::Text;

/// The attribute's name. Its value is a list of [`LostLink`], separated by spaces.
pub const LOST_LINKS_ATTRIBUTE: &str = "#rota-lost-links";

/// A link on which a member misses a peer that it reaches on another link. Written as `10.0.0.1/24=node2,node3`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostLink {
    /// The member's own address on the link.
    pub address: IpAddr,
    /// The prefix length of that address.
    pub prefix: u32,
    /// All peers whose heartbeats do not arrive on the link, including those that are down.
    pub missing: Vec<Text>,
}

impl LostLink {
    /// Parses the attribute's value, and skips invalid entries.
    pub fn parse_list(value: &str) -> impl Iterator<Item = Self> {
        value.split(' ').filter_map(|entry| {
            let (network, missing) = entry.split_once('=')?;
            let (address, prefix) = network.split_once('/')?;
            let missing = missing.split(',').map(Text::from).collect();
            Some(Self { address: address.parse().ok()?, prefix: prefix.parse().ok()?, missing })
        })
    }

    /// Whether an address is on the link's network.
    pub fn contains(&self, address: IpAddr) -> bool {
        let common_bits = match (self.address, address) {
            (IpAddr::V4(own), IpAddr::V4(it)) => (own.to_bits() ^ it.to_bits()).leading_zeros(),
            (IpAddr::V6(own), IpAddr::V6(it)) => (own.to_bits() ^ it.to_bits()).leading_zeros(),
            _ => return false,
        };
        common_bits >= self.prefix
    }
}

impl fmt::Display for LostLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}={}", self.address, self.prefix, self.missing.join(","))
    }
}
