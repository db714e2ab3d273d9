//! Reads interfaces and routes, and changes addresses, in the current network namespace through rtnetlink(7).

use std::io::{self, Read as _};
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use netlink_packet_core::{
    DecodeError, NLM_F_ACK, NLM_F_CREATE, NLM_F_DUMP, NLM_F_DUMP_INTR, NLM_F_EXCL, NLM_F_REQUEST,
    NetlinkDeserializable, NetlinkHeader, NetlinkMessage, NetlinkPayload, NlasIterator,
};
use netlink_packet_route::address::{AddressAttribute, AddressFlags, AddressMessage, CacheInfo};
use netlink_packet_route::link::{LinkAttribute, LinkMessage, Prop};
use netlink_packet_route::route::{RouteAttribute, RouteFlags, RouteMessage, RouteType};
use netlink_packet_route::{AddressFamily, RouteNetlinkMessage as Message};
use nix::errno::Errno;
use nix::libc;
use rota_system::arp::Link;
use socket2::{Domain, Protocol, Socket, Type};

/// The timeout for a netlink reply. The kernel normally answers at once.
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);
/// The netlink receive buffer size. The kernel's largest dump datagram is 32 KiB.
const DATAGRAM_BYTES_MAX: usize = 64 * 1024;
/// Attempts at a dump that is interrupted by concurrent changes.
const DUMP_ATTEMPTS_MAX: usize = 20;
/// The lookup errors for a missing route, or an unreachable, blackhole or prohibit route (ip-route(8)).
const NO_ROUTE: [Errno; 4] =
    [Errno::ENETUNREACH, Errno::EHOSTUNREACH, Errno::EINVAL, Errno::EACCES];

/// An address that this host has.
pub struct AssignedAddress {
    /// The address.
    pub ip: IpAddr,
    /// The index of the interface that has the address.
    pub link_index: u32,
    /// Whether the address is secondary. The kernel removes it with its primary, unless promote_secondaries is set.
    pub is_secondary: bool,
    message: AddressMessage,
}

/// An address to add.
pub struct NewAddress {
    /// The address.
    pub ip: IpAddr,
    /// The prefix length.
    pub prefix: u8,
    /// The index of the interface that gets the address.
    pub link_index: u32,
    /// IPv4 only: the broadcast address.
    pub broadcast: Option<Ipv4Addr>,
    /// IPv4 only: a label for legacy tools, such as `eth0:web`.
    pub label: Option<String>,
    /// Whether to suppress the automatic route to the address's subnet.
    pub no_prefix_route: bool,
    /// The preferred lifetime in seconds. `u32::MAX` means forever.
    pub preferred_lifetime: u32,
}

/// The result of a route lookup.
pub struct Route {
    /// The route's prefix length.
    pub prefix: u8,
    /// The outgoing interface's index; 0 for a multipath route.
    pub link_index: u32,
    /// Whether the destination is on-link, without a gateway.
    pub is_direct: bool,
    /// The interface is up and has a carrier.
    pub is_link_up: bool,
}

/// All interfaces of this host.
pub fn list_links() -> io::Result<Vec<Link>> {
    let answers = dump(&Message::GetLink(LinkMessage::default()))?;
    Ok(answers.into_iter().filter_map(link_from_message).collect())
}

/// All addresses of this host.
pub fn list_addresses() -> io::Result<Vec<AssignedAddress>> {
    let answers = dump(&Message::GetAddress(AddressMessage::default()))?;
    Ok(answers.into_iter().filter_map(AssignedAddress::from_message).collect())
}

/// Reads a consistent copy of one of the kernel's tables.
fn dump(query: &Message) -> io::Result<Vec<Message>> {
    for _ in 0..DUMP_ATTEMPTS_MAX {
        match send_request(query.clone(), NLM_F_DUMP) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            answers => return answers,
        }
    }
    Err(io::Error::other("another process changed them during every attempt"))
}

/// Adds an address, succeeding if it already exists.
pub fn add_address(new: &NewAddress) -> io::Result<()> {
    match send_request(Message::NewAddress(new.to_message()), NLM_F_CREATE | NLM_F_EXCL) {
        Err(error) if error.raw_os_error() == Some(Errno::EEXIST as i32) => Ok(()),
        done => done.map(drop),
    }
}

/// Removes an address, succeeding if it is already gone.
pub fn remove_address(assigned: &AssignedAddress) -> io::Result<()> {
    // These errors mean that the address, or its whole interface, is already gone.
    let gone = [Errno::EADDRNOTAVAIL, Errno::ENODEV].map(|errno| Some(errno as i32));
    match send_request(Message::DelAddress(assigned.message.clone()), 0) {
        Err(error) if gone.contains(&error.raw_os_error()) => Ok(()),
        done => done.map(drop),
    }
}

/// The route to `ip`, through the interface `link` if it is given.
pub fn lookup_route(ip: IpAddr, link: Option<u32>) -> io::Result<Option<Route>> {
    let mut query = RouteMessage::default();
    query.header.address_family = family(ip);
    query.header.destination_prefix_length = address_bits(ip);
    // Request the matching table entry instead of the resolved host route.
    query.header.flags = RouteFlags::FibMatch;
    query.attributes.push(RouteAttribute::Destination(ip.into()));
    query.attributes.extend(link.map(RouteAttribute::Oif));
    let answers = match send_request(Message::GetRoute(query), 0) {
        Err(error) if NO_ROUTE.map(|errno| Some(errno as i32)).contains(&error.raw_os_error()) => {
            return Ok(None);
        }
        answers => answers?,
    };
    Ok(answers.into_iter().find_map(Route::from_message))
}

/// Sends one request and collects the answers until the kernel says that it is done.
fn send_request(message: Message, flags: u16) -> io::Result<Vec<Message>> {
    let mut header = NetlinkHeader::default();
    header.flags = NLM_F_REQUEST | NLM_F_ACK | flags;
    let mut request = NetlinkMessage::new(header, NetlinkPayload::from(message));
    request.finalize();
    let mut bytes = vec![0; request.buffer_len()];
    request.serialize(&mut bytes);
    // Use a new socket for each request, so that it holds no responses to earlier ones.
    let domain = Domain::from(libc::AF_NETLINK);
    let socket = Socket::new(domain, Type::RAW, Some(Protocol::from(libc::NETLINK_ROUTE)))?;
    socket.set_read_timeout(Some(REPLY_TIMEOUT))?;
    socket.send(&bytes)?;

    let (mut answers, mut was_changed) = (Vec::new(), false);
    let mut buffer = vec![0; DATAGRAM_BYTES_MAX];
    loop {
        let length = (&socket).read(&mut buffer)?;
        let mut rest = &buffer[..length];
        while !rest.is_empty() {
            let answer =
                NetlinkMessage::<FilteredMessage>::deserialize(rest).map_err(io::Error::other)?;
            let length = (answer.header.length as usize).next_multiple_of(4);
            rest = rest.get(length..).unwrap_or_default();
            was_changed |= answer.header.flags & NLM_F_DUMP_INTR != 0;
            match answer.payload {
                NetlinkPayload::InnerMessage(FilteredMessage(inner)) => answers.push(inner),
                NetlinkPayload::Error(error) if error.code.is_some() => {
                    return Err(error.to_io());
                }
                NetlinkPayload::Done(done) if done.code != 0 => {
                    return Err(io::Error::from_raw_os_error(done.code.saturating_abs()));
                }
                NetlinkPayload::Error(_) | NetlinkPayload::Done(_) if was_changed => {
                    return Err(io::ErrorKind::Interrupted.into());
                }
                NetlinkPayload::Error(_) | NetlinkPayload::Done(_) => return Ok(answers),
                _ => {}
            }
        }
    }
}

/// A reply with only the attributes that the agent uses. The parser rejects some valid ones, such as a label that is
/// not UTF-8, and an unrelated address must not fail a stop.
struct FilteredMessage(Message);

impl NetlinkDeserializable for FilteredMessage {
    type Error = DecodeError;

    fn deserialize(header: &NetlinkHeader, payload: &[u8]) -> Result<Self, DecodeError> {
        // The libc crate has this only for glibc.
        const RTA_VIA: u16 = 18;
        // The attributes follow a `struct ifinfomsg`, `struct ifaddrmsg` or `struct rtmsg`.
        let (offset, used): (usize, &[u16]) = match header.message_type {
            libc::RTM_NEWLINK => (16, &[libc::IFLA_ADDRESS]),
            libc::RTM_NEWADDR => (8, &[libc::IFA_ADDRESS, libc::IFA_LOCAL]),
            libc::RTM_NEWROUTE => {
                (12, &[libc::RTA_OIF, libc::RTA_GATEWAY, RTA_VIA, libc::RTA_MULTIPATH])
            }
            _ => (payload.len(), &[]),
        };
        let (fixed, attributes) = payload.split_at(offset.min(payload.len()));
        let mut filtered = fixed.to_vec();
        for attribute in NlasIterator::new(attributes) {
            let attribute = attribute?;
            if used.contains(&attribute.kind()) {
                let length = usize::from(attribute.length()).next_multiple_of(4);
                filtered.extend(attribute.into_inner().iter().take(length));
            }
        }
        let mut message = Message::deserialize(header, &filtered)?;
        if let Message::NewLink(link) = &mut message {
            link.attributes.extend(parse_link_names(attributes));
        }
        Ok(Self(message))
    }
}

/// An interface's name attributes. Unlike the library's parser, this accepts names that are not UTF-8.
fn parse_link_names(attributes: &[u8]) -> Vec<LinkAttribute> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end_matches('\0').to_owned();
    let names = NlasIterator::new(attributes).flatten().filter_map(|it| match it.kind() {
        libc::IFLA_IFNAME => Some(LinkAttribute::IfName(text(it.value()))),
        libc::IFLA_PROP_LIST => {
            let properties = NlasIterator::new(it.value()).flatten();
            let names = properties.filter(|it| it.kind() == libc::IFLA_ALT_IFNAME);
            let names = names.map(|it| Prop::AltIfName(text(it.value())));
            Some(LinkAttribute::PropList(names.collect()))
        }
        _ => None,
    });
    names.collect()
}

fn link_from_message(message: Message) -> Option<Link> {
    let Message::NewLink(LinkMessage { header, attributes, .. }) = message else { return None };
    let (mut name, mut alternatives, mut address) = (None, Vec::new(), Vec::new());
    for attribute in attributes {
        match attribute {
            LinkAttribute::IfName(text) => name = Some(text),
            LinkAttribute::Address(bytes) => address = bytes,
            LinkAttribute::PropList(properties) => {
                alternatives.extend(properties.into_iter().filter_map(|it| match it {
                    Prop::AltIfName(text) => Some(text),
                    _ => None,
                }));
            }
            _ => {}
        }
    }
    let hardware = (header.link_layer_type.into(), address.as_slice());
    Link::from_netlink((name?, alternatives), header.index, header.flags.bits(), hardware)
}

/// How many bits an address of this kind has.
pub fn address_bits(ip: IpAddr) -> u8 {
    if ip.is_ipv4() { 32 } else { 128 }
}

fn family(ip: IpAddr) -> AddressFamily {
    if ip.is_ipv4() { AddressFamily::Inet } else { AddressFamily::Inet6 }
}

impl AssignedAddress {
    /// Whether the address is unique only on its link.
    pub fn is_link_local(&self) -> bool {
        match self.ip {
            IpAddr::V4(ip) => ip.is_link_local(),
            IpAddr::V6(ip) => ip.is_unicast_link_local(),
        }
    }

    /// Whether `ip` is in the same network.
    pub fn is_same_subnet(&self, ip: IpAddr) -> bool {
        let number = |ip| match ip {
            IpAddr::V4(ip) => u128::from(ip.to_bits()),
            IpAddr::V6(ip) => ip.to_bits(),
        };
        let hosts = u32::from(address_bits(ip).saturating_sub(self.message.header.prefix_len));
        let differing = number(self.ip) ^ number(ip);
        self.ip.is_ipv4() == ip.is_ipv4() && differing.checked_shr(hosts).unwrap_or(0) == 0
    }

    fn from_message(message: Message) -> Option<Self> {
        let Message::NewAddress(message) = message else { return None };
        let (mut local, mut address) = (None, None);
        for attribute in &message.attributes {
            match attribute {
                AddressAttribute::Local(ip) => local = Some(*ip),
                AddressAttribute::Address(ip) => address = Some(*ip),
                _ => {}
            }
        }
        // If both are present, `Address` is the peer of a point-to-point link.
        let ip = local.or(address)?;
        let flags = AddressFlags::from_bits_retain(message.header.flags.bits().into());
        let is_secondary = flags.contains(AddressFlags::Secondary);
        Some(Self { ip, link_index: message.header.index, is_secondary, message })
    }
}

impl NewAddress {
    fn to_message(&self) -> AddressMessage {
        let mut message = AddressMessage::default();
        message.header.family = family(self.ip);
        message.header.prefix_len = self.prefix;
        message.header.index = self.link_index;
        // The kernel's duplicate address detection would delay an IPv6 address by a second or two, and the agent has
        // already run its own.
        let mut flags = AddressFlags::Nodad;
        flags.set(AddressFlags::Noprefixroute, self.no_prefix_route);
        let mut lifetime = CacheInfo::default();
        lifetime.ifa_preferred = self.preferred_lifetime;
        lifetime.ifa_valid = u32::MAX;
        message.attributes = vec![
            AddressAttribute::Local(self.ip),
            AddressAttribute::Address(self.ip),
            AddressAttribute::Flags(flags),
            AddressAttribute::CacheInfo(lifetime),
        ];
        message.attributes.extend(self.broadcast.map(AddressAttribute::Broadcast));
        message.attributes.extend(self.label.clone().map(AddressAttribute::Label));
        message
    }
}

impl Route {
    fn from_message(message: Message) -> Option<Self> {
        let Message::NewRoute(message) = message else { return None };
        let mut route = Self {
            prefix: message.header.destination_prefix_length,
            link_index: 0,
            is_direct: true,
            is_link_up: !message.header.flags.intersects(RouteFlags::Dead | RouteFlags::Linkdown),
        };
        for attribute in &message.attributes {
            match attribute {
                RouteAttribute::Oif(link) => route.link_index = *link,
                RouteAttribute::Gateway(_)
                | RouteAttribute::Via(_)
                | RouteAttribute::MultiPath(_) => {
                    route.is_direct = false;
                }
                _ => {}
            }
        }
        (message.header.kind == RouteType::Unicast).then_some(route)
    }
}
