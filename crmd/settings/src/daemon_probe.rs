//! Checks with a TCP connection whether another host's daemon is running. The caller need not be a member.

use std::io::{ErrorKind, Read as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use crate::settings::Member;

/// The connection timeout.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// How long to wait for the peer to close the connection. A relay or NAT in front of a dead host closes it at once,
/// while a daemon waits for a request.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(300);

/// The result of probing another host's daemon over TCP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DaemonLiveness {
    /// The daemon is listening.
    Runs,
    /// The daemon is not running: the connection was refused or closed at once.
    Ended,
    /// The host does not answer.
    Silent,
}

impl Member {
    /// Connects to the node's peer port on each link in turn. Takes up to 1 s per unresponsive link.
    pub fn probe_daemon(&self) -> DaemonLiveness {
        let mut liveness = DaemonLiveness::Silent;
        // A removed link has an unspecified address.
        for address in self.links.iter().filter(|address| !address.ip().is_unspecified()) {
            match probe_address(address) {
                DaemonLiveness::Runs => return DaemonLiveness::Runs,
                DaemonLiveness::Ended => liveness = DaemonLiveness::Ended,
                DaemonLiveness::Silent => {}
            }
        }
        liveness
    }
}

fn probe_address(address: &SocketAddr) -> DaemonLiveness {
    let mut stream = match TcpStream::connect_timeout(address, CONNECT_TIMEOUT) {
        Ok(stream) => stream,
        Err(error) if error.kind() == ErrorKind::ConnectionRefused => return DaemonLiveness::Ended,
        Err(_) => return DaemonLiveness::Silent,
    };
    if stream.set_read_timeout(Some(CLOSE_TIMEOUT)).is_err() {
        return DaemonLiveness::Runs;
    }
    match stream.read(&mut [0]) {
        Ok(0) => DaemonLiveness::Ended,
        Err(error) if error.kind() == ErrorKind::ConnectionReset => DaemonLiveness::Ended,
        Ok(_) | Err(_) => DaemonLiveness::Runs,
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use rota_types::NodeId;

    use super::*;

    #[test]
    fn a_daemon_counts_as_running_only_if_the_probe_connection_stays_open() {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let links =
            vec![SocketAddr::from(([0; 4], 0)), listener.local_addr().expect("its address")];
        let member = Member { node_id: NodeId(2), name: "n2".to_owned(), links };
        assert_eq!(member.probe_daemon(), DaemonLiveness::Runs);
        let relay = std::thread::spawn(move || {
            // Accept and close both the earlier connection and the next one.
            (0..2).for_each(|_| drop(listener.accept()));
            listener
        });
        assert_eq!(member.probe_daemon(), DaemonLiveness::Ended);
        drop(relay.join());
        assert_eq!(member.probe_daemon(), DaemonLiveness::Ended);
    }
}
