//! ARP reachability checks of neighbours in an IPv4 network.

use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, Ipv4Addr, UdpSocket};
use std::time::Instant;

use nix::ifaddrs::{InterfaceAddress, getifaddrs};
use socket2::Socket;

use crate::claims::{ANSWER_WAIT, next_claim, open};
use crate::frame::{self, Mac};
use crate::link::Link;

/// An IPv4 network on an Ethernet of this host.
pub struct Segment {
    link: Link,
    own: (Mac, Ipv4Addr),
    /// Kept open after first use, because opening and closing takes longer than a check.
    socket: Option<Socket>,
}

impl Segment {
    /// The local segment that contains all these neighbours; `None` if any is routed or they are on different segments.
    pub fn of(neighbours: &[Ipv4Addr]) -> Option<Self> {
        let own = source_towards(*neighbours.first()?)?;
        let ip_of = |entry: &InterfaceAddress| Some(entry.address?.as_sockaddr_in()?.ip());
        let entry = getifaddrs().ok()?.find(|entry| ip_of(entry) == Some(own))?;
        let mask = entry.netmask?.as_sockaddr_in()?.ip();
        let is_near = |ip: &Ipv4Addr| *ip & mask == own & mask && source_towards(*ip) == Some(own);
        // An address with a label is listed under that: `eth0:1`.
        let name = entry.interface_name.split(':').next()?;
        let link = Link::all().ok()?.into_iter().find(|link| link.name == name)?;
        let own = (link.mac()?, own);
        neighbours.iter().all(is_near).then_some(Self { link, own, socket: None })
    }

    /// This host's address in it.
    pub fn own_address(&self) -> Ipv4Addr {
        self.own.1
    }

    /// Sends one ARP request to each neighbour and returns those that reply within a few milliseconds.
    ///
    /// # Errors
    /// If a frame cannot be sent.
    pub fn call(&mut self, neighbours: &[Ipv4Addr]) -> io::Result<BTreeSet<Ipv4Addr>> {
        let socket = self.socket.take().map_or_else(|| open(&self.link, frame::ARP), Ok)?;
        let socket = self.socket.insert(socket);
        for ip in neighbours {
            socket.send(&frame::call(*ip, self.own))?;
        }
        let (mut there, until) = (BTreeSet::new(), Instant::now() + ANSWER_WAIT);
        while there.len() < neighbours.len()
            && let Some((ip, _)) = next_claim(socket, until)?
        {
            there.extend(neighbours.iter().filter(|called| IpAddr::V4(**called) == ip));
        }
        Ok(there)
    }
}

/// The source address that the kernel would use for `ip`. Nothing is sent.
fn source_towards(ip: Ipv4Addr) -> Option<Ipv4Addr> {
    const DISCARD: u16 = 9;
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).ok()?;
    socket.connect((ip, DISCARD)).ok()?;
    match socket.local_addr().ok()?.ip() {
        IpAddr::V4(own) => Some(own),
        IpAddr::V6(_) => None,
    }
}
