//! The inputs and outputs of the membership state machine.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_ids::{Incarnation, LinkId, Moment, NodeId};

use crate::links::LinkState;
use crate::message::Heartbeat;
use crate::options::Options;
use crate::reachability::Reachability;

/// A peer and the links on which it has an address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerLinks {
    /// The peer's node id.
    pub peer: NodeId,
    /// Which links exist to it.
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
        /// Its sender.
        from: NodeId,
        /// The link it came on.
        link: LinkId,
        /// The heartbeat.
        heartbeat: Heartbeat,
    },
    /// A moment named by [`Effect::WakeAt`] has come. Early wake-ups are harmless.
    Woken,
    /// The main loop's counter of rounds; 0 means that it has not begun.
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

/// What the shell is to do, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send this heartbeat.
    Send {
        /// The recipient.
        to: NodeId,
        /// On which link.
        link: LinkId,
        /// The heartbeat.
        heartbeat: Heartbeat,
    },
    /// Give [`Input::Woken`] at this moment. It replaces the moment asked for before.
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
        /// The time since its last fresh heartbeat, including this node's own pauses.
        silent_for: Duration,
        /// How it was lost.
        reason: LostReason,
    },
    /// All peers that are lost or on probation but still send heartbeats, reported on every change. They are certainly
    /// not powered off.
    StillTalking(BTreeMap<NodeId, Incarnation>),
    /// The peers that are silent but not yet lost, because the detection time is long. They may be powered off.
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
    /// The reachability matrix has changed and settled. Either it is complete, or no node in it is late or new and any
    /// asymmetry has lasted a full detection time. The latest one is always valid input for [`crate::select_members`]. The
    /// first comes when all configured peers are reachable, or at the latest after [`crate::Timing::absent`].
    HearingChanged(Reachability),
    /// A link came up or went down.
    LinkChanged {
        /// The peer's node id.
        peer: NodeId,
        /// Which link.
        link: LinkId,
        /// [`LinkState::Heard`] or [`LinkState::Lost`].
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
    Overslept {
        /// The delay.
        by: Duration,
    },
    /// All leave announcements have been sent.
    Departed,
}

/// How a newly reachable incarnation relates to the previous one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum JoinKind {
    /// It is the first incarnation of the peer that this daemon has seen.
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
