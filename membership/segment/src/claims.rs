//! Announces IP addresses and detects duplicates.

use std::io::{self, Read as _};
use std::net::IpAddr;
use std::os::fd::AsRawFd as _;
use std::time::{Duration, Instant};

use socket2::{Domain, Protocol, SockFilter, Socket, Type};

use crate::frame::{self, Claim, Mac};
use crate::link::Link;

/// The number of address probes, since a frame may be lost.
const QUESTIONS: u32 = 2;
/// The wait for a reply to each probe. A kernel replies within a millisecond.
pub(crate) const ANSWER_WAIT: Duration = Duration::from_millis(20);
/// Longer than all frames that are of interest.
const FRAME_BYTES_MAX: usize = 2048;

/// Announces these addresses to all neighbours.
///
/// # Errors
/// If a frame cannot be sent.
pub fn announce(link: &Link, ips: &[IpAddr]) -> io::Result<()> {
    let Some(mac) = link.mac() else { return Ok(()) };
    let socket = open(link, 0)?;
    for ip in ips {
        let switch = format!("/proc/sys/net/ipv6/conf/{}/forwarding", link.name);
        let is_router = ip.is_ipv6() && std::fs::read(switch).is_ok_and(|text| text != b"0\n");
        for frame in frame::announcements(*ip, mac, is_router) {
            socket.send(&frame)?;
        }
    }
    Ok(())
}

/// Finds another host that has one of these addresses. `own` lists this host's MAC addresses, because it answers itself
/// if two interfaces share a network.
///
/// # Errors
/// If a frame cannot be sent.
pub fn holder(link: &Link, ips: &[IpAddr], own: &[Mac]) -> io::Result<Option<Claim>> {
    let Some(mac) = link.mac() else { return Ok(None) };
    let mut sockets = Vec::new();
    if ips.iter().any(IpAddr::is_ipv4) {
        sockets.push(open(link, frame::ARP)?);
    }
    if ips.iter().any(IpAddr::is_ipv6) {
        let socket = open(link, frame::IPV6)?;
        socket.attach_filter(&advertisements_only())?;
        sockets.push(socket);
    }
    let is_foreign = |claim: &Claim| ips.contains(&claim.0) && !own.contains(&claim.1);
    let questions: Vec<_> = ips.iter().map(|ip| frame::question(*ip, mac)).collect();
    let Some((ip, holder)) = ask(&sockets, &questions, is_foreign)? else { return Ok(None) };
    // Confirm by unicast. With ARP suppression, a switch or hypervisor may still answer for a host that is dead.
    let mut question = frame::question(ip, mac);
    question[..holder.len()].copy_from_slice(&holder);
    ask(&sockets, &[question], |claim| *claim == (ip, holder))
}

/// Sends the probes with retries, and waits for a reply that satisfies `counts`.
fn ask(
    sockets: &[Socket],
    questions: &[Vec<u8>],
    counts: impl Fn(&Claim) -> bool,
) -> io::Result<Option<Claim>> {
    for _ in 0..QUESTIONS {
        let until = Instant::now() + ANSWER_WAIT;
        for question in questions {
            sockets[0].send(question)?;
        }
        for socket in sockets {
            while let Some(claim) = next_claim(socket, until)? {
                if counts(&claim) {
                    return Ok(Some(claim));
                }
            }
        }
    }
    Ok(None)
}

/// The next frame that claims an address; after `until` only what has arrived already.
pub(crate) fn next_claim(socket: &Socket, until: Instant) -> io::Result<Option<Claim>> {
    let mut buffer = [0; FRAME_BYTES_MAX];
    // Bound the loop in case of continuous traffic.
    while Instant::now() < until + ANSWER_WAIT {
        // A zero timeout would block forever.
        let left = until.saturating_duration_since(Instant::now()).max(Duration::from_micros(1));
        socket.set_read_timeout(Some(left))?;
        match { socket }.read(&mut buffer) {
            Ok(length) => {
                if let Some(claim) = frame::claim(&buffer[..length]) {
                    return Ok(Some(claim));
                }
            }
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(None),
            Err(error) => return Err(error),
        }
    }
    Ok(None)
}

/// Opens a raw socket on the interface that receives the EtherType `kind`, or nothing if that is 0.
pub(crate) fn open(link: &Link, kind: u16) -> io::Result<Socket> {
    let protocol = Protocol::from(i32::from(kind.to_be()));
    let socket = Socket::new(Domain::PACKET, Type::RAW, Some(protocol))?;
    nix::sys::socket::bind(socket.as_raw_fd(), &link.place)?;
    Ok(socket)
}

/// Lets the kernel drop all other IPv6, or a busy interface would fill the socket (socket(7),
/// `SO_ATTACH_FILTER`).
fn advertisements_only() -> [SockFilter; 6] {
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
