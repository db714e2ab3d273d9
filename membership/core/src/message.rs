//! The heartbeat message. `rota-membership-net` serializes it.

use std::sync::Arc;
use std::time::Duration;

use rota_ids::{Incarnation, NodeId};

/// One heartbeat to one peer on one link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    /// The sender's incarnation.
    pub incarnation: Incarnation,
    /// Counts the heartbeats of this incarnation to this peer on this link, from 1.
    pub seq: u64,
    /// The recipient's latest heartbeats on this link, from its accepted incarnation and from an unverified one. They
    /// prove freshness.
    pub echoes: [Option<Echo>; 2],
    /// The iteration count of the sender's main loop; 0 before it starts.
    pub progress: u64,
    /// Grows with each change of `hears`.
    pub hears_version: u64,
    /// The peers that the sender counts as reachable.
    pub hears: Arc<[(NodeId, Incarnation)]>,
    /// The peers that the sender has on probation. Older versions leave it empty.
    pub wary: Arc<[(NodeId, Incarnation)]>,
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
    /// Its sequence number.
    pub seq: u64,
    /// How long the sender held it before this answer.
    pub held: Duration,
    /// The loss rate of the recipient's heartbeats on this link, in thousandths.
    pub loss_permille: u16,
}
