//! Measures how long the peer has been absent.

use std::time::Duration;

use rota_fencing::two_node::GRACE;
use rota_membership::survival::{Facts, Logged, Means, Peer, Waited};
use rota_types::{Moment, NodeId};

use crate::context::Context;
use crate::execution::SavedTakeover;
use crate::fencing::Fencing;
use crate::protocol::timers::Timers;

/// How long a new daemon listens for its peer. It is less than the wait before `no-quorum-policy` applies.
const STARTUP_WAIT: Duration = Duration::from_secs(1);

/// How long the preferred node and the other one wait before they claim the tie-breaker against a lost peer.
const CLAIM_DELAYS: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(1));

/// How long a node without fencing waits for its peer after it has rebooted as the only voter.
const WAIT_WITHOUT_FENCING: Duration = Duration::from_secs(20);

/// When the detection time ended after heartbeats had stopped in at least one direction.
#[derive(Clone, Copy, PartialEq)]
enum Split {
    None,
    Since(Moment),
    /// This daemon has not reached the peer, and the previous one still did when it ended.
    Unknown,
}

/// The times of the peer's absence.
pub(super) struct Absence {
    started_at: Moment,
    split: Split,
    /// When the detection time ends for a peer that is only suspect so far.
    expected_split: Option<Moment>,
    /// Since when this node has been without its peer.
    since: Option<Moment>,
    /// From when the turns of a fence race count.
    race_start: Moment,
    /// When the peer's power devices last worked.
    could_fence_at: Moment,
}

impl Absence {
    pub fn new(saved: Option<SavedTakeover>, now: Moment) -> Self {
        let split = saved.map_or(Split::None, |it| {
            it.split_since.map_or(Split::Unknown, |at| Split::Since(Moment::since_origin(at)))
        });
        let (expected_split, since, race_start) = (None, None, now);
        Self { started_at: now, split, expected_split, since, race_start, could_fence_at: now }
    }

    /// A daemon that restarts during the grace period has to know when the silence began.
    pub fn to_save(&self) -> Option<Duration> {
        self.split_since().or(self.expected_split).map(Moment::elapsed)
    }

    pub const fn split_since(&self) -> Option<Moment> {
        if let Split::Since(at) = self.split { Some(at) } else { None }
    }

    pub const fn race_start(&self) -> Moment {
        self.race_start
    }

    /// Both nodes count their turns from the end of the cluster's detection time, even if evidence or its host's own
    /// detection time has made one of them notice the split sooner.
    pub fn track_contact(&mut self, peer: Option<NodeId>, cx: &Context) {
        let (common, now) = (Timers::configured(cx.state.detection_time), cx.now.moment);
        let suspicion = peer.and_then(|it| cx.peers.suspicion_of(it));
        self.expected_split = suspicion.map(|(since, _)| since + common.grace());
        let noticed = now + common.detection().saturating_sub(cx.timers().detection());
        self.split = match (peer.is_some_and(|it| !cx.peers.is_mutually_reachable(it)), self.split)
        {
            (false, _) => Split::None,
            (true, Split::None) => {
                Split::Since(self.expected_split.map_or(noticed, |it| it.max(now)))
            }
            (true, known) => known,
        };
    }

    pub const fn end(&mut self) {
        self.since = None;
    }

    /// How long this node has been without its peer. Call it in each round until [`Self::end`].
    pub fn waited(
        &mut self,
        peer: NodeId,
        facts: &Facts,
        cx: &Context,
        fencing: &Fencing,
    ) -> Waited {
        let (now, turns) = (cx.now.moment, fencing.turns_against(peer, cx));
        let since = *self.since.get_or_insert(now);
        let split = match self.split {
            // A peer with a stalled disk is fenced without any split.
            Split::None => since,
            Split::Since(at) => at,
            Split::Unknown => self.started_at + cx.timers().detection(),
        };
        let peer_turn_end = split + GRACE + turns.peer_first_turn_end;
        // Without a common start the turns could overlap, so let the peer go first.
        self.race_start = if self.split == Split::Unknown { peer_turn_end } else { split };
        if matches!(facts.means, Means::Power { is_working: true, .. }) {
            self.could_fence_at = now;
        }
        let listened = match facts.logged {
            Logged::Member => self.started_at,
            _ => self.started_at + STARTUP_WAIT,
        };
        let (delay_end, turn_end) = match (facts.claim, facts.peer) {
            _ if facts.is_sole_voter => (since, self.started_at + WAIT_WITHOUT_FENCING),
            (Some(_), Peer::Down | Peer::Wiped) => (since, since + turns.length),
            (Some(_), _) => {
                let delay = if turns.is_preferred { CLAIM_DELAYS.0 } else { CLAIM_DELAYS.1 };
                // A new daemon has not timed the peer's silence itself.
                let lost = if cx.peers.has_been_seen(peer) || facts.logged == Logged::Earlier {
                    since
                } else {
                    since.max(split)
                };
                (lost + delay, lost.max(self.could_fence_at) + turns.length)
            }
            (None, Peer::Lost) if facts.means == Means::Disabled => (split, peer_turn_end),
            (None, _) => (since, peer_turn_end),
        };
        if now < delay_end.max(listened) {
            Waited::Briefly
        } else if now < turn_end {
            Waited::Delay
        } else {
            Waited::Turn
        }
    }
}
