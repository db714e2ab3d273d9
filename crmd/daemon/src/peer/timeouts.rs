//! Time limits of peer connections.

use std::time::Duration;

use rota_protocol::timers::Timers;

/// The timeouts of peer connections, derived from the failure detection time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerTimeouts {
    /// After this time the TCP connection is retried, possibly on another link.
    pub connect: Duration,
    /// The TLS handshake timeout, needed because the kernel of a frozen host still accepts connections.
    pub handshake: Duration,
    /// The interval between keepalive pings on an idle stream.
    pub keepalive_interval: Duration,
    /// How long the peer's host may leave a keepalive ping, or any other data, unacknowledged.
    pub keepalive: Duration,
}

impl PeerTimeouts {
    /// Computes the timeouts that follow from the failure detection time.
    pub fn new(timers: Timers) -> Self {
        // If TCP stalls while heartbeats still work, a keepalive and then one reconnect time out. Both must expire
        // before the unresponsive peer is declared lost, so each gets half of the grace period.
        let share = timers.grace() / 2;
        Self {
            connect: Duration::from_millis(500) + share,
            handshake: Duration::from_secs(1) + share,
            keepalive_interval: Duration::from_millis(500),
            keepalive: Duration::from_secs(1) + share,
        }
    }
}

#[cfg(test)]
mod tests {
    use rota_engine::timing::{LOST_AFTER_MAX, LOST_AFTER_MIN};

    use super::*;

    #[test]
    fn a_stalled_link_is_abandoned_before_its_peer_is_lost() {
        for time in
            [LOST_AFTER_MIN, Timers::SHORT.detection(), Timers::DEFAULT.detection(), LOST_AFTER_MAX]
        {
            let (limits, timing) =
                (PeerTimeouts::new(Timers::new(time)), Timers::new(time).heartbeat_timing());
            let failover = limits.keepalive_interval + limits.keepalive + limits.handshake;
            assert!(failover < timing.stall, "{limits:?}");
            assert!(limits.keepalive > timing.silence / 2, "{limits:?}");
        }
    }
}
