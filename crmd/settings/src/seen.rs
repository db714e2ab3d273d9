//! Checks with a TCP connection whether another host's daemon is running. The caller need not be a member.

use std::io::{ErrorKind, Read as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use crate::settings::Member;

/// The connection timeout.
const ANSWERS_WITHIN: Duration = Duration::from_secs(1);

/// How long to wait for the peer to close the connection. A relay or NAT in front of a dead host closes it at once,
/// while a daemon waits for a request.
const HANGS_UP_WITHIN: Duration = Duration::from_millis(300);

/// The result of the check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Seen {
    /// The daemon is listening.
    Runs,
    /// The connection was refused or closed at once.
    Ended,
    /// The host does not answer.
    Silent,
}

impl Member {
    /// Connects to the node's peer port on each link in turn. Takes up to 1 s per unresponsive link.
    pub fn look(&self) -> Seen {
        let mut seen = Seen::Silent;
        // A removed link has an unspecified address.
        for address in self.links.iter().filter(|address| !address.ip().is_unspecified()) {
            match knock(address) {
                Seen::Runs => return Seen::Runs,
                Seen::Ended => seen = Seen::Ended,
                Seen::Silent => {}
            }
        }
        seen
    }
}

fn knock(address: &SocketAddr) -> Seen {
    let mut line = match TcpStream::connect_timeout(address, ANSWERS_WITHIN) {
        Ok(line) => line,
        Err(error) if error.kind() == ErrorKind::ConnectionRefused => return Seen::Ended,
        Err(_) => return Seen::Silent,
    };
    if line.set_read_timeout(Some(HANGS_UP_WITHIN)).is_err() {
        return Seen::Runs;
    }
    match line.read(&mut [0]) {
        Ok(0) => Seen::Ended,
        Err(error) if error.kind() == ErrorKind::ConnectionReset => Seen::Ended,
        Ok(_) | Err(_) => Seen::Runs,
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use rota_ids::NodeId;

    use super::*;

    #[test]
    fn open_connection_means_running_and_closed_means_ended() {
        let door = TcpListener::bind("127.0.0.1:0").expect("a port");
        let links = vec![SocketAddr::from(([0; 4], 0)), door.local_addr().expect("its address")];
        let member = Member { node_id: NodeId(2), name: "n2".to_owned(), links };
        assert_eq!(member.look(), Seen::Runs);
        let relay = std::thread::spawn(move || {
            // Accept and close both the earlier connection and the next one.
            (0..2).for_each(|_| drop(door.accept()));
            door
        });
        assert_eq!(member.look(), Seen::Ended);
        drop(relay.join());
        assert_eq!(member.look(), Seen::Ended);
    }
}
