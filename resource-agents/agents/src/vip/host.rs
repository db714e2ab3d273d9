//! Adds, announces and removes addresses on the local host.

use std::cell::RefCell;
use std::io;
use std::net::IpAddr;

use rota_system::arp::{AddressClaimer, Link};

use super::netlink::{self, AssignedAddress, NewAddress, Route};
use super::settings::Settings;
use crate::ocf::{AgentCall, Failure, OcfCode};

/// Removal attempts per stop. More than one is needed only if another process re-adds an address.
const REMOVALS_MAX: usize = 5;

/// The longest name of an interface, and of an address's label.
const LABEL_LENGTH_MAX: usize = 15;

/// A snapshot of the host's interfaces.
pub struct Host {
    /// The host's network interfaces.
    pub links: Vec<Link>,
    claimer: RefCell<AddressClaimer>,
}

impl Host {
    /// Reads the interfaces.
    pub fn read_interfaces() -> Result<Self, Failure> {
        let links = netlink::list_links();
        let links = links
            .map_err(|e| Failure::generic(format!("could not list the network interfaces: {e}")))?;
        Ok(Self { links, claimer: RefCell::default() })
    }

    /// Which of these addresses are on any interface. A loopback interface counts only if it is `nic`. If `nic`
    /// is set, a link-local address counts only there.
    pub fn assigned_addresses(
        &self,
        ips: &[IpAddr],
        nic: Option<&str>,
    ) -> Result<Vec<AssignedAddress>, Failure> {
        let all = netlink::list_addresses();
        let all = all.map_err(|error| {
            Failure::generic(format!("could not list this host's IP addresses: {error}"))
        })?;
        let is_ours = |assigned: &AssignedAddress| {
            let link = self.links.iter().find(|link| link.index == assigned.link_index);
            let is_named = link.zip(nic).is_some_and(|(link, nic)| link.has_name(nic));
            let is_scoped =
                link.is_some_and(Link::is_loopback) || (nic.is_some() && assigned.is_link_local());
            ips.contains(&assigned.ip) && (is_named || !is_scoped)
        };
        Ok(all.into_iter().filter(is_ours).collect())
    }

    /// The interface with this index.
    pub fn link(&self, index: u32) -> Result<&Link, Failure> {
        let found = self.links.iter().find(|link| link.index == index);
        found.ok_or_else(|| Failure::generic(format!("interface {index} has disappeared")))
    }

    /// Adds all addresses. After a failure, some may have been added.
    pub fn add_addresses(&self, call: &AgentCall, settings: &Settings) -> Result<(), Failure> {
        let nic = settings.nic.as_deref();
        let ips = settings.ips();
        let (mut here, mut misplaced) = (Vec::new(), Vec::new());
        for assigned in self.assigned_addresses(&ips, nic)? {
            let is_here =
                nic.is_none_or(|nic| self.link(assigned.link_index).is_ok_and(|l| l.has_name(nic)));
            if is_here { here.push(assigned) } else { misplaced.push(assigned) }
        }
        misplaced.iter().try_for_each(|assigned| self.remove(assigned))?;
        let mut new = Vec::new();
        for (ip, prefix) in &settings.addresses {
            match here.iter().find(|assigned| assigned.ip == *ip) {
                Some(assigned) => self.usable_link(assigned.link_index).map(drop)?,
                None => new.push(self.plan_address(call, settings, *ip, *prefix)?),
            }
        }
        // With `requires=quorum`, a hung node answers until it is fenced. That must not fail the start on every node.
        if call.meta_attribute("before_fencing") != Some("true") {
            let new: Vec<_> = new.iter().map(|new| (new.ip, new.link_index)).collect();
            self.find_duplicate(call, &new)?.map_or(Ok(()), |it| Err(Failure::generic(it)))?;
        }
        new.iter().try_for_each(|new| {
            let added = netlink::add_address(new);
            added.map_err(|error| {
                let is_off = new.ip.is_ipv6() && error.kind() == io::ErrorKind::PermissionDenied;
                let hint = if is_off { "; is IPv6 off there (sysctl disable_ipv6)?" } else { "" };
                Failure::generic(format!("could not add the virtual IP {}: {error}{hint}", new.ip))
            })
        })
    }

    /// Chooses the interface, prefix length and options for an address.
    fn plan_address(
        &self,
        call: &AgentCall,
        settings: &Settings,
        ip: IpAddr,
        prefix: Option<u8>,
    ) -> Result<NewAddress, Failure> {
        let named = settings.nic.as_ref().map(|nic| {
            let found = self.links.iter().find(|link| link.has_name(nic));
            found.ok_or_else(|| Failure::generic(format!("there is no interface {nic}")))
        });
        let named = named.transpose()?.map(|link| link.index);
        let (link_index, prefix) = match (named, prefix) {
            (Some(link), Some(prefix)) => (link, prefix),
            (named, prefix) => {
                let route = netlink::lookup_route(ip, named);
                let route = route.map_err(|e| {
                    Failure::generic(format!("could not read the routing table: {e}"))
                })?;
                // A route through a gateway means that the network is not local.
                let is_here =
                    |r: &Route| r.is_direct && named.is_none_or(|link| link == r.link_index);
                let Some(route) = route.filter(is_here) else {
                    return Err(self.no_route_failure(ip));
                };
                (route.link_index, prefix.unwrap_or(route.prefix))
            }
        };
        let interface = self.usable_link(link_index)?;
        if let Some(reason) = interface.unsupported_reason() {
            return Err(Failure::new(OcfCode::InvalidParameter, reason));
        }
        let name = &interface.name;
        let label = settings.label.as_ref().filter(|_| ip.is_ipv4());
        let label = label.map(|label| format!("{name}:{label}"));
        if let Some(label) = label.as_ref().filter(|label| label.len() > LABEL_LENGTH_MAX) {
            let reason = format!("the label '{label}' has more than {LABEL_LENGTH_MAX} characters");
            // Report a node-specific error, because the interface may have a shorter name on another node.
            return Err(Failure::new(OcfCode::InvalidParameter, reason));
        }
        Ok(NewAddress {
            ip,
            prefix,
            link_index,
            broadcast: settings.broadcast.address_for(ip, prefix),
            label,
            no_prefix_route: call.bool_param("noprefixroute")?,
            preferred_lifetime: if ip.is_ipv6() { settings.preferred_lifetime } else { u32::MAX },
        })
    }

    /// Explains why no interface has a route to the address. An interface that is down loses its routes.
    fn no_route_failure(&self, ip: IpAddr) -> Failure {
        let assigned = netlink::list_addresses().unwrap_or_default();
        let mut links = assigned
            .iter()
            .filter(|assigned| assigned.is_same_subnet(ip))
            .map(|assigned| self.usable_link(assigned.link_index));
        links.find_map(Result::err).unwrap_or_else(|| {
            let reason = "is in no network of this host: set 'nic' and 'cidr_netmask'";
            Failure::generic(format!("{ip} {reason}"))
        })
    }

    /// The interface with this index, if it is up and has a carrier.
    fn usable_link(&self, index: u32) -> Result<&Link, Failure> {
        let link = self.link(index)?;
        link.down_reason().map_or(Ok(link), |fault| Err(Failure::generic(fault)))
    }

    /// Looks for another host that has one of these addresses, each given with its interface. Describes the first.
    pub(super) fn find_duplicate(
        &self,
        call: &AgentCall,
        addresses: &[(IpAddr, u32)],
    ) -> Result<Option<String>, Failure> {
        let (probe_v4, probe_v6) = (call.bool_param("run_arping")?, !call.bool_param("nodad")?);
        let own: Vec<_> = self.links.iter().filter_map(Link::mac).collect();
        for link in &self.links {
            let here = addresses.iter().filter(|(_, index)| *index == link.index).map(|it| it.0);
            let to_probe: Vec<IpAddr> =
                here.filter(|ip| if ip.is_ipv4() { probe_v4 } else { probe_v6 }).collect();
            if to_probe.is_empty() {
                continue;
            }
            let holder = self.claimer.borrow_mut().find_conflict(link, &to_probe, &own);
            let holder = holder.map_err(|e| Failure::generic(format!("{}: {e}", link.name)))?;
            if let Some((ip, mac)) = holder {
                let mac = mac.map(|byte| format!("{byte:02x}")).join(":");
                return Ok(Some(format!(
                    "the virtual IP {ip} is in use by another host (MAC address {mac}, seen on \
                     interface {})",
                    link.name
                )));
            }
        }
        Ok(None)
    }

    /// Announces these addresses. Failures are only logged, because neighbours update their caches eventually.
    pub fn announce(&self, assigned: &[AssignedAddress]) {
        for link in &self.links {
            let here = assigned.iter().filter(|assigned| assigned.link_index == link.index);
            let ips: Vec<IpAddr> = here.map(|assigned| assigned.ip).collect();
            if !ips.is_empty() {
                let done = self.claimer.borrow_mut().announce(link, &ips);
                done.unwrap_or_else(|error| {
                    eprintln!("could not announce the virtual IP on {}: {error}", link.name)
                });
            }
        }
    }

    /// Removes these addresses from all interfaces and verifies that they are gone.
    pub fn remove_all(&self, ips: &[IpAddr], nic: Option<&str>) -> Result<(), Failure> {
        let mut reason = Failure::generic(
            "could not remove the virtual IP: another process keeps adding the address again",
        );
        for _ in 0..REMOVALS_MAX {
            let assigned = self.assigned_addresses(ips, nic)?;
            if assigned.is_empty() {
                return Ok(());
            }
            // One failed removal must not prevent the others.
            for failure in assigned.iter().filter_map(|assigned| self.remove(assigned).err()) {
                reason = failure;
            }
        }
        Err(reason)
    }

    fn remove(&self, assigned: &AssignedAddress) -> Result<(), Failure> {
        // Removing a primary address also removes its secondaries unless promote_secondaries is set. If it cannot be
        // set, their monitors detect the loss.
        if let (Ok(link), true) =
            (self.link(assigned.link_index), assigned.ip.is_ipv4() && !assigned.is_secondary)
        {
            let _ = std::fs::write(
                format!("/proc/sys/net/ipv4/conf/{}/promote_secondaries", link.name),
                "1",
            );
        }
        let removed = netlink::remove_address(assigned);
        removed.map_err(|e| {
            Failure::generic(format!("could not remove the virtual IP {}: {e}", assigned.ip))
        })
    }
}
