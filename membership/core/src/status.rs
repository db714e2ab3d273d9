//! A snapshot of peer and link state.

use std::time::Duration;

use rota_types::{Incarnation, LinkId, NodeId};

use crate::events::LostReason;
use crate::links::LinkState;

/// The status of all peers, ordered by node ID.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// One entry for each configured peer.
    pub peers: Vec<PeerStatus>,
}

/// The status of one peer and its links.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerStatus {
    /// The peer's node id.
    pub peer: NodeId,
    /// The peer's state.
    pub standing: PeerLiveness,
    /// The peer's last known incarnation; `None` before its first heartbeat.
    pub incarnation: Option<Incarnation>,
    /// Whether heartbeats from another machine with this node id are being ignored.
    pub has_twin: bool,
    /// This incarnation's longest heartbeat gap across all links in the last day or two.
    pub longest_silence: Option<Duration>,
    /// The link to use, see [`crate::Membership::best_link`].
    pub best: Option<LinkId>,
    /// The status of each link to the peer, ordered by link number.
    pub links: Vec<LinkStatus>,
}

/// A peer's state as seen from this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerLiveness {
    /// Configured, but not seen since this daemon started.
    NeverSeen,
    /// The peer is reachable: its heartbeats arrive.
    Reachable,
    /// Lost without a graceful leave.
    Lost(LostReason),
    /// On probation after a loss, with the remaining time.
    Returning(Duration),
    /// Left gracefully.
    Left,
}

/// One link to one peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkStatus {
    /// The link number.
    pub link: LinkId,
    /// The link's state.
    pub state: LinkState,
    /// Smoothed round-trip time.
    pub round_trip: Option<Duration>,
    /// Incoming heartbeat loss over about the last second, in thousandths.
    pub loss_here_permille: u16,
    /// Outgoing heartbeat loss as reported by the peer, in thousandths.
    pub loss_there_permille: u16,
    /// The time since the last fresh heartbeat, if there was one.
    pub silent_for: Option<Duration>,
}
