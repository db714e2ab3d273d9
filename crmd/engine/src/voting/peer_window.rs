//! Finds out whether the peer may have accepted provisional writes, and then holds back the promotion of its resources.
//!
//! The peer's *window* for such writes opens when this node's first turn to fence has passed. A power-off within that
//! turn therefore finds nothing on the peer that this node lacks.

use std::time::Duration;

use rota_types::{Moment, NodeId};

use crate::context::Context;
use crate::fencing::Fencing;
use crate::protocol::entry::Entry;
use crate::protocol::level::RELEASE_0_5;
use crate::protocol::promotion_hold::HoldUpdate;
use crate::protocol::timers::Timers;

/// How long contact must last for the peer to have committed its writes. Heartbeats that were queued during a pause of
/// this node arrive at once, and so prove nothing.
const STEADY_CONTACT: Duration = Duration::from_secs(2);

/// A longer pause between two rounds interrupts the contact.
const ROUND_GAP_MAX: Duration = Duration::from_secs(1);

/// How far the saved time may lag. It only makes a restarted daemon more careful.
const SAVE_INTERVAL: Duration = Duration::from_secs(4);

/// What this node knows about its peer's window.
pub(super) struct PeerWindow {
    /// The earliest time from which the peer can count the turns; none if it is unknown.
    earliest_split: Option<Moment>,
    saved: Option<Moment>,
    /// When the present contact began, and when it was last seen.
    contact: Option<(Moment, Moment)>,
}

impl PeerWindow {
    pub fn new(saved: Option<Duration>) -> Self {
        let saved = saved.map(Moment::since_origin);
        Self { earliest_split: saved, saved, contact: None }
    }

    pub fn to_save(&self) -> Option<Duration> {
        self.saved.map(Moment::elapsed)
    }

    /// Call it in each round. `split` is when this node's own detection time has ended.
    pub fn track_contact(&mut self, peer: Option<NodeId>, split: Option<Moment>, cx: &Context) {
        let now = cx.now.moment;
        // A peer also waits for a node whose disk is stalled.
        let is_in_contact = peer.is_some_and(|peer| {
            cx.peers.is_mutually_reachable(peer)
                && cx.peers.suspicion_of(peer).is_none()
                && cx.is_member()
                && !cx.replica.is_disk_stalled()
                && !is_hold_pending(peer, cx)
        });
        let continued = self.contact.filter(|(_, last)| now.since(*last) <= ROUND_GAP_MAX);
        self.contact = is_in_contact.then(|| (continued.map_or(now, |(since, _)| since), now));
        if self.contact.is_some_and(|(since, _)| now.since(since) >= STEADY_CONTACT) {
            let common = Timers::configured(cx.state.detection_time);
            self.earliest_split = Some(now + common.detection().min(cx.timers().detection()));
        } else if let Some(split) = split {
            self.earliest_split = self.earliest_split.map(|it| it.min(split));
        }
        let is_recent = |(saved, latest)| saved <= latest && latest < saved + SAVE_INTERVAL;
        if !self.saved.zip(self.earliest_split).is_some_and(is_recent) {
            self.saved = self.earliest_split;
        }
    }

    /// Proposes the hold if the window may have opened. That precedes the result of any later fencing in the log.
    ///
    /// The turns begin after a short grace, which is left out here to cover the difference between the nodes' timers.
    pub fn hold_if_open(&self, peer: NodeId, fencing: &Fencing, cx: &mut Context) {
        let may_be_running = cx.state.is_online(peer) || cx.state.is_lost(peer);
        // A committed hold is not enough: the peer may have ended it during a short contact.
        if is_hold_pending(peer, cx) || !may_be_running || cx.state.feature_level < RELEASE_0_5 {
            return;
        }
        let turns = fencing.turns_against(peer, cx);
        let first_turn_end = turns.own.delay() + turns.length;
        if self.earliest_split.is_none_or(|split| cx.now.moment >= split + first_turn_end) {
            let update = HoldUpdate::Begin(cx.state.possibly_promoted_on(peer));
            cx.propose(Entry::PromotionHold(peer, update));
        }
    }
}

/// Whether this node has proposed a hold on a peer's resources that is not committed yet.
pub(crate) fn is_hold_pending(peer: NodeId, cx: &Context) -> bool {
    cx.proposals.iter().any(
        |it| matches!(it.entry, Entry::PromotionHold(node, HoldUpdate::Begin(_)) if node == peer),
    )
}
