//! Pings a peer, such as a router (RFC 792, RFC 4443 §4). As in BFD (RFC 5880 §6.8.4), the peer is down after several
//! consecutive losses.

use std::io::{self, ErrorKind, Read as _};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use rota_system::arp::frame::{echo_request, is_echo_reply};
use socket2::{Domain, Protocol, Socket, Type};

use crate::ocf::Failure;

/// The number of unanswered pings after which a peer is down.
pub const PING_COUNT: u32 = 3;

/// Parses a peer address. A link-local one needs a suffix such as `%eth0`.
///
/// # Errors
/// If `text` is not a valid unicast address.
pub fn parse_peer(text: &str) -> Result<(IpAddr, Option<&str>), Failure> {
    let (ip, nic) = text.split_once('%').map_or((text, None), |(ip, nic)| (ip, Some(nic)));
    let wrong = |why: &str| Failure::misconfigured(format!("the peer '{text}' {why}"));
    let ip: IpAddr = ip.parse().map_err(|_| wrong("must be one IP address"))?;
    let is_link_local = matches!(ip, IpAddr::V6(ip) if ip.is_unicast_link_local());
    if ip.is_unspecified() || ip.is_multicast() || ip == Ipv4Addr::BROADCAST {
        Err(wrong("is not a unicast address"))
    } else if is_link_local != nic.is_some() {
        Err(wrong("needs its interface if it is link-local, and only then: fe80::1%eth0"))
    } else {
        Ok((ip, nic))
    }
}

/// Whether the peer answers any of [`PING_COUNT`] pings, each with the timeout `timeout`.
///
/// # Errors
/// If sending fails, for example because there is no route.
pub fn responds_to_ping(peer: IpAddr, nic: Option<&str>, timeout: Duration) -> io::Result<bool> {
    let (domain, protocol) = match peer {
        IpAddr::V4(_) => (Domain::IPV4, Protocol::ICMPV4),
        IpAddr::V6(_) => (Domain::IPV6, Protocol::ICMPV6),
    };
    let socket = Socket::new(domain, Type::RAW, Some(protocol))?;
    socket.bind_device(nic.map(str::as_bytes))?;
    // Receive only from this peer.
    socket.connect(&SocketAddr::new(peer, 0).into())?;
    let echo_id = std::process::id().to_be_bytes();
    let mut packet = [0; 256];
    for _ in 0..PING_COUNT {
        socket.send(&echo_request(peer, echo_id))?;
        let sent = Instant::now();
        loop {
            // Read once more after the timeout, because on a busy host the reply may already be queued.
            let left = timeout.saturating_sub(sent.elapsed());
            socket.set_read_timeout(Some(left.max(Duration::from_micros(1))))?;
            match (&socket).read(&mut packet) {
                Ok(length) if is_echo_reply(peer, &packet[..length], echo_id) => return Ok(true),
                Ok(_) if !left.is_zero() => {}
                Err(error) if error.kind() != ErrorKind::WouldBlock => return Err(error),
                _ => break,
            }
        }
    }
    Ok(false)
}
