//! Checks the order of a joining node's links.

use std::net::{IpAddr, SocketAddr};

use rota_edit::error::Error;

/// Links must be in the same order on all nodes. Otherwise each link depends on both networks.
pub fn check_link_order(links: &[SocketAddr], peer_links: &[SocketAddr]) -> Result<(), Error> {
    let local: Vec<IpAddr> = links.iter().map(SocketAddr::ip).collect();
    let peer_links: Vec<IpAddr> = peer_links.iter().take(local.len()).map(SocketAddr::ip).collect();
    match find_swapped_link(&local, &peer_links, in_same_subnet) {
        Some((link, other)) => Err(Error::Usage(format!(
            "the --link options are in the wrong order: address {} is in the network of the cluster's link \
             {other}, but was given for link {link}. Run 'rota cluster link' on any cluster node to see the order",
            local[link]
        ))),
        None => Ok(()),
    }
}

/// Finds the first local address that lies in another link's subnet. Returns its link and that other link.
fn find_swapped_link(
    local: &[IpAddr],
    peer_links: &[IpAddr],
    same_subnet: impl Fn(IpAddr, IpAddr) -> bool,
) -> Option<(usize, usize)> {
    let pairs = local.iter().zip(peer_links).enumerate();
    pairs.filter(|(_, (local, peer))| !same_subnet(**local, **peer)).find_map(
        |(link, (local, _))| {
            let other = peer_links.iter().position(|peer| same_subnet(*local, *peer))?;
            Some((link, other))
        },
    )
}

/// Whether `other` is in the subnet of this host's address `local`. Always false for IPv6.
fn in_same_subnet(local: IpAddr, other: IpAddr) -> bool {
    let (IpAddr::V4(local), IpAddr::V4(other)) = (local, other) else { return false };
    let interfaces = nix::ifaddrs::getifaddrs().into_iter().flatten();
    let masks = interfaces.filter_map(|interface| {
        let is_match = interface.address?.as_sockaddr_in()?.ip() == local;
        let mask = interface.netmask?.as_sockaddr_in()?.ip();
        is_match.then_some(u32::from(mask))
    });
    masks.into_iter().any(|mask| u32::from(local) & mask == u32::from(other) & mask)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crossed_links_are_detected() {
        let ip = |text: &str| text.parse::<IpAddr>().expect("an address");
        let peer_links = [ip("10.0.0.1"), ip("10.1.0.1")];
        // The second byte is the network.
        let same_subnet = |a: IpAddr, b: IpAddr| {
            a.to_string().split('.').nth(1) == b.to_string().split('.').nth(1)
        };
        assert_eq!(
            find_swapped_link(&[ip("10.0.0.4"), ip("10.1.0.4")], &peer_links, same_subnet),
            None
        );
        assert_eq!(
            find_swapped_link(&[ip("10.1.0.4"), ip("10.0.0.4")], &peer_links, same_subnet),
            Some((0, 1))
        );
        assert_eq!(
            find_swapped_link(&[ip("10.7.0.4"), ip("10.8.0.4")], &peer_links, same_subnet),
            None,
            "routed"
        );
    }
}
