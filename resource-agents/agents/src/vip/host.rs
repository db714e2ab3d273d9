//! What a host does with addresses: finds their place, takes them, tells the neighbours, gives them
//! up.

use std::io;
use std::net::IpAddr;

use rota_segment::Link;

use super::kernel::{self, Held, New, Route};
use super::settings::Settings;
use crate::ocf::{Call, Code, Failure};

/// How often a stop looks again whether all is gone: once, unless somebody puts them back.
const REMOVALS_MAX: usize = 5;

/// The longest name of an interface, and of an address's label.
const LABEL_LETTERS_MAX: usize = 15;

/// This host as it was a moment ago.
pub struct Host {
    /// Its interfaces.
    pub links: Vec<Link>,
}

impl Host {
    /// Looks at it.
    pub fn look() -> Result<Self, Failure> {
        let links = Link::all();
        let links = links
            .map_err(|e| Failure::generic(format!("could not list the network interfaces: {e}")))?;
        Ok(Self { links })
    }

    /// Which of these addresses are here, wherever; on a loopback interface only if that is `nic`.
    pub fn held(&self, ips: &[IpAddr], nic: Option<&str>) -> Result<Vec<Held>, Failure> {
        let all = kernel::held();
        let all = all.map_err(|error| {
            Failure::generic(format!("could not list this host's IP addresses: {error}"))
        })?;
        let is_ours = |held: &Held| {
            let link = self.links.iter().find(|link| link.index == held.link);
            ips.contains(&held.ip)
                && link.is_none_or(|link| !link.is_loopback() || nic == Some(&link.name))
        };
        Ok(all.into_iter().filter(is_ours).collect())
    }

    /// The interface with this number.
    pub fn link(&self, index: u32) -> Result<&Link, Failure> {
        let found = self.links.iter().find(|link| link.index == index);
        found.ok_or_else(|| Failure::generic(format!("interface {index} has disappeared")))
    }

    /// Takes all the addresses. When one cannot be taken, others may have been.
    pub fn take_all(&self, call: &Call, settings: &Settings) -> Result<(), Failure> {
        let nic = settings.nic.as_deref();
        let ips = settings.ips();
        let (mut here, mut astray) = (Vec::new(), Vec::new());
        for held in self.held(&ips, nic)? {
            let is_here = nic.is_none_or(|nic| self.link(held.link).is_ok_and(|l| l.name == nic));
            if is_here { here.push(held) } else { astray.push(held) }
        }
        astray.iter().try_for_each(|held| self.remove(held))?;
        let mut new = Vec::new();
        for (ip, prefix) in &settings.wanted {
            match here.iter().find(|held| held.ip == *ip) {
                Some(held) => self.usable(held.link).map(drop)?,
                None => new.push(self.place(call, settings, *ip, *prefix)?),
            }
        }
        self.refuse_duplicates(call, &new)?;
        new.iter().try_for_each(|new| {
            let added = kernel::add(new);
            added.map_err(|error| {
                let is_off = new.ip.is_ipv6() && error.kind() == io::ErrorKind::PermissionDenied;
                let hint = if is_off { "; is IPv6 off there (sysctl disable_ipv6)?" } else { "" };
                Failure::generic(format!("could not add the virtual IP {}: {error}{hint}", new.ip))
            })
        })
    }

    /// Where and how an address is to be taken.
    fn place(
        &self,
        call: &Call,
        settings: &Settings,
        ip: IpAddr,
        prefix: Option<u8>,
    ) -> Result<New, Failure> {
        let named = settings.nic.as_ref().map(|nic| {
            let found = self.links.iter().find(|link| link.name == *nic);
            found.ok_or_else(|| Failure::generic(format!("there is no interface {nic}")))
        });
        let named = named.transpose()?.map(|link| link.index);
        let (link, prefix) = match (named, prefix) {
            (Some(link), Some(prefix)) => (link, prefix),
            (named, prefix) => {
                let route = kernel::route(ip, named);
                let route = route.map_err(|e| {
                    Failure::generic(format!("could not read the routing table: {e}"))
                })?;
                // With a router in between, that network is not here.
                let is_here = |r: &Route| r.is_direct && named.is_none_or(|link| link == r.link);
                let Some(route) = route.filter(is_here) else { return Err(self.no_network(ip)) };
                (route.link, prefix.unwrap_or(route.prefix))
            }
        };
        let place = self.usable(link)?;
        if let Some(reason) = place.refusal() {
            return Err(Failure::new(Code::Arguments, reason));
        }
        let name = &place.name;
        let label = settings.label.as_ref().filter(|_| ip.is_ipv4());
        let label = label.map(|label| format!("{name}:{label}"));
        if let Some(label) = label.as_ref().filter(|label| label.len() > LABEL_LETTERS_MAX) {
            let reason =
                format!("the label '{label}' has more than {LABEL_LETTERS_MAX} characters");
            // Elsewhere the interface may have a shorter name.
            return Err(Failure::new(Code::Arguments, reason));
        }
        Ok(New {
            ip,
            prefix,
            link,
            broadcast: settings.broadcast.of(ip, prefix),
            label,
            no_prefix_route: call.boolean("noprefixroute")?,
            preferred_lifetime: if ip.is_ipv6() { settings.preferred_lifetime } else { u32::MAX },
        })
    }

    /// Why there is no place for an address: the routes of an interface that is down are gone, too.
    fn no_network(&self, ip: IpAddr) -> Failure {
        let held = kernel::held().unwrap_or_default();
        let mut links =
            held.iter().filter(|held| held.is_near(ip)).map(|held| self.usable(held.link));
        links.find_map(Result::err).unwrap_or_else(|| {
            let reason = "is in no network of this host: set 'nic' and 'cidr_netmask'";
            Failure::generic(format!("{ip} {reason}"))
        })
    }

    /// The interface with this number, when others can be reached through it.
    fn usable(&self, index: u32) -> Result<&Link, Failure> {
        let link = self.link(index)?;
        link.fault().map_or(Ok(link), |fault| Err(Failure::generic(fault)))
    }

    /// Asks the neighbours whether one of them has an address that is to be taken.
    fn refuse_duplicates(&self, call: &Call, new: &[New]) -> Result<(), Failure> {
        let (ask_v4, ask_v6) = (call.boolean("run_arping")?, !call.boolean("nodad")?);
        let own: Vec<_> = self.links.iter().filter_map(Link::mac).collect();
        for link in &self.links {
            let here = new.iter().filter(|new| new.link == link.index).map(|new| new.ip);
            let asked: Vec<IpAddr> =
                here.filter(|ip| if ip.is_ipv4() { ask_v4 } else { ask_v6 }).collect();
            if asked.is_empty() {
                continue;
            }
            let holder = rota_segment::holder(link, &asked, &own);
            let holder = holder.map_err(|e| Failure::generic(format!("{}: {e}", link.name)))?;
            if let Some((ip, mac)) = holder {
                let mac = mac.map(|byte| format!("{byte:02x}")).join(":");
                return Err(Failure::generic(format!(
                    "the virtual IP {ip} is in use by another host (MAC address {mac}, seen on \
                     interface {})",
                    link.name
                )));
            }
        }
        Ok(())
    }

    /// Tells the neighbours of these addresses. What goes wrong is said and nothing more: neighbours
    /// also find out by themselves, later.
    pub fn announce(&self, held: &[Held]) {
        for link in &self.links {
            let here = held.iter().filter(|held| held.link == link.index);
            let ips: Vec<IpAddr> = here.map(|held| held.ip).collect();
            if !ips.is_empty() {
                let done = rota_segment::announce(link, &ips);
                done.unwrap_or_else(|error| {
                    eprintln!("could not announce the virtual IP on {}: {error}", link.name)
                });
            }
        }
    }

    /// Removes these addresses wherever they are, and looks that they are gone.
    pub fn remove_all(&self, ips: &[IpAddr], nic: Option<&str>) -> Result<(), Failure> {
        let mut reason = Failure::generic(
            "could not remove the virtual IP: another process keeps adding the address again",
        );
        for _ in 0..REMOVALS_MAX {
            let held = self.held(ips, nic)?;
            if held.is_empty() {
                return Ok(());
            }
            // What stops one of them does not keep the others here.
            for failure in held.iter().filter_map(|held| self.remove(held).err()) {
                reason = failure;
            }
        }
        Err(reason)
    }

    fn remove(&self, held: &Held) -> Result<(), Failure> {
        // With the first address of a network the kernel removes the others, unless told otherwise
        // (ip-sysctl: promote_secondaries). Where that cannot be set, their monitors see it.
        if let (Ok(link), true) = (self.link(held.link), held.ip.is_ipv4() && !held.is_secondary) {
            let _ = std::fs::write(
                format!("/proc/sys/net/ipv4/conf/{}/promote_secondaries", link.name),
                "1",
            );
        }
        let removed = kernel::remove(held);
        removed.map_err(|e| {
            Failure::generic(format!("could not remove the virtual IP {}: {e}", held.ip))
        })
    }
}
