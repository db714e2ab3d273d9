//! Checks that rotad will be able to listen on the links of a new node.

use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, UdpSocket};

use rota_edit::error::Error;

/// Whether a port that is in use now is an error.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PortRequirement {
    /// The ports must be free, because the daemon is about to start.
    MustBeFree,
    /// The ports may be in use, because the daemon starts later or the previous daemon still holds them.
    MayBeInUse,
}

/// Refuses a link whose heartbeat socket cannot be bound. The daemon itself waits for a TCP port that is in use.
pub(super) fn check_bindable(links: &[SocketAddr], ports: PortRequirement) -> Result<(), Error> {
    // Keep the sockets open, so that a duplicate link fails to bind.
    let mut bound = Vec::new();
    for link in links {
        match UdpSocket::bind(link) {
            Ok(socket) => bound.push(socket),
            // A new IPv6 address is tentative for a moment. The daemon can bind it regardless.
            Err(error) if error.kind() == ErrorKind::AddrNotAvailable => {}
            Err(error)
                if error.kind() == ErrorKind::AddrInUse && ports == PortRequirement::MayBeInUse => {
            }
            Err(_) if matches!(link.ip(), IpAddr::V6(ip) if ip.is_unicast_link_local()) => {
                return Err(Error::Usage(format!(
                    "--link {}: IPv6 link-local addresses are not supported; give a global or unique local address",
                    link.ip()
                )));
            }
            Err(error) => {
                return Err(Error::Usage(format!("--link {link}: could not bind UDP: {error}")));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_that_cannot_be_bound_are_refused() {
        let link_local =
            check_bindable(&["[fe80::1]:7610".parse().unwrap()], PortRequirement::MayBeInUse);
        assert!(link_local.unwrap_err().to_string().contains("link-local"));
        let taken = UdpSocket::bind("127.0.0.1:0").unwrap();
        let links = [taken.local_addr().unwrap()];
        assert!(check_bindable(&links, PortRequirement::MayBeInUse).is_ok());
        assert!(check_bindable(&links, PortRequirement::MustBeFree).is_err());
    }
}
