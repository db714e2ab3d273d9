//! The heartbeat message. `rota-membership-net` serializes it.

use std::sync::Arc;
use std::time::Duration;

use rota_types::{Incarnation, NodeId};

/// One heartbeat to one peer on one link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    /// The sender's incarnation.
    pub incarnation: Incarnation,
    /// Counts the heartbeats of this incarnation to this peer on this link, from 1.
    pub seq: u64,
    /// Acknowledgements of the recipient's latest heartbeats on this link: one for its accepted incarnation and one for
    /// an unverified one. They prove that this heartbeat is fresh.
    pub echoes: [Option<Echo>; 2],
    /// The iteration count of the sender's main loop; 0 before it starts.
    pub progress: u64,
    /// The version of the sender's peer lists (`hears` and `wary`), incremented on each change.
    pub hears_version: u64,
    /// The peers that the sender counts as reachable.
    pub reachable_peers: Arc<[(NodeId, Incarnation)]>,
    /// The peers that the sender has on probation. Older versions leave it empty.
    pub on_probation: Arc<[(NodeId, Incarnation)]>,
    /// The sender is leaving gracefully.
    pub leaving: bool,
    /// The sender's daemon is about to re-execute. Its resources keep running, and the next incarnation follows
    /// shortly.
    pub back_soon: bool,
}

/// An acknowledgement of a heartbeat, which provides freshness, round-trip time and loss rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Echo {
    /// The incarnation that sent the echoed heartbeat.
    pub incarnation: Incarnation,
    /// The sequence number of the echoed heartbeat.
    pub seq: u64,
    /// The time between receiving the heartbeat and sending this echo.
    pub held: Duration,
    /// The loss rate of the recipient's heartbeats on this link, in thousandths.
    pub loss_permille: u16,
}
