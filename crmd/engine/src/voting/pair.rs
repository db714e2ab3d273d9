//! Collects the facts for [`Standing::decide`], and makes this node the only voter if that permits it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_fencing::lifecycle::NodeState;
use rota_fencing::two_node::{LogState, is_own_latest_log};
use rota_membership::survival::{
    Condition, Decision, Facts, Finding, Logged, Means, Peer, Standing, Wait, Waited,
};
use rota_raft::StoreId;
use rota_types::{Incarnation, Moment, NodeId};

use super::absence::Absence;
use super::peer_window::PeerWindow;
use super::tie_breaker::TieBreaker;
use super::{Dependencies, forks};
use crate::context::Context;
use crate::execution::SavedTakeover;
use crate::fencing::{PowerStatus, RaceTarget};
use crate::limits::RESEND_RAFT_JOIN;
use crate::log_event::LogEvent;
use crate::peers::Evidence;
use crate::protocol::entry::{Entry, Proposal};
use crate::protocol::message::Message;
use crate::retries::Retry;

/// How long a peer's report that it has no Raft log stays valid. The peer repeats it while that is true.
const WIPED_EXPIRY: Duration = RESEND_RAFT_JOIN.saturating_mul(5);

/// The wait for absent peers. Only a sole voter can have several.
pub(super) struct Waiting {
    pub peers: Vec<NodeId>,
    /// The decision about the first of them.
    pub wait: Wait,
    /// The peer whose power devices are needed.
    pub race: Option<RaceTarget>,
}

/// This node's state as one of at most two voters.
pub(super) struct Pair {
    standing: Standing,
    is_removed: bool,
    may_elect_itself: bool,
    absence: Absence,
    peer_window: PeerWindow,
    /// The peer's empty store, and when it last asked to be added with it.
    wiped: Option<(StoreId, Moment)>,
    /// What the peers of a restarted sole voter have said about their Raft logs.
    peer_logs: BTreeMap<NodeId, Finding>,
    /// The peers that an administrator has confirmed to be down, until this node stops waiting.
    confirmed: BTreeSet<NodeId>,
}

impl Pair {
    pub fn new(saved: Option<SavedTakeover>, cx: &mut Context) -> Self {
        cx.replica.allow_self_election(false);
        let standing =
            |it: SavedTakeover| if it.is_alone { Standing::Alone } else { Standing::Member };
        Self {
            standing: saved.map_or(Standing::Unproven, standing),
            is_removed: false,
            may_elect_itself: false,
            absence: Absence::new(saved, cx.now.moment),
            peer_window: PeerWindow::new(saved.and_then(|it| it.earliest_split)),
            wiped: None,
            peer_logs: BTreeMap::new(),
            confirmed: BTreeSet::new(),
        }
    }

    /// What the next daemon of this boot may rely on, unless this one leaves.
    pub fn takeover_to_save(&self) -> Option<SavedTakeover> {
        let (split_since, is_alone) = (self.absence.to_save(), self.standing == Standing::Alone);
        let earliest_split = self.peer_window.to_save();
        let saved = SavedTakeover { split_since, is_alone, earliest_split };
        (self.standing != Standing::Unproven).then_some(saved)
    }

    pub const fn set_removed(&mut self, is_removed: bool) {
        self.is_removed = is_removed;
    }

    pub const fn is_removed(&self) -> bool {
        self.is_removed
    }

    /// Whether this node is the only voter, and may elect itself.
    pub fn is_in_charge_alone(&self, cx: &Context) -> bool {
        cx.replica.is_sole_voter() && self.may_elect_itself
    }

    pub const fn peer_is_wiped(&mut self, store: StoreId, now: Moment) {
        self.wiped = Some((store, now));
    }

    /// The peer's empty store, if the peer is waiting to be added with it.
    pub fn wiped_store(&self, now: Moment) -> Option<StoreId> {
        self.wiped.filter(|(_, at)| now.since(*at) < WIPED_EXPIRY).map(|(store, _)| store)
    }

    pub fn confirm(&mut self, peer: NodeId) {
        self.confirmed.insert(peer);
    }

    pub fn compare_logs(&mut self, peer: NodeId, theirs: LogState, cx: &Context) {
        if cx.replica.is_sole_voter() && !self.may_elect_itself {
            let is_older = self.log_state(cx).supersedes(theirs, cx.config.me < peer);
            self.peer_logs
                .insert(peer, if is_older { Finding::OlderLog } else { Finding::NewerLog });
        }
    }

    pub fn log_state(&self, cx: &Context) -> LogState {
        let (last, is_sole_voter) = (cx.replica.last_position(), cx.replica.is_sole_voter());
        let can_lead = cx.is_elected() || self.is_in_charge_alone(cx);
        LogState { last: (last.term, last.index.0), is_sole_voter, can_lead }
    }

    /// Decides about each peer that could have continued without this node, and continues if none prevents it.
    pub fn advance(
        &mut self,
        cx: &mut Context,
        deps: &Dependencies<'_>,
        tie_breaker: &TieBreaker,
    ) -> Option<Waiting> {
        let (other, is_sole_voter) = (other_voter(cx), cx.replica.is_sole_voter());
        self.standing.observe(logged(cx), is_sole_voter);
        self.absence.track_contact(other, cx);
        self.peer_window.track_contact(other, self.absence.split_since(), cx);
        self.wiped = self.wiped.filter(|_| other.is_some());
        let (mut waiting, mut continues) = (None::<Waiting>, None);
        for peer in other.into_iter().chain(former_voters(cx)) {
            let (facts, incarnation) = self.facts(peer, cx, deps, tie_breaker);
            if !self.is_in_charge_alone(cx) && self.standing.may_miss_peer_writes(&facts) {
                self.peer_window.hold_if_open(peer, deps.fencing, cx);
            }
            match (self.standing.decide(&facts), &mut waiting) {
                (Decision::VoteTogether, _) => {}
                (Decision::Continue { may_fork }, _) => continues = Some((peer, may_fork)),
                (Decision::Wait(_), Some(waiting)) => waiting.peers.push(peer),
                (Decision::Wait(wait), None) => {
                    let race = wait.power.zip(incarnation).map(|(step, incarnation)| RaceTarget {
                        node: peer,
                        incarnation,
                        step,
                        split_since: self.absence.race_start(),
                        is_dead: matches!(
                            cx.peers.suspicion_of(peer),
                            Some((_, Some(Evidence::LastMessage)))
                        ),
                    });
                    waiting = Some(Waiting { peers: vec![peer], wait, race });
                }
            }
        }
        match (&waiting, continues) {
            (Some(waiting), _) if is_sole_voter && cx.claim_retry(Retry::QueryLog) => {
                waiting.peers.iter().for_each(|peer| cx.send(*peer, Message::QueryLog))
            }
            (Some(_), _) => {}
            (None, continues) => {
                if continues.is_some_and(|(peer, may_fork)| {
                    is_sole_voter || self.become_sole_voter(peer, may_fork, cx)
                }) {
                    self.standing = Standing::Alone;
                }
                (self.confirmed, self.peer_logs) = Default::default();
            }
        }
        self.may_elect_itself = waiting.is_none() && cx.replica.is_sole_voter();
        cx.replica.allow_self_election(self.may_elect_itself);
        if is_sole_voter && !self.may_elect_itself && cx.is_elected() {
            cx.replica.step_down();
        }
        waiting
    }

    /// The facts about this node and one peer, and the peer's incarnation that needs fencing.
    fn facts(
        &mut self,
        peer: NodeId,
        cx: &Context,
        deps: &Dependencies<'_>,
        tie_breaker: &TieBreaker,
    ) -> (Facts, Option<Incarnation>) {
        let is_sole_voter = cx.replica.is_sole_voter();
        let (state, incarnation) = self.peer_state(peer, cx, deps);
        let own = if self.is_removed {
            Condition::Removed
        } else if deps.shutdown.is_departing()
            // A node that shuts down second still records that its peer has left.
            || deps.shutdown.is_requested() && state != Peer::Down
            || deps.health.is_diverged()
            || cx.state.is_witness(cx.config.me)
            || state != Peer::Connected && !cx.replica.may_become_sole_voter(peer)
        {
            Condition::Unfit
        } else if cx.replica.is_disk_stalled() {
            Condition::Stalled
        } else {
            Condition::Sound
        };
        let power = deps.fencing.power_status(peer).map(|status| match status {
            PowerStatus::Off => Finding::Off,
            PowerStatus::On => Finding::On,
            PowerStatus::Unknown(_) | PowerStatus::NoDevice => Finding::PowerUnknown,
        });
        let mut facts = Facts {
            own,
            logged: logged(cx),
            is_sole_voter,
            peer: state,
            means: Means::NoPowerDevice,
            claim: None,
            finding: self.peer_logs.get(&peer).copied().or(power),
            // An earlier release may have removed the peer from the cluster before Raft had removed its vote.
            is_confirmed: self.confirmed.contains(&peer) || cx.state.was_removed(peer),
            waited: Waited::Briefly,
        };
        // The remaining facts are slow to compute, and matter only without the peer.
        if state == Peer::Connected && !is_sole_voter || self.is_in_charge_alone(cx) {
            self.absence.end();
            return (facts, None);
        }
        facts.means = deps.fencing.means_against(peer, cx);
        facts.claim = tie_breaker.claim(cx);
        facts.waited = self.absence.waited(peer, &facts, cx, deps.fencing);
        (facts, incarnation)
    }

    fn peer_state(
        &self,
        peer: NodeId,
        cx: &Context,
        deps: &Dependencies<'_>,
    ) -> (Peer, Option<Incarnation>) {
        if self.wiped_store(cx.now.moment).is_some() {
            return (Peer::Wiped, None);
        }
        if cx.replica.is_sole_voter() {
            let is_silent = cx.peers.heartbeat_incarnation(peer).is_none();
            return (if is_silent { Peer::Lost } else { Peer::Connected }, None);
        }
        // Raft contact counts too: after repeated losses, heartbeats are accepted only after a probation.
        let is_reachable = cx.peers.is_reachable(peer) || cx.replica.has_recent_contact(peer);
        if is_reachable && !deps.health.blocks_recovery(peer, cx) {
            return (Peer::Connected, None);
        }
        let has_ended = |it: &Incarnation| {
            cx.state.last_ended_incarnation(peer).is_some_and(|ended| {
                ended.boot == it.boot
                    && (ended.start >= it.start || cx.state.is_fenced(peer, it.boot))
            }) || cx.peers.has_left(peer, *it)
                || deps.fencing.has_powered_off(peer, *it)
        };
        let running =
            latest_incarnation(peer, cx).filter(|it| !has_ended(it) && !cx.state.is_witness(peer));
        let state = match running {
            None => Peer::Down,
            Some(_) if is_reachable => Peer::Stalled,
            Some(_) => Peer::Lost,
        };
        (state, running)
    }

    fn become_sole_voter(&mut self, peer: NodeId, may_fork: bool, cx: &mut Context) -> bool {
        let has_continued = match self.wiped_store(cx.now.moment) {
            Some(store) => cx.replica.remove_wiped_peer(peer, store) == Ok(true),
            None => cx.replica.become_sole_voter(peer),
        };
        if has_continued && may_fork {
            forks::begin_generation(peer, cx.replica.generation(), cx);
        }
        if let Some(without) = cx.state.name_of(peer).filter(|_| has_continued).cloned() {
            cx.log(LogEvent::VotesAlone { without });
        }
        has_continued
    }
}

fn logged(cx: &Context) -> Logged {
    match cx.state.node_state(cx.config.me) {
        NodeState::Member(it) if it == cx.config.incarnation => Logged::Member,
        own if !is_own_latest_log(own, cx.config.incarnation) => Logged::Earlier,
        NodeState::Member(_) => Logged::MemberInThisBoot,
        _ => Logged::JustLeft,
    }
}

/// The peer's latest incarnation as a member. The peer may have committed memberships that this node has not applied.
fn latest_incarnation(peer: NodeId, cx: &Context) -> Option<Incarnation> {
    let unapplied = cx.replica.unapplied_data().unwrap_or_default();
    let admitted =
        unapplied.iter().rev().find_map(|data| match Proposal::decode(data).ok()?.entry {
            Entry::View(view) => view.members.get(&peer).copied(),
            _ => None,
        });
    admitted.or_else(|| cx.state.view.members.get(&peer).copied())
}

/// If this node is the only voter: the peers that may have been the DC since its Raft log was written.
fn former_voters(cx: &Context) -> Vec<NodeId> {
    let state = &cx.state;

    if !cx.replica.is_sole_voter() {
        return Vec::new();
    }
    let may_have_voted = |node: &NodeId| {
        *node != cx.config.me
            && !state.is_witness(*node)
            && state.node_state(*node) != NodeState::Unknown
    };
    state.roster.keys().copied().filter(may_have_voted).collect()
}

/// The other voter, if there are exactly two.
pub(super) fn other_voter(cx: &Context) -> Option<NodeId> {
    let (me, members) = (cx.config.me, cx.replica.members());
    let is_pair = members.voters.len() == 2 && !members.is_joint() && members.voters.contains(&me);
    members.voters.iter().copied().find(|node| *node != me).filter(|_| is_pair)
}
