//! Announces IP addresses and detects duplicates.

use std::io::{self, Read as _};
use std::net::IpAddr;
use std::os::fd::{AsFd as _, AsRawFd as _};
use std::time::{Duration, Instant};

use nix::libc::sockaddr_ll;
use nix::poll::{PollFd, PollFlags, ppoll};
use nix::sys::socket::{LinkAddr, SockaddrLike as _};
use socket2::{Domain, SockFilter, Socket, Type};

use crate::arp::frame::{self, AddressClaim, Mac};
use crate::arp::link::Link;

/// The number of address probes, since a frame may be lost.
const PROBE_COUNT: u32 = 2;
/// The wait for a reply to each probe. A kernel replies within a millisecond.
pub(crate) const REPLY_TIMEOUT: Duration = Duration::from_millis(20);
/// The receive buffer size, which exceeds any ARP or neighbour discovery frame of interest.
const FRAME_BYTES_MAX: usize = 2048;

/// Probes and announces addresses, and keeps its raw sockets until it is dropped. Closing one blocks for 10 to 30 ms,
/// which must not delay an announcement.
#[derive(Default)]
pub struct AddressClaimer {
    sockets: Vec<Socket>,
}

impl AddressClaimer {
    /// Announces these addresses to all neighbours.
    ///
    /// # Errors
    /// If a frame cannot be sent.
    pub fn announce(&mut self, link: &Link, ips: &[IpAddr]) -> io::Result<()> {
        let Some(mac) = link.mac() else { return Ok(()) };
        let socket = open_raw_socket(link, 0)?;
        for ip in ips {
            let switch = format!("/proc/sys/net/ipv6/conf/{}/forwarding", link.name);
            let is_router = ip.is_ipv6() && std::fs::read(switch).is_ok_and(|text| text != b"0\n");
            for frame in frame::announcements(*ip, mac, is_router) {
                socket.send(&frame)?;
            }
        }
        self.sockets.push(socket);
        Ok(())
    }

    /// Finds another host that has one of these addresses. `local_macs` lists this host's MAC addresses, because it
    /// answers itself if two interfaces share a network.
    ///
    /// # Errors
    /// If a frame cannot be sent.
    pub fn find_conflict(
        &mut self,
        link: &Link,
        ips: &[IpAddr],
        local_macs: &[Mac],
    ) -> io::Result<Option<AddressClaim>> {
        let Some(mac) = link.mac() else { return Ok(None) };
        let earlier = self.sockets.len();
        if ips.iter().any(IpAddr::is_ipv4) {
            self.sockets.push(open_raw_socket(link, frame::ARP)?);
        }
        if ips.iter().any(IpAddr::is_ipv6) {
            let socket = open_raw_socket(link, frame::IPV6)?;
            socket.attach_filter(&advertisement_filter())?;
            self.sockets.push(socket);
        }
        let sockets = &self.sockets[earlier..];
        let is_foreign =
            |claim: &AddressClaim| ips.contains(&claim.0) && !local_macs.contains(&claim.1);
        let probes: Vec<_> = ips.iter().map(|ip| frame::address_probe(*ip, mac)).collect();
        let Some((ip, holder)) = send_probes(sockets, &probes, is_foreign)? else {
            return Ok(None);
        };
        // Confirm by unicast. With ARP suppression, a switch or hypervisor may still answer for a host that is dead.
        let mut probe = frame::address_probe(ip, mac);
        probe[..holder.len()].copy_from_slice(&holder);
        send_probes(sockets, &[probe], |claim| *claim == (ip, holder))
    }
}

/// [`AddressClaimer::announce`] with a socket of its own.
///
/// # Errors
/// If a frame cannot be sent.
pub fn announce(link: &Link, ips: &[IpAddr]) -> io::Result<()> {
    AddressClaimer::default().announce(link, ips)
}

/// [`AddressClaimer::find_conflict`] with sockets of its own.
///
/// # Errors
/// If a frame cannot be sent.
pub fn find_address_conflict(
    link: &Link,
    ips: &[IpAddr],
    local_macs: &[Mac],
) -> io::Result<Option<AddressClaim>> {
    AddressClaimer::default().find_conflict(link, ips, local_macs)
}

/// Sends the probes with retries, and waits for a reply that satisfies `is_match`.
fn send_probes(
    sockets: &[Socket],
    probes: &[Vec<u8>],
    is_match: impl Fn(&AddressClaim) -> bool,
) -> io::Result<Option<AddressClaim>> {
    for _ in 0..PROBE_COUNT {
        let deadline = Instant::now() + REPLY_TIMEOUT;
        for probe in probes {
            sockets[0].send(probe)?;
        }
        for socket in sockets {
            while let Some(claim) = next_claim(socket, deadline)? {
                if is_match(&claim) {
                    return Ok(Some(claim));
                }
            }
        }
    }
    Ok(None)
}

/// Receives the next frame that claims an address. After `deadline`, reads only frames that are already queued.
pub(crate) fn next_claim(socket: &Socket, deadline: Instant) -> io::Result<Option<AddressClaim>> {
    let mut buffer = [0; FRAME_BYTES_MAX];
    // Bound the loop in case of continuous traffic.
    while Instant::now() < deadline + REPLY_TIMEOUT {
        // A socket's read timeout would be rounded up by as much as two kernel ticks.
        let left = deadline.saturating_duration_since(Instant::now());
        let mut readable = [PollFd::new(socket.as_fd(), PollFlags::POLLIN)];
        if ppoll(&mut readable, Some(left.into()), None)? == 0 {
            return Ok(None);
        }
        let length = { socket }.read(&mut buffer)?;
        if let Some(claim) = frame::parse_claim(&buffer[..length]) {
            return Ok(Some(claim));
        }
    }
    Ok(None)
}

/// Opens a raw socket on the interface that receives the EtherType `ether_type`, or nothing if that is 0.
#[expect(unsafe_code, reason = "nix cannot set the protocol of a link-layer address")]
pub(crate) fn open_raw_socket(link: &Link, ether_type: u16) -> io::Result<Socket> {
    // Binding a socket that already has a protocol blocks for several milliseconds.
    let socket = Socket::new(Domain::PACKET, Type::RAW, None)?;
    let raw = sockaddr_ll { sll_protocol: ether_type.to_be(), ..*link.place.as_ref() };
    // SAFETY: the pointer is to an initialised `sockaddr_ll`, which the call copies.
    let address = unsafe { LinkAddr::from_raw((&raw const raw).cast(), None) };
    nix::sys::socket::bind(socket.as_raw_fd(), &address.ok_or(io::ErrorKind::InvalidInput)?)?;
    Ok(socket)
}

/// A BPF filter that passes only neighbour advertisements, so that other IPv6 traffic cannot fill the socket
/// (socket(7), `SO_ATTACH_FILTER`).
fn advertisement_filter() -> [SockFilter; 6] {
    const LOAD_BYTE: u16 = 0x30;
    const IF_EQUAL: u16 = 0x15;
    const RETURN: u16 = 0x06;
    [
        SockFilter::new(LOAD_BYTE, 0, 0, 20),
        SockFilter::new(IF_EQUAL, 0, 3, 58),
        SockFilter::new(LOAD_BYTE, 0, 0, 54),
        SockFilter::new(IF_EQUAL, 0, 1, 136),
        SockFilter::new(RETURN, 0, 0, u32::MAX),
        SockFilter::new(RETURN, 0, 0, 0),
    ]
}
