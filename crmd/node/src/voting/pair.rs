//! Lets one of two voters continue alone. [`rota_membership::pair`] has the rule; this module collects its facts.

use std::time::Duration;

use rota_fencing::lifecycle::NodeState;
use rota_fencing::two_node::may_take_over;
use rota_ids::{Incarnation, Moment, NodeId};
use rota_membership::pair::{Evidence, PairStep, PeerCondition, pair_step};
use rota_membership::tie_breaker::{ClaimOutcome, Demand};
use rota_replica::{LogStore, StoreId};

use super::tie_breaker::{self, TieBreaker};
use super::{Dependencies, Phase, WaitReason};
use crate::context::Context;
use crate::execution::SavedTakeover;
use crate::fencing::RaceTarget;
use crate::limits::RESEND_RAFT_JOIN;
use crate::log_event::LogEvent;
use crate::peers::Evidence as Death;
use crate::protocol::internal::Timers;

/// How long a new daemon listens for its peer. It is less than the wait before `no-quorum-policy` applies.
const STARTUP_WAIT: Duration = Duration::from_secs(1);

/// How long the preferred node and the other one wait before they claim the tie-breaker against a lost peer.
const CLAIM_DELAYS: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(1));

/// How long a peer's report that it has no Raft log stays valid. The peer repeats it while that is true.
const WIPED_EXPIRY: Duration = RESEND_RAFT_JOIN.saturating_mul(5);

/// The result of a round.
pub(super) enum Progress {
    /// This node is not one of two voters, or has its peer.
    NotNeeded,
    /// This node has just become the only voter.
    Continued,
    /// This node cannot continue yet, and has this demand on the tie-breaker.
    Blocked(Phase, Option<Demand>),
}

/// When heartbeats between the two voters stopped in at least one direction.
#[derive(Clone, Copy, PartialEq)]
enum Split {
    None,
    Since(Moment),
    /// This daemon has not reached the peer, and the previous one still did when it ended.
    Unknown,
}

/// This node's state as one of two voters.
pub(super) struct Pair {
    started_at: Moment,
    /// Whether the previous daemon of this boot could have continued alone, and has not left the cluster.
    has_inherited_takeover: bool,
    takeover: Option<SavedTakeover>,
    split: Split,
    /// The peer's empty store, and when it last asked to be added with it.
    wiped: Option<(StoreId, Moment)>,
    /// When this node claims the tie-breaker against its absent peer.
    claim_at: Option<Moment>,
    /// Since when this node has been fencing its peer.
    fencing_since: Option<Moment>,
}

impl Pair {
    pub fn new(saved: Option<SavedTakeover>, now: Moment) -> Self {
        let split = saved.map_or(Split::None, |it| {
            it.split_since.map_or(Split::Unknown, |at| Split::Since(Moment::since_origin(at)))
        });
        Self {
            started_at: now,
            has_inherited_takeover: saved.is_some(),
            takeover: saved,
            split,
            wiped: None,
            claim_at: None,
            fencing_since: None,
        }
    }

    pub const fn takeover_to_save(&self) -> Option<SavedTakeover> {
        self.takeover
    }

    pub const fn peer_is_wiped(&mut self, store: StoreId, now: Moment) {
        self.wiped = Some((store, now));
    }

    /// The peer's empty store, if the peer is waiting to be added with it.
    pub fn wiped_store(&self, now: Moment) -> Option<StoreId> {
        self.wiped.filter(|(_, at)| now.since(*at) < WIPED_EXPIRY).map(|(store, _)| store)
    }

    pub fn advance(
        &mut self,
        cx: &mut Context<impl LogStore>,
        deps: &Dependencies<'_>,
        tie_breaker: &TieBreaker,
    ) -> Progress {
        let (now, peer) = (cx.now.moment, other_voter(cx));
        let is_leaving = deps.shutdown.is_requested() || deps.shutdown.is_departing();
        self.track_contact(peer, is_leaving, cx);
        let (claim_at, fencing_since) = (self.claim_at.take(), self.fencing_since.take());
        let Some(peer) = peer else {
            self.wiped = None;
            return Progress::NotNeeded;
        };
        if cx.state.was_removed(peer) {
            // An earlier release has removed the peer from the cluster before Raft had removed its vote.
            return self.continue_alone(peer, cx);
        }
        let (condition, incarnation) = self.peer_condition(peer, cx, deps);
        if condition == PeerCondition::Connected
            || is_leaving
            || deps.health.is_diverged()
            || cx.state.is_witness(cx.config.me)
            || !cx.replica.may_become_sole_voter(peer)
        {
            return Progress::NotNeeded;
        }
        if tie_breaker::may_be_changing(cx) {
            return Progress::Blocked(
                Phase::Waiting(vec![peer], Some(WaitReason::TieBreakerChanging)),
                None,
            );
        }
        let log = tie_breaker::last_position(cx);
        let mut may_claim = false;
        let evidence = if tie_breaker.is_configured() {
            let at = claim_at.unwrap_or_else(|| self.claim_time(peer, condition, cx, deps));
            // With a stalled disk, this node could not recover any resource after winning.
            (self.claim_at, may_claim) = (Some(at), now >= at && !cx.replica.is_disk_stalled());
            Evidence::TieBreaker(if may_claim {
                tie_breaker.outcome(log)
            } else {
                ClaimOutcome::Undecided
            })
        } else if self.takeover.is_some()
            && (cx.is_member() || now >= self.started_at + STARTUP_WAIT)
        {
            Evidence::UnbrokenBoot
        } else {
            Evidence::None
        };
        let phase = match (pair_step(condition, evidence), incarnation) {
            (PairStep::ContinueAlone, _) => return self.continue_alone(peer, cx),
            (PairStep::FencePeer, Some(incarnation)) => {
                self.fencing_since = fencing_since.or(Some(now));
                Phase::Fencing(RaceTarget {
                    node: peer,
                    incarnation,
                    split_since: self.race_start(),
                    is_dead: matches!(
                        cx.peers.suspicion_of(peer),
                        Some((_, Some(Death::LastMessage)))
                    ),
                })
            }
            _ if self.wiped_store(now).is_some() => {
                Phase::Waiting(vec![peer], Some(WaitReason::PeerWiped))
            }
            (PairStep::Claim, _) => Phase::Claiming(peer, tie_breaker.wait_reason(log)),
            _ => Phase::Waiting(vec![peer], Some(WaitReason::Restarted)),
        };
        Progress::Blocked(phase, may_claim.then_some(Demand::Acquire(log)))
    }

    fn track_contact(
        &mut self,
        peer: Option<NodeId>,
        is_leaving: bool,
        cx: &Context<impl LogStore>,
    ) {
        self.split = match (peer.is_some_and(|it| !cx.peers.is_mutually_reachable(it)), self.split)
        {
            (false, _) => Split::None,
            (true, Split::None) => {
                Split::Since(peer.map_or(cx.now.moment, |it| split_time(it, cx)))
            }
            (true, known) => known,
        };
        // A daemon that restarts during the grace period has to know when the silence began.
        let split_since = self.split_since().or_else(|| peer.and_then(|it| end_of_grace(it, cx)));
        self.takeover = peer
            .filter(|it| !is_leaving && self.has_unbroken_boot(*it, cx))
            .map(|_| SavedTakeover { split_since: split_since.map(Moment::elapsed) });
    }

    /// Makes this node the only voter on an administrator's confirmation. Returns whether it did.
    pub fn continue_on_confirmation(
        &mut self,
        peer: NodeId,
        cx: &mut Context<impl LogStore>,
    ) -> bool {
        let is_current = self.takeover.is_some() && cx.state.quorum_device().is_none();
        let has_continued = matches!(self.continue_alone(peer, cx), Progress::Continued);
        if has_continued && !is_current {
            cx.replica.begin_generation();
        }
        has_continued
    }

    const fn split_since(&self) -> Option<Moment> {
        if let Split::Since(at) = self.split { Some(at) } else { None }
    }

    /// From when the turns of a fence race count. A peer with a stalled disk is fenced without any split.
    fn race_start(&self) -> Option<Moment> {
        if self.split == Split::None { self.fencing_since } else { self.split_since() }
    }

    /// Whether this node has been a member in this boot without leaving since.
    fn has_unbroken_boot(&self, peer: NodeId, cx: &Context<impl LogStore>) -> bool {
        let own = cx.state.node_state(cx.config.me);
        // A restarted daemon may not know of the last commits, so it must not conclude that its peer has left.
        may_take_over(own, cx.config.life)
            || self.has_inherited_takeover
                && matches!(own, NodeState::Member(it) if it.boot == cx.config.life.boot)
                && cx.state.view.members.contains_key(&peer)
    }

    /// The peer's condition, and the incarnation that needs fencing if it is lost.
    fn peer_condition(
        &self,
        peer: NodeId,
        cx: &Context<impl LogStore>,
        deps: &Dependencies<'_>,
    ) -> (PeerCondition, Option<Incarnation>) {
        if self.wiped_store(cx.now.moment).is_some() {
            return (PeerCondition::Down, None);
        }
        // Raft contact counts too: after repeated losses, heartbeats are accepted only after a probation.
        let is_reachable = cx.peers.is_reachable(peer) || cx.replica.has_recent_contact(peer);
        let blocks_recovery = || {
            deps.health.blocks_recovery(peer, cx)
                && (cx.state.quorum_device().is_some() || deps.fencing.can_win_race(peer, cx))
        };
        if is_reachable && !blocks_recovery() {
            return (PeerCondition::Connected, None);
        }
        let has_ended = |it: Incarnation| {
            cx.state.has_boot_ended(peer, it.boot)
                || cx.peers.has_left(peer, it)
                || deps.fencing.has_powered_off(peer, it)
        };
        let member = cx.state.view.members.get(&peer).copied();
        let running = member.filter(|it| !has_ended(*it) && !cx.state.is_witness(peer));
        (if running.is_some() { PeerCondition::Lost } else { PeerCondition::Down }, running)
    }

    fn claim_time(
        &self,
        peer: NodeId,
        condition: PeerCondition,
        cx: &Context<impl LogStore>,
        deps: &Dependencies<'_>,
    ) -> Moment {
        let delay = match condition {
            PeerCondition::Lost if deps.fencing.is_preferred_survivor(peer, cx) => CLAIM_DELAYS.0,
            PeerCondition::Lost => CLAIM_DELAYS.1,
            _ => Duration::ZERO,
        };
        (cx.now.moment + delay).max(self.started_at + STARTUP_WAIT)
    }

    fn continue_alone(&mut self, peer: NodeId, cx: &mut Context<impl LogStore>) -> Progress {
        let has_continued = match self.wiped_store(cx.now.moment) {
            Some(store) => cx.replica.remove_wiped_peer(peer, store) == Ok(true),
            None => cx.replica.become_sole_voter(peer),
        };
        if !has_continued {
            return Progress::NotNeeded;
        }
        if let Some(without) = cx.state.name_of(peer).cloned() {
            cx.log(LogEvent::VotesAlone { without });
        }
        (self.wiped, self.takeover) = (None, None);
        Progress::Continued
    }
}

/// When the cluster's detection time ends for a split that this node has just noticed. Both nodes count their turns from
/// then, even if evidence or its host's own detection time has made one of them notice sooner.
fn split_time(peer: NodeId, cx: &Context<impl LogStore>) -> Moment {
    let common = Timers::configured(cx.state.lost_after, cx.state.reached);
    match end_of_grace(peer, cx) {
        Some(end) => cx.now.moment.max(end),
        None => cx.now.moment + common.detection().saturating_sub(cx.timers().detection()),
    }
}

/// When the cluster's detection time ends for a suspect peer.
fn end_of_grace(peer: NodeId, cx: &Context<impl LogStore>) -> Option<Moment> {
    let common = Timers::configured(cx.state.lost_after, cx.state.reached);
    cx.peers.suspicion_of(peer).map(|(since, _)| since + common.grace())
}

/// The other voter, if there are exactly two.
pub(super) fn other_voter(cx: &Context<impl LogStore>) -> Option<NodeId> {
    let (me, members) = (cx.config.me, cx.replica.members());
    let is_pair = members.voters.len() == 2 && !members.is_joint() && members.voters.contains(&me);
    members.voters.iter().copied().find(|node| *node != me).filter(|_| is_pair)
}
