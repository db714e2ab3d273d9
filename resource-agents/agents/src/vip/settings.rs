//! Parses the agent's parameters.

use std::net::{IpAddr, Ipv4Addr};

use super::netlink::address_bits;
use crate::ocf::{AgentCall, Failure};

/// The parsed parameters of a call.
pub struct Settings {
    /// The addresses, with their prefix lengths if given.
    pub addresses: Vec<(IpAddr, Option<u8>)>,
    /// The interface. If unset, the routing table determines it.
    pub nic: Option<String>,
    /// The IPv4 address label, without the interface name.
    pub label: Option<String>,
    /// How the IPv4 broadcast address is chosen.
    pub broadcast: Broadcast,
    /// The preferred lifetime of an IPv6 address, in seconds.
    pub preferred_lifetime: u32,
}

/// How the IPv4 broadcast address is chosen.
#[derive(Clone, Copy)]
pub enum Broadcast {
    /// The last address of the network.
    Last,
    /// The first address of the network, as in very old networks.
    First,
    /// An explicit address.
    Explicit(Ipv4Addr),
}

impl Settings {
    /// Reads the parameters.
    ///
    /// # Errors
    /// If a parameter is invalid.
    pub fn from_call(call: &AgentCall) -> Result<Self, Failure> {
        let default_prefix = call.param("cidr_netmask").map(parse_netmask).transpose()?;
        let all: Vec<(IpAddr, Option<u8>)> =
            split_list(call.required_param("ip")?).map(parse_address).collect::<Result<_, _>>()?;
        // With mixed families, `cidr_netmask` applies only to IPv4. An IPv6 /24 would make a huge range on-link.
        let has_ipv4 = all.iter().any(|(ip, _)| ip.is_ipv4());
        let mut addresses = Vec::new();
        for (ip, prefix) in all {
            let prefix = prefix.or(default_prefix.filter(|_| ip.is_ipv4() || !has_ipv4));
            if prefix.is_some_and(|prefix| prefix > address_bits(ip)) {
                return Err(Failure::misconfigured(format!(
                    "the prefix length is too large for {ip}"
                )));
            }
            addresses.push((ip, prefix));
        }
        if addresses.is_empty() {
            return Err(Failure::misconfigured("'ip' has no address"));
        }
        let (nic, label) = nic_and_label(call);
        Ok(Self {
            addresses,
            nic: nic.map(str::to_owned),
            label: label.or(call.param("iflabel")).map(str::to_owned),
            broadcast: match call.param("broadcast") {
                None | Some("+") => Broadcast::Last,
                Some("-") => Broadcast::First,
                Some(text) => Broadcast::Explicit(text.parse().map_err(|_| {
                    Failure::misconfigured(format!(
                        "'broadcast' must be an address, + or -, not '{text}'"
                    ))
                })?),
            },
            preferred_lifetime: match call.param("preferred_lft") {
                None | Some("forever") => u32::MAX,
                Some(text) => text.parse().map_err(|_| {
                    Failure::misconfigured(format!(
                        "'preferred_lft' must be seconds or 'forever', not '{text}'"
                    ))
                })?,
            },
        })
    }

    /// The virtual IP addresses, without their prefix lengths.
    pub fn ips(&self) -> Vec<IpAddr> {
        self.addresses.iter().map(|(ip, _)| *ip).collect()
    }
}

/// Splits the `nic` parameter into interface and label, because IPaddr2 accepts `eth0:web`.
pub fn nic_and_label(call: &AgentCall) -> (Option<&str>, Option<&str>) {
    let text = call.param("nic");
    text.and_then(|text| text.split_once(':')).map_or((text, None), |(n, l)| (Some(n), Some(l)))
}

/// The addresses that a stop removes. Invalid ones are skipped, because they were never added.
pub fn addresses_to_remove(call: &AgentCall) -> Vec<IpAddr> {
    let text = call.param("ip").unwrap_or_default();
    split_list(text).filter_map(|entry| Some(parse_address(entry).ok()?.0)).collect()
}

impl Broadcast {
    /// The broadcast address of the subnet of `ip`; `None` for IPv6 and for /31 and /32 subnets.
    pub fn address_for(self, ip: IpAddr, prefix: u8) -> Option<Ipv4Addr> {
        let IpAddr::V4(ip) = ip else { return None };
        let hosts = u32::MAX.checked_shr(prefix.into()).unwrap_or(0);
        match self {
            _ if prefix > 30 => None,
            Self::Last => Some((ip.to_bits() | hosts).into()),
            Self::First => Some((ip.to_bits() & !hosts).into()),
            Self::Explicit(at) => Some(at),
        }
    }
}

/// Splits a list at whitespace and commas.
pub fn split_list(text: &str) -> impl Iterator<Item = &str> {
    text.split([' ', ',', '\t', '\n']).filter(|entry| !entry.is_empty())
}

/// Parses an address with an optional prefix length: `10.0.0.5` or `10.0.0.5/24`.
pub fn parse_address(entry: &str) -> Result<(IpAddr, Option<u8>), Failure> {
    let (ip, prefix) = entry.split_once('/').map_or((entry, None), |(ip, bits)| (ip, Some(bits)));
    let ip =
        ip.parse().map_err(|_| Failure::misconfigured(format!("'{ip}' is not an IP address")))?;
    Ok((ip, prefix.map(parse_netmask).transpose()?))
}

/// Parses a netmask, written as `24` or `255.255.255.0`, into a prefix length.
fn parse_netmask(text: &str) -> Result<u8, Failure> {
    let dotted = || {
        let mask = text.parse::<Ipv4Addr>().ok()?.to_bits();
        (mask.leading_ones() + mask.trailing_zeros() == 32).then(|| mask.leading_ones() as u8)
    };
    let wrong = || {
        Failure::misconfigured(format!(
            "'{text}' is not a valid netmask: give the prefix length, such as 24"
        ))
    };
    text.parse().ok().or_else(dotted).ok_or_else(wrong)
}
