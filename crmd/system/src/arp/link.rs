//! The network interfaces of this host.

use std::io;

use nix::ifaddrs::getifaddrs;
use nix::libc;
use nix::net::if_::InterfaceFlags;
use nix::sys::socket::{LinkAddr, SockaddrLike as _};

use crate::arp::frame::Mac;

/// A network interface.
#[derive(Clone)]
pub struct Link {
    /// The interface name, such as `eth0`.
    pub name: String,
    /// The interface index.
    pub index: u32,
    /// The link-layer address for binding raw sockets.
    pub place: LinkAddr,
    flags: InterfaceFlags,
    alternative_names: Vec<String>,
}

impl Link {
    /// Lists the interfaces that have a link-layer address, which excludes tun and WireGuard devices.
    pub fn all() -> io::Result<Vec<Self>> {
        let entries = getifaddrs()?.filter_map(|entry| {
            let place = *entry.address?.as_link_addr()?;
            let index = u32::try_from(place.ifindex()).ok()?;
            let (name, flags) = (entry.interface_name, entry.flags);
            Some(Self { name, index, place, flags, alternative_names: Vec::new() })
        });
        Ok(entries.collect())
    }

    /// An interface as rtnetlink(7) describes it. `address` is empty if it has none.
    #[expect(unsafe_code, reason = "nix cannot construct a link-layer address")]
    pub fn from_netlink(
        (name, alternative_names): (String, Vec<String>),
        index: u32,
        flags: u32,
        (hardware_type, address): (u16, &[u8]),
    ) -> Option<Self> {
        let mut raw = libc::sockaddr_ll {
            sll_family: libc::AF_PACKET as u16,
            sll_protocol: 0,
            sll_ifindex: index.cast_signed(),
            sll_hatype: hardware_type,
            sll_pkttype: 0,
            sll_halen: 0,
            sll_addr: [0; 8],
        };
        for (slot, byte) in raw.sll_addr.iter_mut().zip(address) {
            *slot = *byte;
            raw.sll_halen += 1;
        }
        // SAFETY: the pointer is to an initialised `sockaddr_ll`, which the call copies.
        let place = unsafe { LinkAddr::from_raw((&raw const raw).cast(), None) }?;
        let flags = InterfaceFlags::from_bits_truncate(flags.cast_signed());
        Some(Self { name, index, place, flags, alternative_names })
    }

    /// Whether this is the interface's name, or one of its alternative names.
    pub fn has_name(&self, name: &str) -> bool {
        self.name == name || self.alternative_names.iter().any(|other| other == name)
    }

    /// Why the interface is unusable, if it is.
    pub fn down_reason(&self) -> Option<String> {
        let name = &self.name;
        if !self.flags.contains(InterfaceFlags::IFF_UP) {
            Some(format!("{name} is down"))
        } else if !self.flags.contains(InterfaceFlags::IFF_LOWER_UP) {
            Some(format!("{name} has no carrier"))
        } else {
            None
        }
    }

    /// Why a virtual IP cannot be used on this interface. Without announcements, neighbours would send to the old node
    /// until their caches expire.
    pub fn unsupported_reason(&self) -> Option<String> {
        unsupported_type_reason(&self.name, self.place.hatype())
    }

    /// Whether this is a loopback interface.
    pub fn is_loopback(&self) -> bool {
        self.flags.contains(InterfaceFlags::IFF_LOOPBACK)
    }

    /// The MAC address of an Ethernet interface that uses ARP; `None` for others, such as tunnels.
    pub fn mac(&self) -> Option<Mac> {
        let is_ethernet = self.place.hatype() == libc::ARPHRD_ETHER;
        let has_neighbours = is_ethernet && !self.flags.contains(InterfaceFlags::IFF_NOARP);
        self.place.addr().filter(|_| has_neighbours)
    }
}

fn unsupported_type_reason(name: &str, hardware_type: u16) -> Option<String> {
    let is_infiniband = hardware_type == libc::ARPHRD_INFINIBAND;
    is_infiniband.then(|| {
        format!("{name} is InfiniBand, where this agent cannot announce the address: use ocf:heartbeat:IPaddr2")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_infiniband_interfaces_are_refused() {
        let refused = |hardware_type| unsupported_type_reason("x0", hardware_type).is_some();
        assert!(refused(libc::ARPHRD_INFINIBAND));
        assert!(
            ![libc::ARPHRD_ETHER, libc::ARPHRD_LOOPBACK, libc::ARPHRD_NONE]
                .into_iter()
                .any(refused)
        );
    }
}
