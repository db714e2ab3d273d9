//! The addresses on which this host is reached, changed while the daemon runs.

use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};

use nix::ifaddrs::{InterfaceAddress, getifaddrs};
use rota_ids::{LinkId, Text};
use rota_membership::{LinkState, PeerStatus, Standing};
use rota_node::links::{LinkTrial, NO_LINK, on};
use rota_node::report::StatusReport;

use crate::effects::Effects;

impl Effects {
    /// Why this host cannot do with other links; none if it can.
    pub fn refuses(&self, trial: &LinkTrial) -> Option<Text> {
        let node = &self.settings.node;
        if !self.settings.bind.is_empty() {
            return Some(Text::from(format!(
                "{node} listens elsewhere than others reach it ('bind' in its rotad.toml): its links \
                 cannot be changed while it runs"
            )));
        }
        let new = trial.addresses.get(&self.me());
        if let Some((address, error)) = new.and_then(|new| Some((new, try_address(*new).err()?))) {
            return Some(Text::from(match error.kind() {
                ErrorKind::AddrNotAvailable => format!(
                    "{node} has no address {}; 'ip address' there shows those that it has",
                    address.ip()
                ),
                _ => format!("{node} cannot listen on {address}: {error}"),
            }));
        }
        let Ok(status) = self.heart.status() else {
            return Some(format!("the heartbeats of {node} do not answer").into());
        };
        let needs_it = |peer: &&PeerStatus| {
            let is_other = |link: &rota_membership::LinkStatus| {
                let is_heard = matches!(link.state, LinkState::Heard | LinkState::Late);
                is_heard && link.link.0 != trial.link
            };
            peer.standing == Standing::Heard && !peer.links.iter().any(is_other)
        };
        let peer = status.table.peers.iter().find(needs_it)?.peer;
        let roster = self.directory.roster().unwrap_or_default().members;
        let name = roster.into_iter().find(|member| member.node_id == peer);
        let name = name.map_or_else(|| format!("node {peer}"), |member| member.name);
        Some(Text::from(format!(
            "{node} hears {name} on link {} only: mend the others first ('rota cluster link')",
            trial.link
        )))
    }

    /// The addresses by which the others know this host, as far as it has to have them itself.
    pub fn own_addresses(&self) -> Vec<SocketAddr> {
        let is_behind_others = !self.settings.bind.is_empty();
        if is_behind_others { Vec::new() } else { self.listening.borrow().clone() }
    }

    /// Listens on these addresses from now on, and after a restart, too.
    pub fn listen_on(&self, links: &[SocketAddr]) {
        let mut present = self.listening.borrow_mut();
        if !self.settings.bind.is_empty() || *present == links {
            return;
        }
        for place in 0..links.len().max(present.len()) {
            let (old, new) = (on(&present, place), on(links, place));
            let Ok(link) = u8::try_from(place) else { break };
            if old == new {
                continue;
            }
            let new = new.unwrap_or(NO_LINK);
            if let Err(error) = self.heart.relink(LinkId(link), new) {
                return tracing::error!(%error, link, "cannot listen");
            }
            if present.len() <= place {
                present.resize(place + 1, NO_LINK);
            }
            present[place] = new;
        }
        *present = links.to_vec();
        self.ears.listen_on(links);
        // As the file is now: people edit it while the daemon runs.
        let settings = match self.directory.settings() {
            Ok(settings) => settings,
            // What somebody is at work on is not overwritten. The log tells the next daemon.
            Err(error) => return tracing::error!("the new links are not written down: {error}"),
        };
        let settings = rota_settings::Settings { links: links.to_vec(), ..settings };
        if let Err(error) = self.directory.write_settings(&settings) {
            // The log tells the next daemon.
            tracing::error!(%error, "the new links cannot be kept");
        }
    }
}

/// Says which of these addresses this host does not have: the others call it there in vain.
pub fn tell_of_missing(addresses: &[SocketAddr]) {
    for (_, address) in missing(addresses) {
        tracing::error!(
            "this host has no address {address}, by which the other nodes know it. If all hosts have \
             moved to another network: give each its old address beside the new one, then 'rota cluster \
             link add'"
        );
    }
}

/// Warns in a report of addresses that this host has no more. If it has none of them, the others may well live: the
/// advice to go on without them goes.
pub fn add_to(report: &mut StatusReport, addresses: &[SocketAddr]) {
    let missing = missing(addresses);
    if !missing.is_empty() && missing.len() == addresses.iter().filter(|a| **a != NO_LINK).count() {
        report.warnings.retain(|warning| !warning.contains("rota cluster recover"));
    }
    for (link, address) in missing {
        let via = &report.via;
        let warning = format!(
            "{via}: this host has no address {address} any more, by which the others know it on link {link}. Was a \
             cable pulled, or has DHCP given it another one? Give it back ('ip address add'). The cluster takes a \
             new one while this host is heard on another link: 'rota cluster link update {link} {via}=ADDRESS'"
        );
        report.warnings.push(warning.into());
    }
}

/// Warns in a report of ports that other programs have. Heartbeats pass all the same, so all links look well.
pub fn add_taken_to(report: &mut StatusReport, taken: &[SocketAddr]) {
    for address in taken {
        let (via, port) = (&report.via, address.port());
        let warning = format!(
            "{via}: another program has TCP port {port} of {}, so the other nodes cannot call this one there. \
             'ss -tanp sport = :{port}' names it; the daemon takes the port as soon as it is free",
            address.ip()
        );
        report.warnings.push(warning.into());
    }
}

/// Those of these addresses that this host does not have, with their links.
fn missing(addresses: &[SocketAddr]) -> Vec<(usize, IpAddr)> {
    let links = addresses.iter().map(SocketAddr::ip).enumerate();
    // A link that was given up has no address, and who listens on all of them says nothing of his own. All of
    // 127.0.0.0/8 is here, and one address of it is named.
    let named = links.filter(|(_, ip)| !ip.is_unspecified() && !ip.is_loopback());
    named.filter(|(_, ip)| matches!(is_here(*ip), Ok(false))).collect()
}

fn is_here(ip: IpAddr) -> std::io::Result<bool> {
    let address = |interface: InterfaceAddress| {
        let known = interface.address?;
        let v4 = known.as_sockaddr_in().map(|known| IpAddr::V4(known.ip()));
        v4.or_else(|| known.as_sockaddr_in6().map(|known| IpAddr::V6(known.ip())))
    };
    Ok(getifaddrs()?.filter_map(address).any(|known| known == ip))
}

/// Both protocols are tried; nobody is to hear of it. Hosts with load balancers let programs bind
/// addresses that they do not have.
fn try_address(address: SocketAddr) -> std::io::Result<()> {
    if !is_here(address.ip())? {
        return Err(ErrorKind::AddrNotAvailable.into());
    }
    UdpSocket::bind(address)?;
    TcpListener::bind(address).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reports::tests::report;

    /// DHCP had given it another one. It was away, and was told how to go on without the others.
    #[test]
    fn a_host_that_has_lost_its_address_is_told_so() {
        // For documents (RFC 5737).
        let gone: SocketAddr = "192.0.2.7:7610".parse().unwrap();
        let here: SocketAddr = "127.0.0.9:7610".parse().unwrap();
        let told = |addresses: &[SocketAddr]| {
            let mut report = report("n2", "Started");
            report.warnings = vec!["n1 was lost: 'rota cluster recover'".into()];
            add_to(&mut report, addresses);
            report.warnings.join("\n")
        };
        let alone = told(&[NO_LINK, gone]);
        assert!(alone.contains("link update 1 n2=") && !alone.contains("recover"), "{alone}");
        let with_another = told(&[here, gone]);
        assert!(with_another.contains("192.0.2.7") && with_another.contains("recover"));
        assert!(!told(&[here]).contains("address"));
    }
}
