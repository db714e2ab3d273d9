//! The last message: a host's notice that its daemon is dead and will not be restarted.
//!
//! It is encrypted and authenticated like a heartbeat, and its header names the sender and the dead daemon's
//! incarnation. The start number is inverted there, which gives the message a replay window of its own, apart from that
//! daemon's heartbeats. The plaintext is invalid protobuf, so that releases before 0.4.0 drop the datagram.

use std::io;
use std::time::Duration;

use rota_types::{Incarnation, LinkId, NodeId, StartId};

use crate::crypto::{DecryptedDatagram, Encryptor};
use crate::handle::Config;
use crate::udp::LinkSockets;

/// No protobuf message begins with a zero byte.
const PLAINTEXT: &[u8] = b"\0last message";

/// How many times the message is sent to each peer on each link, since nothing acknowledges it.
const COPIES: usize = 3;
const COPY_INTERVAL: Duration = Duration::from_millis(20);

/// Receives the sender of a last message, and the incarnation of its dead daemon.
pub type LastMessageHandler = Box<dyn Fn(NodeId, Incarnation) + Send>;

/// Tells all peers that the daemon with this configuration is dead.
///
/// # Errors
/// If there are peers, and no datagram could be sent to any of them.
pub fn send_last_message(config: &Config) -> io::Result<()> {
    let mut salt = [0; 12];
    getrandom::fill(&mut salt)?;
    let mut encryptor = Encryptor::new(config.me, invert(config.incarnation), salt, &config.keys);
    let (mut links, mut is_sent, mut failure) = (Vec::new(), false, None);
    for (link, local) in (0u8..).zip(&config.links).filter(|(_, local)| local.port() != 0) {
        match LinkSockets::bind(*local) {
            Ok(sockets) => links.push((LinkId(link), sockets)),
            Err(error) => failure = Some(error),
        }
    }
    let mut datagram = Vec::new();
    for copy in 0..COPIES {
        if copy > 0 {
            std::thread::sleep(COPY_INTERVAL);
        }
        for (link, sockets) in &mut links {
            for peer in &config.peers {
                let Some(address) = peer.address_on(*link) else { continue };
                if encryptor.seal(peer.peer, *link, &mut datagram, |out| out.extend(PLAINTEXT)) {
                    match sockets.send(peer.peer, address, &datagram) {
                        Ok(()) => is_sent = true,
                        Err(error) => failure = Some(error),
                    }
                }
            }
        }
    }
    failure.filter(|_| !is_sent).map_or(Ok(()), Err)
}

/// The incarnation that a last message declares dead; `None` for any other datagram.
pub(crate) fn decode(datagram: &DecryptedDatagram<'_>) -> Option<Incarnation> {
    (datagram.plain == PLAINTEXT).then(|| invert(datagram.incarnation))
}

const fn invert(incarnation: Incarnation) -> Incarnation {
    Incarnation { boot: incarnation.boot, start: StartId(!incarnation.start.0) }
}

#[cfg(test)]
mod tests {
    use rota_types::BootId;

    use super::*;
    use crate::codec::decode_heartbeat;
    use crate::crypto::RejectReason;

    #[test]
    fn a_release_that_knows_only_heartbeats_rejects_the_message() {
        let incarnation = invert(Incarnation { boot: BootId(1), start: StartId(1) });
        assert_eq!(decode_heartbeat(incarnation, PLAINTEXT), Err(RejectReason::Content));
    }
}
