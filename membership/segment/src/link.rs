//! The network interfaces of this host.

use std::io;

use nix::ifaddrs::getifaddrs;
use nix::libc;
use nix::net::if_::InterfaceFlags;
use nix::sys::socket::LinkAddr;

use crate::frame::Mac;

/// A network interface.
#[derive(Clone)]
pub struct Link {
    /// Its name, `eth0`.
    pub name: String,
    /// Its number.
    pub index: u32,
    /// Where raw frames are sent to.
    pub place: LinkAddr,
    flags: InterfaceFlags,
}

impl Link {
    /// All of them.
    pub fn all() -> io::Result<Vec<Self>> {
        let entries = getifaddrs()?.filter_map(|entry| {
            let place = *entry.address?.as_link_addr()?;
            let index = u32::try_from(place.ifindex()).ok()?;
            Some(Self { name: entry.interface_name, index, place, flags: entry.flags })
        });
        Ok(entries.collect())
    }

    /// Why nobody can be reached through it.
    pub fn fault(&self) -> Option<String> {
        let name = &self.name;
        if !self.flags.contains(InterfaceFlags::IFF_UP) {
            Some(format!("{name} is down"))
        } else if !self.flags.contains(InterfaceFlags::IFF_LOWER_UP) {
            Some(format!("{name} has no carrier"))
        } else {
            None
        }
    }

    /// Why no address can be taken here, though others are reached through it: they would send to its old
    /// place until they forget that by themselves.
    pub fn refusal(&self) -> Option<String> {
        refusal_of(&self.name, self.place.hatype())
    }

    /// It leads nowhere but back.
    pub fn is_loopback(&self) -> bool {
        self.flags.contains(InterfaceFlags::IFF_LOOPBACK)
    }

    /// Its own address, where there are others who keep a table of such: none on a tunnel.
    pub fn mac(&self) -> Option<Mac> {
        let is_ethernet = self.place.hatype() == libc::ARPHRD_ETHER;
        let has_neighbours = is_ethernet && !self.flags.contains(InterfaceFlags::IFF_NOARP);
        self.place.addr().filter(|_| has_neighbours)
    }
}

fn refusal_of(name: &str, kind: u16) -> Option<String> {
    let is_infiniband = kind == libc::ARPHRD_INFINIBAND;
    is_infiniband.then(|| {
        format!("{name} is InfiniBand, where this agent cannot announce the address: use ocf:heartbeat:IPaddr2")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_taken_only_where_neighbours_can_be_told_or_are_none() {
        let refused = |kind| refusal_of("x0", kind).is_some();
        assert!(refused(libc::ARPHRD_INFINIBAND));
        assert!(
            ![libc::ARPHRD_ETHER, libc::ARPHRD_LOOPBACK, libc::ARPHRD_NONE]
                .into_iter()
                .any(refused)
        );
    }
}
