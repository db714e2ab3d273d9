//! The inputs and outputs of the membership state machine.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_types::{Incarnation, LinkId, Moment, NodeId};

use crate::links::LinkState;
use crate::message::Heartbeat;
use crate::options::Options;
use crate::reachability::Reachability;

/// A peer and the links on which it has an address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerLinks {
    /// The peer's node id.
    pub peer: NodeId,
    /// The links on which the peer has an address.
    pub links: BTreeSet<LinkId>,
}

/// An input of the state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// Replaces the peer list, keeping the state of the remaining peers.
    ///
    /// This node, links beyond [`crate::LINKS_MAX`] and peers beyond [`crate::NODES_MAX`] are ignored.
    Configure(Vec<PeerLinks>),
    /// An authentic heartbeat arrived.
    Received {
        /// The node that sent the heartbeat.
        from: NodeId,
        /// The link on which the heartbeat arrived.
        link: LinkId,
        /// The heartbeat.
        heartbeat: Heartbeat,
    },
    /// The timer requested by [`Effect::WakeAt`] has expired. Early wake-ups are harmless.
    Woken,
    /// The main loop's iteration count; 0 means that the loop has not started.
    Progress(u64),
    /// Announces a graceful leave on all links, then stops sending. [`Report::Departed`] follows.
    Leave,
    /// Announces that this daemon is about to re-execute (`true`), or withdraws the announcement.
    Replaced(bool),
    /// Changes the timing, including timeouts that are already running.
    Retime(Options),
    /// Sets link priorities. Among equally good links the highest wins. The default is 0.
    Prefer(BTreeMap<LinkId, u8>),
}

/// An output of the membership state machine. The caller must execute effects in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send this heartbeat.
    Send {
        /// The recipient.
        to: NodeId,
        /// The link on which to send the heartbeat.
        link: LinkId,
        /// The heartbeat.
        heartbeat: Heartbeat,
    },
    /// Deliver [`Input::Woken`] at this time. It replaces any earlier wake-up request.
    WakeAt(Moment),
    /// Report an event to the main loop.
    Report(Report),
}

/// An event for the main loop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Report {
    /// A peer has become reachable.
    PeerHeard {
        /// The peer's node id.
        peer: NodeId,
        /// The peer's incarnation.
        incarnation: Incarnation,
        /// How this incarnation relates to the previous one.
        birth: JoinKind,
    },
    /// A peer was lost without a graceful leave. It may still be running.
    PeerLost {
        /// The peer's node id.
        peer: NodeId,
        /// The peer's incarnation.
        incarnation: Incarnation,
        /// The time since the peer's last fresh heartbeat, including this node's own pauses.
        silent_for: Duration,
        /// Why the peer was declared lost.
        reason: LostReason,
    },
    /// All peers that are lost or on probation but still send heartbeats, reported on every change. They are certainly
    /// not powered off.
    FencedPeerAlive(BTreeMap<NodeId, Incarnation>),
    /// The suspects: peers that have been silent for 0.4 s, but not yet for the detection time. They may be powered off.
    Quiet(BTreeSet<NodeId>),
    /// A peer left gracefully.
    PeerLeft {
        /// The peer's node id.
        peer: NodeId,
        /// The peer's incarnation.
        incarnation: Incarnation,
    },
    /// A configured peer has sent no heartbeat since this node began to wait for it.
    PeerAbsent {
        /// The peer's node id.
        peer: NodeId,
    },
    /// The reachability matrix has changed and is stable: either all its nodes reach each other, or none is late or new
    /// and any asymmetry has lasted a full detection time. The latest matrix is always valid input for
    /// [`crate::select_members`]. The first report comes when all configured peers are reachable, or at the latest
    /// after [`crate::Timing::absent`].
    HearingChanged(Reachability),
    /// A link came up or went down.
    LinkChanged {
        /// The peer's node id.
        peer: NodeId,
        /// The link whose state changed.
        link: LinkId,
        /// The link's new state: up ([`LinkState::Up`]) or down ([`LinkState::Lost`]).
        state: LinkState,
    },
    /// The preferred link to a peer has changed. `None` means that no link is usable.
    BestLinkChanged {
        /// The peer's node id.
        peer: NodeId,
        /// The link.
        link: Option<LinkId>,
    },
    /// This thread woke up late. The gap does not count against the peers, but they may have declared this node lost.
    WokeLate {
        /// How late the heartbeat thread woke up.
        by: Duration,
    },
    /// All leave announcements have been sent.
    Departed,
}

/// How a newly reachable incarnation relates to the previous one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum JoinKind {
    /// The first incarnation of the peer that this daemon has seen.
    First,
    /// The same incarnation was lost and has passed its probation.
    Returned,
    /// The daemon restarted within the same boot, so the peer's resources may still run.
    DaemonRestarted,
    /// The host rebooted, so its resources have stopped.
    HostRestarted,
}

/// How a peer was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LostReason {
    /// No fresh heartbeat arrived on any link within the detection time.
    Silent,
    /// Heartbeats arrive, but the peer's main loop makes no progress.
    Stalled,
    /// The peer's daemon is crash-looping.
    Restarting,
}
