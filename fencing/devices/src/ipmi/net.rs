//! UDP transport and retransmission timing.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::UdpSocket;
use tokio::time::{Instant, sleep, timeout_at};

use super::packet;
use crate::limits::{HANDSHAKE_SENDS, RETRY_FIRST, RETRY_MAX};

/// The retransmission timeout. It is kept for the whole call, so that it adapts to a slow BMC.
pub(crate) struct Pace {
    wait: Duration,
    last_heard: Instant,
    patience: Duration,
}

impl Pace {
    /// `patience` is how long the BMC may be silent before it counts as unreachable.
    pub(crate) fn new(patience: Duration) -> Self {
        Self { wait: RETRY_FIRST, last_heard: Instant::now(), patience }
    }

    /// Whether the BMC has been silent for too long.
    pub(crate) fn is_silent(&self) -> bool {
        self.last_heard.elapsed() >= self.patience
    }

    /// Records a valid response.
    pub(crate) fn heard(&mut self) {
        self.last_heard = Instant::now();
    }

    /// Records a round trip that belongs to exactly one transmission (Karn's rule). The timeout shrinks gradually,
    /// because one fast response after a slow one does not predict the next.
    pub(crate) fn measured(&mut self, sent: Instant) {
        self.heard();
        self.wait = (sent.elapsed() * 2).max(self.wait * 3 / 4).clamp(RETRY_FIRST, RETRY_MAX);
    }

    /// Doubles the retransmission timeout.
    pub(crate) fn back_off(&mut self) {
        self.wait = (self.wait * 2).min(RETRY_MAX);
    }

    /// When to send again, or to give up.
    pub(crate) fn until(&self, deadline: Instant) -> Instant {
        (Instant::now() + self.wait).min(self.last_heard + self.patience).min(deadline)
    }
}

/// A socket that receives only from this address.
pub(crate) async fn connect(address: SocketAddr) -> std::io::Result<UdpSocket> {
    let any = if address.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" };
    let socket = UdpSocket::bind(any).await?;
    socket.connect(address).await?;
    Ok(socket)
}

/// A request that every BMC answers without a session.
pub(crate) fn ping() -> Vec<u8> {
    let this_channel = [0x0e, 0x04];
    packet::old_format(&packet::request(packet::GET_CHANNEL_AUTH_CAPABILITIES, 0, &this_channel))
}

/// Whether a BMC answers at this address.
pub(crate) async fn answers(address: SocketAddr, deadline: Instant) -> bool {
    let Ok(socket) = connect(address).await else { return false };
    for _ in 0..HANDSHAKE_SENDS {
        // A send error is treated as packet loss.
        let _ = socket.send(&ping()).await;
        if receive(&socket, (Instant::now() + RETRY_FIRST).min(deadline), |_| Some(()))
            .await
            .is_some()
        {
            return true;
        }
    }
    false
}

/// The first accepted datagram before `until`. "Connection refused" is ignored, because the BMC may be starting.
pub(crate) async fn receive<T>(
    socket: &UdpSocket,
    until: Instant,
    mut accept: impl FnMut(&[u8]) -> Option<T>,
) -> Option<T> {
    let mut buffer = [0; 1024];
    loop {
        match timeout_at(until, socket.recv(&mut buffer)).await {
            Err(_) => return None,
            Ok(Ok(length)) => {
                if let Some(found) = accept(&buffer[..length]) {
                    return Some(found);
                }
            }
            Ok(Err(_)) => sleep(Duration::from_millis(10)).await,
        }
    }
}
