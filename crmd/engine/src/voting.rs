//! Decides which nodes vote, and when a node may elect itself without the others.
//!
//! | This node is | It needs | Module |
//! |---|---|---|
//! | the leader | to keep the votes on the configured nodes that are online | [`voters`] |
//! | one of at most two voters, without its peer | to rule out that the peer has continued alone | [`pair`] |
//! | in a cluster whose members have all restarted | to wait for the absent nodes | [`cold_start`] |
//!
//! A node that cannot go on has an [`Obstacle`], which the status reports with the command that removes it.

mod absence;
mod cold_start;
mod forks;
mod obstacle;
mod offline_remotes;
mod old_image;
mod pair;
mod peer_window;
mod roster;
mod tie_breaker;
mod voters;

use std::collections::BTreeSet;
use std::time::Duration;

use rota_fencing::two_node::LogState;
use rota_fencing::{Proof, Verdict};
use rota_membership::survival::{Claim, Finding, Reason, Wait};
use rota_raft::StoreId;
use rota_types::{Incarnation, Moment, NodeId, NodeName, Text};

use crate::context::Context;
use crate::event::Output;
use crate::execution::SavedTakeover;
use crate::fencing::{Fencing, PowerStatus, RaceTarget};
use crate::protocol::entry::{Entry, Member};
use crate::protocol::message::Message;
use crate::protocol::quorum_device::{DeviceKey, ExchangeResult};
use crate::replica_health::ReplicaHealth;
use crate::retries::Retry;
use crate::shutdown::Shutdown;
use cold_start::ColdStart;
use offline_remotes::OfflineRemotes;
use old_image::HistoryCheck;
use pair::{Pair, Waiting};
use roster::Introductions;
use tie_breaker::TieBreaker;
use voters::VoterChanges;

pub(crate) use obstacle::Obstacle;
pub(crate) use peer_window::is_hold_pending;
pub(crate) use voters::removal_must_wait;

/// How long a node waits before it reports an obstacle. A running peer responds sooner.
const REPORT_AFTER: Duration = Duration::from_secs(2);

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
    /// Whether a peer rejects this node as removed from the cluster.
    Removed(bool),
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

/// This node's part in deciding the voters.
pub(crate) struct Voting {
    waiting: Option<Waiting>,
    /// When the wait began.
    blocked_since: Moment,
    obstacle: Option<Obstacle>,
    pair: Pair,
    history_check: HistoryCheck,
    tie_breaker: TieBreaker,
    cold_start: ColdStart,
    offline_remotes: OfflineRemotes,
    voters: VoterChanges,
    introductions: Introductions,
}

impl Voting {
    /// `takeover` is what the previous daemon of this boot has saved.
    pub fn new(takeover: Option<SavedTakeover>, cx: &mut Context) -> Self {
        Self {
            waiting: None,
            blocked_since: cx.now.moment,
            obstacle: None,
            pair: Pair::new(takeover, cx),
            history_check: HistoryCheck::default(),
            tie_breaker: TieBreaker::default(),
            cold_start: ColdStart::default(),
            offline_remotes: OfflineRemotes::default(),
            voters: VoterChanges::default(),
            introductions: Introductions::default(),
        }
    }

    /// Handles one event.
    pub fn step(&mut self, input: Input, is_dc: bool, cx: &mut Context) {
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
            Input::LogQuery(peer) => cx.send(peer, Message::LogState(self.pair.log_state(cx))),
            Input::LogReply(peer, theirs) => self.pair.compare_logs(peer, theirs, cx),
            Input::Removed(is_removed) => self.pair.set_removed(is_removed),
            Input::Exchanged(key, result) => {
                self.tie_breaker.exchange_ended(key, result, cx.now.moment)
            }
        }
    }

    /// Decides whether this node continues alone, and takes the steps that are due.
    pub fn advance(&mut self, cx: &mut Context, deps: Dependencies<'_>) -> FencingOrders {
        self.tie_breaker.follow_configuration(cx);
        if self.waiting.is_none() {
            self.blocked_since = cx.now.moment;
        }
        self.waiting = self.pair.advance(cx, &deps, &self.tie_breaker);
        let (can_lead, claim) = (self.is_in_charge_alone(cx), self.wait().and_then(|it| it.claim));
        self.tie_breaker.advance(can_lead, claim, cx, deps.health);
        forks::advance(can_lead, &mut self.history_check, cx, deps.health);

        let mut power_queries = self.cold_start.advance(cx, &deps);
        power_queries.extend(self.offline_remotes.advance(cx, &deps));
        if let Some(Waiting { peers, wait: Wait { claim: None, .. }, .. }) = &self.waiting
            && cx.replica.is_sole_voter()
            && cx.is_fencing_enabled()
            && !self.pair.is_removed()
        {
            power_queries
                .extend(peers.iter().filter(|it| cx.peers.heartbeat_incarnation(**it).is_none()));
        }
        self.update_obstacle(cx, deps.fencing);
        self.voters.advance(cx, &deps);
        voters::request_raft_membership(cx);
        roster::introduce_self(cx, deps.health);
        FencingOrders { race: self.waiting.as_ref().and_then(|it| it.race), power_queries }
    }

    /// Handles an administrator's confirmation that a node is off, if this node is waiting for it. The Raft log records
    /// the node's loss first. Returns the fencing result to commit for the client, or `Some(None)` if there is none.
    pub fn continue_without(
        &mut self,
        target: &NodeName,
        administrator: &Text,
        cx: &mut Context,
        deps: &Dependencies<'_>,
    ) -> Option<Option<Verdict>> {
        let node = cx.state.node_named(target)?.id;
        let blocks_votes = self.waiting.as_ref().is_some_and(|it| it.peers.contains(&node));
        let is_wiped = blocks_votes && self.pair.wiped_store(cx.now.moment).is_some();
        let is_alive = cx.peers.heartbeat_incarnation(node).is_some();
        if !blocks_votes && !self.cold_start.awaited().contains(&node) || is_alive && !is_wiped {
            return None;
        }
        if blocks_votes {
            self.pair.confirm(node);
            self.waiting = self.pair.advance(cx, deps, &self.tie_breaker);
            cx.replica.is_sole_voter().then_some(())?;
        }
        let proof = Proof::Administrator { who: administrator.clone() };
        let lost = if is_alive { None } else { propose_loss(node, cx) };
        let verdict = lost.map(|it| Verdict::new(target.clone(), Some(it), proof));
        if self.waiting.is_some() {
            // Nothing is committed before the other peers are confirmed too.
            cx.propose_all(verdict.map(Entry::Verdict).into_iter().collect());
            return Some(None);
        }
        Some(verdict)
    }

    /// What the next daemon of this boot may rely on, unless this one leaves.
    pub fn takeover_to_save(&self) -> Option<SavedTakeover> {
        self.pair.takeover_to_save()
    }

    /// Whether this node is the only voter, and may elect itself.
    pub fn is_in_charge_alone(&self, cx: &Context) -> bool {
        self.pair.is_in_charge_alone(cx)
    }

    /// Whether this node drops all Raft messages, because its only peer has not accepted its history yet.
    pub fn withholds_history(&self, cx: &Context) -> bool {
        self.history_check.isolates(self.is_in_charge_alone(cx), cx)
    }

    /// Whether a peer rejects this node as removed from the cluster.
    pub const fn is_removed(&self) -> bool {
        self.pair.is_removed()
    }

    /// What this node does while it waits for its only peer.
    pub fn wait(&self) -> Option<Wait> {
        self.waiting.as_ref().map(|it| it.wait)
    }

    /// Whether the leader has to wait for absent nodes before it proposes a membership.
    pub const fn delays_membership(&self) -> bool {
        self.cold_start.delays_membership()
    }

    /// Whether the DC has to wait for a node that may be up, but has not joined and so cannot be probed.
    pub const fn delays_actions(&self) -> bool {
        self.cold_start.delays_actions() || self.offline_remotes.delays_actions()
    }

    /// The nodes that this node is waiting for, and the reason.
    pub const fn obstacle(&self) -> Option<&Obstacle> {
        self.obstacle.as_ref()
    }

    fn update_obstacle(&mut self, cx: &mut Context, fencing: &Fencing) {
        let is_lasting = cx.now.moment.since(self.blocked_since) >= REPORT_AFTER;
        let reason = self.wait().map(|it| it.reason);
        let peers = match (&self.waiting, reason) {
            (None, _) => self.cold_start.awaited(),
            // The fence race reports its own progress.
            (_, Some(Reason::Fencing)) => &[],
            // These are answers, and not just the silence of a peer or a device.
            (
                Some(waiting),
                Some(Reason::Found(_) | Reason::Claim(Claim::HeldByPeer | Claim::Outdated)),
            ) => &waiting.peers[..],
            (Some(waiting), _) if is_lasting => &waiting.peers[..],
            (Some(_), _) => &[],
        };
        let error = match (reason, peers.first().and_then(|it| fencing.power_status(*it))) {
            (Some(Reason::Claim(Claim::Failed)), _) => self.tie_breaker.error().cloned(),
            (Some(Reason::Found(Finding::PowerUnknown)), Some(PowerStatus::Unknown(reply))) => {
                Some(reply.to_string().into())
            }
            _ => None,
        };
        let nodes: Vec<NodeName> =
            peers.iter().filter_map(|it| cx.state.name_of(*it).cloned()).collect();
        let obstacle = (!nodes.is_empty()).then_some(Obstacle { nodes, reason, error });
        if obstacle != self.obstacle {
            cx.outputs.extend(obstacle.as_ref().map(|it| Output::LogNotice(it.to_string().into())));
            self.obstacle = obstacle;
        }
    }
}

/// Proposes that an absent node is unclean, unless the log says so. Returns the incarnation that needs fencing.
fn propose_loss(node: NodeId, cx: &mut Context) -> Option<Incarnation> {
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
