//! Decides which nodes vote, and when a node may elect itself without the others.
//!
//! | This node is | It needs | Module |
//! |---|---|---|
//! | the leader | to keep the votes on the configured nodes that are online | [`voters`] |
//! | one of two voters, without its peer | fencing, a tie-breaker or a confirmation | [`pair`] |
//! | the only voter, after a reboot | to rule out that a peer has a newer Raft log | [`sole_voter`] |
//! | in a cluster whose members have all restarted | to wait for the absent nodes | [`cold_start`] |
//!
//! The first three exclude each other, and the [`Phase`] is derived from the Raft configuration in every round. A node
//! that cannot go on has an [`Obstacle`], which the status reports with the command that removes it.

mod cold_start;
mod obstacle;
mod pair;
mod roster;
mod sole_voter;
mod tie_breaker;
mod voters;

use std::collections::BTreeSet;
use std::time::Duration;

use rota_fencing::two_node::LogState;
use rota_fencing::{Proof, Verdict};
use rota_ids::{Incarnation, Moment, NodeId, NodeName, Text};
use rota_membership::tie_breaker::Demand;
use rota_replica::{LogStore, StoreId};

use crate::context::Context;
use crate::event::Output;
use crate::execution::SavedTakeover;
use crate::fencing::{Fencing, RaceTarget};
use crate::protocol::entry::{Entry, Member};
use crate::protocol::message::Message;
use crate::protocol::quorum_device::{DeviceKey, ExchangeResult};
use crate::replica_health::ReplicaHealth;
use crate::retries::Retry;
use crate::shutdown::Shutdown;
use cold_start::ColdStart;
use pair::Pair;
use roster::Introductions;
use sole_voter::SoleVoter;
use tie_breaker::TieBreaker;
use voters::VoterChanges;

pub(crate) use obstacle::{Obstacle, WaitReason};
pub(crate) use voters::removal_must_wait;

/// How long a node waits before it reports an obstacle. A running peer responds sooner.
const REPORT_AFTER: Duration = Duration::from_secs(2);

/// How long a node keeps its resources while the tie-breaker has not decided.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(5);

/// An event for [`Voting::step`].
pub(crate) enum Input {
    /// Nodes were added to or removed from the roster (the list of configured cluster nodes).
    RosterChanged,
    /// The voters may no longer be the right ones.
    ReconcileVoters,
    /// A node that joined after the end of the local log has sent its addresses.
    Introduced(Member),
    /// A peer asks to be added to Raft, and gives the ID of its empty log store.
    StoreIsNew(NodeId, StoreId),
    /// A peer rejected the ID of this node's empty log store, and gives the lowest ID that it accepts.
    StoreIsStale(NodeId, StoreId),
    /// A restarted sole voter asks for the state of this node's log.
    LogQuery(NodeId),
    /// A peer's reply to a `LogQuery`.
    LogReply(NodeId, LogState),
    /// The result of the last exchange with the tie-breaker with this key.
    Exchanged(DeviceKey, ExchangeResult),
}

/// The other components that voting consults.
pub(crate) struct Dependencies<'a> {
    pub fencing: &'a Fencing,
    pub health: &'a mut ReplicaHealth,
    pub shutdown: &'a Shutdown,
    /// Whether the DC is idle, if this node is the DC.
    pub is_dc_idle: Option<bool>,
    /// The node whose removal waits for it to lose its vote.
    pub removal: Option<NodeId>,
}

/// What voting needs from fencing.
pub(crate) struct FencingOrders {
    /// The peer to power off in a two-node race.
    pub race: Option<RaceTarget>,
    /// The absent nodes whose power status matters.
    pub power_queries: BTreeSet<NodeId>,
}

/// What keeps this node from voting as usual.
#[derive(Clone, Debug, PartialEq)]
enum Phase {
    /// Nothing does, or only a majority can help.
    Voting,
    /// This node is one of two voters, and fences the other.
    Fencing(RaceTarget),
    /// This node claims the tie-breaker against this peer.
    Claiming(NodeId, WaitReason),
    /// This node waits for these peers. The reason concerns the first.
    Waiting(Vec<NodeId>, Option<WaitReason>),
}

impl Phase {
    fn absent_peers(&self) -> &[NodeId] {
        match self {
            Self::Voting => &[],
            Self::Fencing(RaceTarget { node, .. }) | Self::Claiming(node, _) => {
                std::slice::from_ref(node)
            }
            Self::Waiting(peers, _) => peers,
        }
    }
}

/// This node's part in deciding the voters.
pub(crate) struct Voting {
    phase: Phase,
    /// When the phase last changed from [`Phase::Voting`].
    blocked_since: Moment,
    logged_obstacle: Option<Obstacle>,
    pair: Pair,
    sole_voter: SoleVoter,
    tie_breaker: TieBreaker,
    cold_start: ColdStart,
    voters: VoterChanges,
    introductions: Introductions,
}

impl Voting {
    /// `takeover` is what the previous daemon of this boot has saved.
    pub fn new(takeover: Option<SavedTakeover>, cx: &mut Context<impl LogStore>) -> Self {
        Self {
            phase: Phase::Voting,
            blocked_since: cx.now.moment,
            logged_obstacle: None,
            pair: Pair::new(takeover, cx.now.moment),
            sole_voter: SoleVoter::new(cx),
            tie_breaker: TieBreaker::default(),
            cold_start: ColdStart::default(),
            voters: VoterChanges::default(),
            introductions: Introductions::default(),
        }
    }

    /// Handles one event.
    pub fn step(&mut self, input: Input, is_dc: bool, cx: &mut Context<impl LogStore>) {
        match input {
            Input::RosterChanged => self.introductions.publish_roster(cx),
            Input::ReconcileVoters => cx.retries.make_due(Retry::ReconcileVoters),
            Input::Introduced(member) => self.introductions.receive(member, cx),
            Input::StoreIsNew(from, store) if pair::other_voter(cx) != Some(from) => {
                voters::add_empty_store(from, store, is_dc, cx)
            }
            Input::StoreIsNew(from, store) if cx.replica.is_new_store(from, store) => {
                self.pair.peer_is_wiped(store, cx.now.moment)
            }
            Input::StoreIsNew(from, _) => voters::reject_stale_store(from, cx),
            Input::StoreIsStale(from, minimum) => voters::renumber_store(from, minimum, cx),
            Input::LogQuery(peer) => {
                cx.send(peer, Message::LogState(self.sole_voter.log_state(cx)))
            }
            Input::LogReply(peer, theirs) => self.sole_voter.compare_logs(peer, theirs, cx),
            Input::Exchanged(key, result) => {
                self.tie_breaker.exchange_ended(key, result, cx.now.moment)
            }
        }
    }

    /// Derives the phase, and takes the steps that are due.
    pub fn advance(
        &mut self,
        cx: &mut Context<impl LogStore>,
        deps: Dependencies<'_>,
    ) -> FencingOrders {
        self.tie_breaker.follow_configuration(cx);
        let (phase, claim) = match self.pair.advance(cx, &deps, &self.tie_breaker) {
            pair::Progress::Continued => {
                self.sole_voter.allow_election(cx);
                (Phase::Voting, None)
            }
            pair::Progress::Blocked(phase, claim) => (phase, claim),
            pair::Progress::NotNeeded => {
                self.sole_voter.advance(cx, deps.fencing, &self.tie_breaker)
            }
        };
        if self.phase == Phase::Voting {
            self.blocked_since = cx.now.moment;
        }
        self.phase = phase;
        let holds = self.is_in_charge_alone(cx).then_some(Demand::Hold);
        self.tie_breaker.advance(holds.or(claim), cx, deps.health);
        self.log_obstacle(cx);

        let mut power_queries = self.cold_start.advance(cx, &deps);
        if let Phase::Waiting(peers, _) = &self.phase
            && cx.replica.is_sole_voter()
            && cx.is_fencing_enabled()
        {
            power_queries
                .extend(peers.iter().filter(|it| cx.peers.heartbeat_incarnation(**it).is_none()));
        }
        self.voters.advance(cx, &deps);
        voters::request_raft_membership(cx);
        roster::introduce_self(cx, deps.health);
        let race = if let Phase::Fencing(target) = self.phase { Some(target) } else { None };
        FencingOrders { race, power_queries }
    }

    /// Handles an administrator's confirmation that a node is off, if this node is waiting for it. The Raft log records
    /// the node's loss first. Returns the fencing result to commit for the client, or `Some(None)` if there is none.
    pub fn continue_without(
        &mut self,
        target: &NodeName,
        administrator: &Text,
        cx: &mut Context<impl LogStore>,
    ) -> Option<Option<Verdict>> {
        let node = cx.state.node_named(target)?.id;
        let blocks_votes = self.phase.absent_peers().contains(&node);
        let is_wiped = blocks_votes && self.pair.wiped_store(cx.now.moment).is_some();
        let is_alive = cx.peers.heartbeat_incarnation(node).is_some();
        if !blocks_votes && !self.cold_start.awaited().contains(&node) || is_alive && !is_wiped {
            return None;
        }
        if blocks_votes && cx.replica.is_sole_voter() {
            self.sole_voter.clear_peer(node);
        } else if blocks_votes {
            self.pair.continue_on_confirmation(node, cx).then_some(())?;
            self.sole_voter.allow_election(cx);
        }
        let proof = Proof::Administrator { who: administrator.clone() };
        let lost = if is_alive { None } else { propose_loss(node, cx) };
        let verdict = lost.map(|it| Verdict::new(target.clone(), Some(it), proof));
        if self.phase.absent_peers().len() > 1 {
            // Nothing is committed before the other peers are confirmed too.
            cx.propose_all(verdict.map(Entry::Verdict).into_iter().collect());
            return Some(None);
        }
        Some(verdict)
    }

    /// What the next daemon of this boot may rely on.
    pub const fn takeover_to_save(&self) -> Option<SavedTakeover> {
        self.pair.takeover_to_save()
    }

    /// Whether this node is the only voter, and may elect itself.
    pub fn is_in_charge_alone(&self, cx: &Context<impl LogStore>) -> bool {
        cx.replica.is_sole_voter() && self.sole_voter.may_elect_itself()
    }

    /// Whether the tie-breaker is about to decide. Resources stay up meanwhile, since the peer must fence first.
    pub fn awaits_tie_breaker(&self, cx: &Context<impl LogStore>) -> bool {
        matches!(
            self.phase,
            Phase::Claiming(_, WaitReason::ClaimUndecided | WaitReason::TieBreakerFailed(_))
        ) && cx.now.moment.since(self.blocked_since) < CLAIM_TIMEOUT
            && cx.is_member_in_this_boot()
            && cx.is_fencing_enabled()
    }

    /// Whether the leader has to wait for absent nodes before it proposes a membership.
    pub const fn delays_membership(&self) -> bool {
        self.cold_start.delays_membership()
    }

    /// The nodes that this node is waiting for, and the reason.
    pub fn obstacle(&self, cx: &Context<impl LogStore>) -> Option<Obstacle> {
        let is_lasting = cx.now.moment.since(self.blocked_since) >= REPORT_AFTER;
        let (peers, reason) = match &self.phase {
            Phase::Voting => (self.cold_start.awaited(), WaitReason::ColdStart),
            Phase::Fencing(_) => return None,
            Phase::Claiming(_, reason) | Phase::Waiting(_, Some(reason))
                if is_lasting || reason.is_final() =>
            {
                (self.phase.absent_peers(), reason.clone())
            }
            Phase::Claiming(..) | Phase::Waiting(..) => return None,
        };
        let nodes: Vec<NodeName> =
            peers.iter().filter_map(|it| cx.state.name_of(*it).cloned()).collect();
        (!nodes.is_empty()).then_some(Obstacle { nodes, reason })
    }

    fn log_obstacle(&mut self, cx: &mut Context<impl LogStore>) {
        let obstacle = self.obstacle(cx);
        if obstacle != self.logged_obstacle {
            cx.outputs.extend(obstacle.as_ref().and_then(Obstacle::to_log_event).map(Output::Log));
            self.logged_obstacle = obstacle;
        }
    }
}

/// Proposes that an absent node is unclean, unless the log says so. Returns the incarnation that needs fencing.
fn propose_loss(node: NodeId, cx: &mut Context<impl LogStore>) -> Option<Incarnation> {
    let mut members = cx.state.view.members.clone();
    if let Some(incarnation) = members.remove(&node) {
        cx.propose(Entry::View(cx.state.view.next(members, &Default::default())));
        return Some(incarnation).filter(|it| !cx.state.has_boot_ended(node, it.boot));
    }
    let unclean =
        cx.state.node_state(node).lost().or_else(|| cx.state.departed_with_resources(node));
    unclean.or_else(|| {
        let (entry, incarnation) = cold_start::expire_departures(&[node], cx)?;
        cx.propose(entry);
        Some(incarnation)
    })
}
