//! This node's link addresses, which can change while the daemon runs.

use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};

use nix::ifaddrs::{InterfaceAddress, getifaddrs};
use rota_engine::links::{LinkTrial, NO_LINK, address_on_link};
use rota_engine::state::ClusterState;
use rota_membership::{LinkState, PeerLiveness, PeerStatus};
use rota_membership_net::Handle;
use rota_settings::Settings;
use rota_types::{LinkId, NodeName, Text};

use crate::peer::server::PeerListener;
use crate::warning::HostWarning;

/// Validates and applies changes of this node's links.
pub struct LocalLinks {
    /// A copy of the node's settings, whose `links` track the addresses that heartbeats currently use.
    settings: Settings,
}

impl LocalLinks {
    /// Starts with the links in the settings.
    pub fn new(settings: &Settings) -> Self {
        Self { settings: settings.clone() }
    }

    /// Why this node cannot accept a link change; `None` if it can.
    pub fn validate_change(
        &self,
        trial: &LinkTrial,
        heartbeat: &Handle,
        state: &ClusterState,
    ) -> Option<Text> {
        let node = &self.settings.node;
        if !self.settings.bind.is_empty() {
            return Some(Text::from(format!(
                "{node} has 'bind' in its rotad.toml, so its links cannot be changed while it \
                 runs"
            )));
        }
        let new = trial.addresses.get(&self.settings.node_id);
        if let Some((address, error)) = new.and_then(|new| Some((new, test_bind(*new).err()?))) {
            return Some(Text::from(match error.kind() {
                ErrorKind::AddrNotAvailable => format!(
                    "{node} has no address {}; run 'ip address' there to list its addresses",
                    address.ip()
                ),
                _ => format!("{node} cannot listen on {address}: {error}"),
            }));
        }
        let Ok(status) = heartbeat.status() else {
            return Some(format!("the heartbeat thread on {node} does not respond").into());
        };
        let depends_on_link = |peer: &&PeerStatus| {
            let is_other = |link: &rota_membership::LinkStatus| {
                let is_up = matches!(link.state, LinkState::Up | LinkState::Late);
                is_up && link.link.0 != trial.link
            };
            peer.standing == PeerLiveness::Reachable && !peer.links.iter().any(is_other)
        };
        let peer = status.table.peers.iter().find(depends_on_link)?.peer;
        let name = state.name_of(peer).map_or_else(|| format!("node {peer}"), ToString::to_string);
        Some(Text::from(format!(
            "{node} reaches {name} on link {} only: repair the other links first ('rota cluster \
             link')",
            trial.link
        )))
    }

    /// Rebinds heartbeats and the peer server to `links`. Returns whether the addresses were changed.
    pub fn listen_on(
        &mut self,
        links: &[SocketAddr],
        heartbeat: &Handle,
        listener: &PeerListener,
    ) -> bool {
        let current = &mut self.settings.links;
        if !self.settings.bind.is_empty() || *current == links {
            return false;
        }
        for index in 0..links.len().max(current.len()) {
            let (old, new) = (address_on_link(current, index), address_on_link(links, index));
            let Ok(link) = u8::try_from(index) else { break };
            if old == new {
                continue;
            }
            let new = new.unwrap_or(NO_LINK);
            if let Err(error) = heartbeat.rebind_link(LinkId(link), new) {
                tracing::error!(%error, link, "could not switch this node's heartbeats to its new IP address on the cluster link");
                return false;
            }
            if current.len() <= index {
                current.resize(index + 1, NO_LINK);
            }
            current[index] = new;
        }
        *current = links.to_vec();
        listener.listen_on(links);
        true
    }
}

/// Logs the link addresses that no interface has.
pub fn log_missing_addresses(addresses: &[SocketAddr]) {
    for (_, address) in missing_addresses(addresses) {
        tracing::error!(
            "no interface has the link address {address}, so this host cannot use that cluster \
             link. If all hosts have moved to another network, temporarily give each host its \
             old address again, then add the new network with 'rota cluster link add'"
        );
    }
}

/// Warns of link addresses that no interface has. If all are missing, the other nodes are probably
/// running.
pub fn warn_of_missing(
    warnings: &mut Vec<HostWarning>,
    local_node: &NodeName,
    addresses: &[SocketAddr],
) {
    let missing = missing_addresses(addresses);
    let is_isolated = missing.len() == addresses.iter().filter(|a| **a != NO_LINK).count();
    for (link, address) in missing {
        warnings.push(HostWarning::AddressMissing {
            node: local_node.clone(),
            link,
            address,
            is_isolated,
        });
    }
}

/// Warns of links that are down because the heartbeat socket could not be bound.
pub fn warn_of_unbound(warnings: &mut Vec<HostWarning>, local_node: &NodeName, heartbeat: &Handle) {
    for (LinkId(link), (address, cause)) in heartbeat.unbound_links() {
        warnings.push(HostWarning::HeartbeatUnbound {
            node: local_node.clone(),
            link,
            address,
            cause: cause.to_string(),
        });
    }
}

/// Warns of TCP ports that another program uses. Such a link still looks healthy, because heartbeats use UDP.
pub fn warn_of_ports_in_use(
    warnings: &mut Vec<HostWarning>,
    local_node: &NodeName,
    in_use: &[SocketAddr],
) {
    for address in in_use {
        warnings.push(HostWarning::PortInUse {
            node: local_node.clone(),
            address: address.ip(),
            port: address.port(),
        });
    }
}

/// The addresses that no interface has, with their link numbers.
fn missing_addresses(addresses: &[SocketAddr]) -> Vec<(usize, IpAddr)> {
    let links = addresses.iter().map(SocketAddr::ip).enumerate();
    // Skip removed links, wildcards and 127.0.0.0/8, since interfaces list only one loopback address.
    let named = links.filter(|(_, ip)| !ip.is_unspecified() && !ip.is_loopback());
    named.filter(|(_, ip)| matches!(is_local(*ip), Ok(false))).collect()
}

fn is_local(ip: IpAddr) -> std::io::Result<bool> {
    let address = |interface: InterfaceAddress| {
        let known = interface.address?;
        let v4 = known.as_sockaddr_in().map(|known| IpAddr::V4(known.ip()));
        v4.or_else(|| known.as_sockaddr_in6().map(|known| IpAddr::V6(known.ip())))
    };
    Ok(getifaddrs()?.filter_map(address).any(|known| known == ip))
}

/// Test-binds UDP and TCP. Interfaces are checked too, because `ip_nonlocal_bind` lets any bind
/// succeed.
fn test_bind(address: SocketAddr) -> std::io::Result<()> {
    if !is_local(address.ip())? {
        return Err(ErrorKind::AddrNotAvailable.into());
    }
    UdpSocket::bind(address)?;
    TcpListener::bind(address).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_address_is_reported() {
        // A documentation address (RFC 5737).
        let gone: SocketAddr = "192.0.2.7:7610".parse().unwrap();
        let here: SocketAddr = "127.0.0.9:7610".parse().unwrap();
        let warnings = |addresses: &[SocketAddr]| {
            let mut warnings = Vec::new();
            warn_of_missing(&mut warnings, &"n2".into(), addresses);
            warnings.pop()
        };
        let only = warnings(&[NO_LINK, gone]).unwrap();
        assert!(only.to_string().contains("link update 1 n2=") && only.makes_recovery_unsafe());
        let one_of_two = warnings(&[here, gone]).unwrap();
        assert!(
            one_of_two.to_string().contains("192.0.2.7") && !one_of_two.makes_recovery_unsafe()
        );
        assert!(warnings(&[here]).is_none());
    }
}
