//! UDP transport and retransmission timing.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::UdpSocket;
use tokio::time::{Instant, sleep, timeout_at};

use super::packet;
use crate::limits::{HANDSHAKE_SENDS, RETRY_FIRST, RETRY_MAX};

/// The retransmission timeout. It is kept for the whole call, so that it adapts to a slow BMC.
pub(crate) struct RetransmitTimer {
    interval: Duration,
    last_response_at: Instant,
    silence_timeout: Duration,
}

impl RetransmitTimer {
    /// `silence_timeout` is how long the BMC may be silent before it counts as unreachable.
    pub(crate) fn new(silence_timeout: Duration) -> Self {
        Self { interval: RETRY_FIRST, last_response_at: Instant::now(), silence_timeout }
    }

    /// Whether the BMC has been silent for too long.
    pub(crate) fn has_timed_out(&self) -> bool {
        self.last_response_at.elapsed() >= self.silence_timeout
    }

    /// Records a valid response.
    pub(crate) fn record_response(&mut self) {
        self.last_response_at = Instant::now();
    }

    /// Records a round trip that belongs to exactly one transmission (Karn's rule). The timeout shrinks gradually,
    /// because one fast response after a slow one does not predict the next.
    pub(crate) fn record_round_trip(&mut self, sent_at: Instant) {
        self.record_response();
        self.interval =
            (sent_at.elapsed() * 2).max(self.interval * 3 / 4).clamp(RETRY_FIRST, RETRY_MAX);
    }

    /// Doubles the retransmission timeout.
    pub(crate) fn back_off(&mut self) {
        self.interval = (self.interval * 2).min(RETRY_MAX);
    }

    /// When to send again, or to give up.
    pub(crate) fn next_retry_at(&self, deadline: Instant) -> Instant {
        (Instant::now() + self.interval)
            .min(self.last_response_at + self.silence_timeout)
            .min(deadline)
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
pub(crate) fn ping_packet() -> Vec<u8> {
    let this_channel = [0x0e, 0x04];
    packet::encode_ipmi_v15(&packet::encode_request(
        packet::GET_CHANNEL_AUTH_CAPABILITIES,
        0,
        &this_channel,
    ))
}

/// Whether a BMC answers at this address.
pub(crate) async fn is_reachable(address: SocketAddr, deadline: Instant) -> bool {
    let Ok(socket) = connect(address).await else { return false };
    for _ in 0..HANDSHAKE_SENDS {
        // A send error is treated as packet loss.
        let _ = socket.send(&ping_packet()).await;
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
