//! ARP reachability checks of neighbours in an IPv4 network.

use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::time::Instant;

use nix::ifaddrs::{InterfaceAddress, getifaddrs};
use socket2::Socket;

use crate::arp::address_claims::{REPLY_TIMEOUT, next_claim, open_raw_socket};
use crate::arp::frame::{self, Mac};
use crate::arp::link::Link;

/// An IPv4 subnet on one of this host's Ethernet interfaces.
pub struct NetworkSegment {
    link: Link,
    local_addresses: (Mac, Ipv4Addr),
    /// The raw ARP socket. It stays open, because opening and closing it takes longer than a check.
    socket: Option<Socket>,
}

impl NetworkSegment {
    /// The local segment that contains all these neighbours; `None` if any is routed or they are on different segments.
    pub fn containing(neighbours: &[Ipv4Addr]) -> Option<Self> {
        let own = source_address_for(*neighbours.first()?)?;
        let ip_of = |entry: &InterfaceAddress| Some(entry.address?.as_sockaddr_in()?.ip());
        let entry = getifaddrs().ok()?.find(|entry| ip_of(entry) == Some(own))?;
        let mask = entry.netmask?.as_sockaddr_in()?.ip();
        let is_near =
            |ip: &Ipv4Addr| *ip & mask == own & mask && source_address_for(*ip) == Some(own);
        // Strip any address label (`eth0:1`) to get the interface name.
        let name = entry.interface_name.split(':').next()?;
        let link = Link::all().ok()?.into_iter().find(|link| link.name == name)?;
        let local_addresses = (link.mac()?, own);
        neighbours.iter().all(is_near).then_some(Self { link, local_addresses, socket: None })
    }

    /// This host's IPv4 address on the segment.
    pub fn own_address(&self) -> Ipv4Addr {
        self.local_addresses.1
    }

    /// Sends one ARP request to each neighbour and returns those that reply within a few milliseconds.
    ///
    /// # Errors
    /// If a frame cannot be sent.
    pub fn arp_ping(&mut self, neighbours: &[Ipv4Addr]) -> io::Result<BTreeSet<Ipv4Addr>> {
        let socket =
            self.socket.take().map_or_else(|| open_raw_socket(&self.link, frame::ARP), Ok)?;
        let socket = self.socket.insert(socket);
        for ip in neighbours {
            socket.send(&frame::arp_request(*ip, self.local_addresses))?;
        }
        let (mut responders, until) = (BTreeSet::new(), Instant::now() + REPLY_TIMEOUT);
        while responders.len() < neighbours.len()
            && let Some((ip, _)) = next_claim(socket, until)?
        {
            responders.extend(neighbours.iter().filter(|called| IpAddr::V4(**called) == ip));
        }
        Ok(responders)
    }
}

/// The source address that the kernel would use for `ip`. Nothing is sent.
fn source_address_for(ip: Ipv4Addr) -> Option<Ipv4Addr> {
    const DISCARD: u16 = 9;
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).ok()?;
    socket.connect((ip, DISCARD)).ok()?;
    match socket.local_addr().ok()?.ip() {
        IpAddr::V4(own) => Some(own),
        IpAddr::V6(_) => None,
    }
}
