//! Encodes and decodes ARP (RFC 826, RFC 5227) and IPv6 neighbour discovery (RFC 4861) frames, without I/O.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// A MAC address.
pub type Mac = [u8; 6];
/// An IP address and the MAC address that claims it.
pub type AddressClaim = (IpAddr, Mac);

/// The EtherType of ARP.
pub const ARP: u16 = 0x0806;
/// The EtherType of IPv6.
pub const IPV6: u16 = 0x86dd;

const BROADCAST: Mac = [0xff; 6];
const ZERO_MAC: Mac = [0; 6];
const ARP_REQUEST: u8 = 1;
const ARP_REPLY: u8 = 2;

const ICMPV6: u8 = 58;
const SOLICITATION: u8 = 135;
const ADVERTISEMENT: u8 = 136;
/// The Router and Override flags of a neighbour advertisement (RFC 4861 §4.4).
const ROUTER_FLAG: u8 = 0x80;
const OVERRIDE_FLAG: u8 = 0x20;
/// Where the body of an IPv6 packet begins in a frame.
const IPV6_PAYLOAD_OFFSET: usize = 14 + 40;

/// The gratuitous ARP or neighbour advertisement frames that announce `ip` at `mac`.
///
/// A forwarding host must set the router flag, or its neighbours stop using it as a router.
pub fn announcements(ip: IpAddr, mac: Mac, is_router: bool) -> Vec<Vec<u8>> {
    match ip {
        // Some hosts learn only from requests, and others only from replies.
        IpAddr::V4(ip) => {
            vec![
                arp_frame(ARP_REQUEST, (mac, ip), (ZERO_MAC, ip)),
                arp_frame(ARP_REPLY, (mac, ip), (mac, ip)),
            ]
        }
        IpAddr::V6(ip) => {
            let flags = if is_router { ROUTER_FLAG | OVERRIDE_FLAG } else { OVERRIDE_FLAG };
            let mut body = vec![ADVERTISEMENT, 0, 0, 0, flags, 0, 0, 0];
            body.extend(ip.octets());
            // Option 2, eight bytes long: the target link-layer address.
            body.extend([2, 1]);
            body.extend(mac);
            vec![icmpv6_frame(mac, ip, Ipv6Addr::new(0xff02, 0, 0, 0, 0, 0, 0, 1), body)]
        }
    }
}

/// A duplicate address probe, which does not claim `ip` (RFC 5227 §2.1.1, RFC 4862 §5.4.2).
pub fn address_probe(ip: IpAddr, mac: Mac) -> Vec<u8> {
    match ip {
        IpAddr::V4(ip) => arp_frame(ARP_REQUEST, (mac, Ipv4Addr::UNSPECIFIED), (ZERO_MAC, ip)),
        IpAddr::V6(ip) => {
            let mut body = vec![SOLICITATION, 0, 0, 0, 0, 0, 0, 0];
            body.extend(ip.octets());
            let [.., a, b, c] = ip.octets();
            let mut group = Ipv6Addr::new(0xff02, 0, 0, 0, 0, 1, 0xff00, 0).octets();
            group[13..].copy_from_slice(&[a, b, c]);
            icmpv6_frame(mac, Ipv6Addr::UNSPECIFIED, group.into(), body)
        }
    }
}

/// An ordinary ARP request (RFC 826). A host that is configuring its address would take an [`address_probe`] for a
/// conflict.
pub(crate) fn arp_request(ip: Ipv4Addr, from: (Mac, Ipv4Addr)) -> Vec<u8> {
    arp_frame(ARP_REQUEST, from, (ZERO_MAC, ip))
}

/// The address claim in a frame, if it has one.
pub fn parse_claim(frame: &[u8]) -> Option<AddressClaim> {
    let mac = |at: usize| Mac::try_from(frame.get(at..at + 6)?).ok();
    match u16::from_be_bytes([*frame.get(12)?, *frame.get(13)?]) {
        ARP => {
            let ip = <[u8; 4]>::try_from(frame.get(28..32)?).ok()?;
            Some((ip.into(), mac(22)?))
        }
        IPV6 if frame.get(20) == Some(&ICMPV6)
            && frame.get(IPV6_PAYLOAD_OFFSET) == Some(&ADVERTISEMENT) =>
        {
            let ip =
                <[u8; 16]>::try_from(frame.get(IPV6_PAYLOAD_OFFSET + 8..IPV6_PAYLOAD_OFFSET + 24)?)
                    .ok()?;
            Some((ip.into(), mac(6)?))
        }
        _ => None,
    }
}

/// An ICMP echo request carrying `echo_id`, without the IP header. The kernel computes the ICMPv6 checksum.
pub fn echo_request(peer: IpAddr, echo_id: [u8; 4]) -> Vec<u8> {
    let mut body = [[if peer.is_ipv4() { 8 } else { 128 }, 0, 0, 0], echo_id].concat();
    let sum = checksum(body.clone());
    body[2..4].copy_from_slice(&sum);
    body
}

/// Whether a packet is the echo reply with `echo_id`. Raw IPv4 sockets include the IP header.
pub fn is_echo_reply(peer: IpAddr, packet: &[u8], echo_id: [u8; 4]) -> bool {
    let (begin, reply) = match peer {
        IpAddr::V4(_) => (packet.first().map_or(0, |first| usize::from(first & 0x0f) * 4), 0),
        IpAddr::V6(_) => (0, 129),
    };
    packet.get(begin) == Some(&reply) && packet.get(begin + 4..begin + 8) == Some(&echo_id)
}

fn arp_frame(operation: u8, from: (Mac, Ipv4Addr), to: (Mac, Ipv4Addr)) -> Vec<u8> {
    let mut frame = ethernet_header(from.0, BROADCAST, ARP);
    // The ARP header: hardware type Ethernet, protocol IPv4, their address lengths, and the operation.
    frame.extend([0, 1, 8, 0, 6, 4, 0, operation]);
    for (mac, ip) in [from, to] {
        frame.extend(mac);
        frame.extend(ip.octets());
    }
    frame
}

/// An ICMPv6 multicast frame with its checksum.
fn icmpv6_frame(mac: Mac, from: Ipv6Addr, group: Ipv6Addr, mut body: Vec<u8>) -> Vec<u8> {
    // The length fits in one byte, because neighbour discovery messages are a few dozen bytes long.
    let length = u8::try_from(body.len()).unwrap_or(u8::MAX);
    let mut addresses = from.octets().to_vec();
    addresses.extend(group.octets());
    // RFC 4443 §2.3: the checksum includes the pseudo-header.
    let sum = checksum([&addresses[..], &[0, length, 0, ICMPV6], &body].concat());
    body[2..4].copy_from_slice(&sum);

    let [.., a, b, c, d] = group.octets();
    let mut frame = ethernet_header(mac, [0x33, 0x33, a, b, c, d], IPV6);
    // Version 6; a hop limit of 255 proves that no router was in between.
    frame.extend([0x60, 0, 0, 0, 0, length, ICMPV6, 255]);
    frame.extend(addresses);
    frame.extend(body);
    frame
}

fn ethernet_header(from: Mac, to: Mac, ether_type: u16) -> Vec<u8> {
    [&to[..], &from, &ether_type.to_be_bytes()].concat()
}

/// Computes the Internet checksum (RFC 1071). The number of bytes must be even.
fn checksum(bytes: Vec<u8>) -> [u8; 2] {
    let mut sum: u32 =
        bytes.chunks(2).map(|pair| u32::from(pair[0]) << 8 | u32::from(pair[1])).sum();
    while sum > 0xffff {
        sum = (sum & 0xffff) + (sum >> 16);
    }
    (!(sum as u16)).to_be_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEST_MAC: Mac = [2, 0, 0, 0, 0, 7];

    #[test]
    fn announcement_claims_the_address_and_a_probe_does_not() {
        for ip in ["10.0.0.5", "2001:db8::5"] {
            let ip: IpAddr = ip.parse().unwrap();
            for frame in announcements(ip, TEST_MAC, false) {
                assert_eq!(parse_claim(&frame), Some((ip, TEST_MAC)));
            }
            assert_ne!(parse_claim(&address_probe(ip, TEST_MAC)), Some((ip, TEST_MAC)));
        }
    }

    #[test]
    fn truncated_frames_claim_nothing() {
        for frame in announcements("2001:db8::5".parse().unwrap(), TEST_MAC, true) {
            (0..IPV6_PAYLOAD_OFFSET + 24)
                .for_each(|length| assert_eq!(parse_claim(&frame[..length]), None));
        }
    }
}
