//! Time limits of peer connections.

use std::time::Duration;

use crate::config::timing;

/// The limits for one detection time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerTimeouts {
    /// After this time the TCP connection is retried, possibly on another link.
    pub connect: Duration,
    /// The kernel of a frozen host still accepts connections, so the handshake needs its own limit.
    pub handshake: Duration,
    /// How often an idle stream is tested.
    pub keepalive_interval: Duration,
    /// How long the peer's host may leave that test, or any other data, unacknowledged.
    pub keepalive: Duration,
}

impl PeerTimeouts {
    /// The limits for this cluster-wide detection time.
    pub fn new(lost_after: Option<Duration>) -> Self {
        // When TCP stalls on a link that still passes heartbeats, a keepalive and then one reconnect time out. Both
        // must end before the peer counts as lost for not acknowledging requests, so each gets half of the slack.
        let share = timing::extra_detection_time(lost_after) / 2;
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
    use rota_node::timing::{LOST_AFTER_MAX, LOST_AFTER_MIN};

    use super::*;

    #[test]
    fn a_stalled_link_is_abandoned_before_its_peer_is_lost() {
        for lost_after in [None, Some(LOST_AFTER_MIN), Some(LOST_AFTER_MAX)] {
            let limits = PeerTimeouts::new(lost_after);
            let options = timing::effective_options(lost_after, &Default::default()).unwrap();
            let failover = limits.keepalive_interval + limits.keepalive + limits.handshake;
            assert!(failover < options.timing().stall, "{limits:?}");
            assert!(limits.keepalive > options.timing().silence / 2, "{limits:?}");
        }
    }
}
