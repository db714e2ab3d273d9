//! Checks the order of a joining node's links.

use std::net::{IpAddr, SocketAddr};

use crate::error::Error;

/// Links must be in the same order on all nodes. Otherwise each link depends on both networks.
pub fn refuse_crossed(links: &[SocketAddr], theirs: &[SocketAddr]) -> Result<(), Error> {
    let own: Vec<IpAddr> = links.iter().map(SocketAddr::ip).collect();
    let theirs: Vec<IpAddr> = theirs.iter().take(own.len()).map(SocketAddr::ip).collect();
    match crossed(&own, &theirs, share_a_network) {
        Some((link, other)) => Err(Error::Usage(format!(
            "the --link options are in the wrong order: address {} is in the network of the cluster's link \
             {other}, but was given for link {link}. Run 'rota cluster link' on any cluster node to see the order",
            own[link]
        ))),
        None => Ok(()),
    }
}

/// The first address that is in the network of another link than its own, and that link.
fn crossed(
    own: &[IpAddr],
    theirs: &[IpAddr],
    share: impl Fn(IpAddr, IpAddr) -> bool,
) -> Option<(usize, usize)> {
    let pairs = own.iter().zip(theirs).enumerate();
    pairs.filter(|(_, (own, their))| !share(**own, **their)).find_map(|(link, (own, _))| {
        let other = theirs.iter().position(|their| share(*own, *their))?;
        Some((link, other))
    })
}

/// Whether another address is in the network of one of ours (IPv4; others are not compared).
fn share_a_network(own: IpAddr, other: IpAddr) -> bool {
    let (IpAddr::V4(own), IpAddr::V4(other)) = (own, other) else { return false };
    let interfaces = nix::ifaddrs::getifaddrs().into_iter().flatten();
    let masks = interfaces.filter_map(|interface| {
        let is_it = interface.address?.as_sockaddr_in()?.ip() == own;
        let mask = interface.netmask?.as_sockaddr_in()?.ip();
        is_it.then_some(u32::from(mask))
    });
    masks.into_iter().any(|mask| u32::from(own) & mask == u32::from(other) & mask)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crossed_links_are_detected() {
        let ip = |text: &str| text.parse::<IpAddr>().expect("an address");
        let theirs = [ip("10.0.0.1"), ip("10.1.0.1")];
        // The second byte is the network.
        let share = |a: IpAddr, b: IpAddr| {
            a.to_string().split('.').nth(1) == b.to_string().split('.').nth(1)
        };
        assert_eq!(crossed(&[ip("10.0.0.4"), ip("10.1.0.4")], &theirs, share), None);
        assert_eq!(crossed(&[ip("10.1.0.4"), ip("10.0.0.4")], &theirs, share), Some((0, 1)));
        assert_eq!(crossed(&[ip("10.7.0.4"), ip("10.8.0.4")], &theirs, share), None, "routed");
    }
}
