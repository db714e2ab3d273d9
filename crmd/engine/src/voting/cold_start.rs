//! Delays the next membership while absent nodes may still be starting or reconnecting.
//!
//! After a cold start, the leader waits `dc-deadtime` for the last members. It also waits for nodes that had left
//! gracefully, unless they are powered off: while the cluster was down, anything may have been started there. A node
//! that starts as the only voter lets a peer that is up join before it acts, so that the peer is probed first.

use std::collections::BTreeSet;

use rota_cib::options::DC_DEADTIME;
use rota_fencing::lifecycle::NodeState;
use rota_membership::{Report, Timing};
use rota_types::{Incarnation, Moment, NodeId};

use super::Dependencies;
use crate::cib;
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::fencing::PowerStatus;
use crate::protocol::entry::Entry;
use crate::protocol::timers::Timers;
use crate::protocol::watchdog;
use crate::state::unseen_incarnation;

/// The wait for absent nodes.
#[derive(Default)]
pub(super) struct ColdStart {
    /// When this node first had a leader after a cold start.
    since: Option<Moment>,
    awaited: Vec<NodeId>,
    /// The number of nodes in the reachability matrix, while they are no majority.
    minority_size: Option<usize>,
    /// When returning peers last restored the majority.
    majority_regained_at: Option<Moment>,
    is_regrouping: bool,
    first_actions: FirstActions,
}

/// Whether this daemon's first actions as the DC wait for a peer to join.
#[derive(Clone, Copy, Default, PartialEq)]
enum FirstActions {
    #[default]
    Pending,
    DelayedSince(Moment),
    Released,
}

impl ColdStart {
    /// The absent nodes that delay the first membership after a cold start.
    pub fn awaited(&self) -> &[NodeId] {
        &self.awaited
    }

    pub const fn delays_membership(&self) -> bool {
        self.is_regrouping || !self.awaited.is_empty()
    }

    pub const fn delays_actions(&self) -> bool {
        matches!(self.first_actions, FirstActions::DelayedSince(_))
    }

    /// Returns the nodes whose power status matters.
    pub fn advance(&mut self, cx: &mut Context, deps: &Dependencies<'_>) -> BTreeSet<NodeId> {
        self.track_majority(cx);
        self.await_joining_peer(cx);
        self.awaited.clear();
        if !is_cold(cx) {
            self.since = None;
        }
        if !is_cold(cx) || cx.replica.leader().is_none() || deps.shutdown.is_requested() {
            return BTreeSet::new();
        }
        let present = [Some(cx.config.me), cx.replica.leader()];
        let is_absent = |it: &NodeId| !present.contains(&Some(*it)) && !cx.peers.has_been_seen(*it);
        let absent = || cx.state.roster.keys().copied().filter(is_absent);
        let members: Vec<NodeId> =
            absent().filter(|it| cx.state.view.members.contains_key(it)).collect();
        let departed: BTreeSet<NodeId> =
            absent().filter(|it| is_departure_doubtful(*it, cx)).collect();
        // A graceful shutdown disarms the watchdog. Where watchdogs stand in for devices, only a device that answers
        // could fence such a node.
        let has_watchdogs = cx.state.supports_watchdogs(cx.state.roster.len())
            && watchdog::fencing_wait(&cx.state.cib, cx.now.wall, &cx.zone).is_some();
        let deadtime = cib::typed_property(&cx.state.cib, &DC_DEADTIME, cx.now.wall, &cx.zone);
        let waited = cx.now.moment.since(*self.since.get_or_insert(cx.now.moment));
        let is_early = waited < deadtime.max(Timing::default().absent + cx.timers().grace());
        let may_be_on = |it: &NodeId| match deps.fencing.power_status(*it) {
            Some(PowerStatus::On) => true,
            Some(PowerStatus::Off) => false,
            None if is_early => true,
            None | Some(PowerStatus::Unknown(_) | PowerStatus::NoDevice) => !has_watchdogs,
        };
        self.awaited = departed.iter().copied().filter(may_be_on).collect();
        if is_early {
            self.awaited.extend(members);
        } else if deps.is_dc_idle.is_some() {
            for peer in members {
                cx.peers.apply_report(cx.now.moment, &Report::PeerAbsent { peer });
            }
            if !cx.proposals.has_pending(ProposalPurpose::View)
                && let Some((entry, _)) = expire_departures(&self.awaited, cx)
            {
                cx.propose_for(ProposalPurpose::View, entry);
            }
        }
        if deps.is_dc_idle.is_some() { departed } else { BTreeSet::new() }
    }

    fn await_joining_peer(&mut self, cx: &Context) {
        if self.first_actions == FirstActions::Released || !cx.is_quorate() {
            return;
        }
        let is_joining = |node: &NodeId| {
            cx.peers.has_been_seen(*node)
                && !cx.peers.is_known_to_be_down(*node)
                && !cx.state.view.members.contains_key(node)
                && !cx.state.is_witness(*node)
        };
        let now = cx.now.moment;
        let since = if let FirstActions::DelayedSince(at) = self.first_actions { at } else { now };
        let must_wait = cx.replica.members().voters.len() <= 2
            && cx.state.roster.keys().any(is_joining)
            && now.since(since)
                < cib::typed_property(&cx.state.cib, &DC_DEADTIME, cx.now.wall, &cx.zone);
        self.first_actions =
            if must_wait { FirstActions::DelayedSince(since) } else { FirstActions::Released };
    }

    /// When a partition heals, the last peer's heartbeat may be a moment behind those that restore the majority.
    fn track_majority(&mut self, cx: &Context) {
        let (rows, now) = (&cx.peers.reachability().rows, cx.now.moment);
        let has_majority = cx.replica.members().is_quorum(|node| rows.contains_key(&node));
        if has_majority && self.minority_size.is_some_and(|size| size < rows.len()) {
            self.majority_regained_at = Some(now);
        }
        self.minority_size = (!has_majority).then_some(rows.len());
        let detection_time = Timers::SHORT.detection() + cx.timers().grace();
        self.is_regrouping =
            self.majority_regained_at.is_some_and(|at| now.since(at) < detection_time)
                && cx
                    .state
                    .view
                    .members
                    .keys()
                    .any(|node| !rows.contains_key(node) && !cx.peers.is_known_to_be_down(*node));
    }
}

/// The entry that makes those of `nodes` unclean whose graceful shutdown proves nothing, and their new incarnation.
pub(super) fn expire_departures(nodes: &[NodeId], cx: &Context) -> Option<(Entry, Incarnation)> {
    let nodes: Vec<NodeId> =
        nodes.iter().copied().filter(|it| is_cold(cx) && is_departure_doubtful(*it, cx)).collect();
    let incarnation = unseen_incarnation(cx.now.wall);
    (!nodes.is_empty()).then_some((Entry::AbsentAtColdStart(nodes, incarnation), incarnation))
}

/// Whether the whole cluster has stopped, or no member of the last membership is known to be in the same boot.
fn is_cold(cx: &Context) -> bool {
    !cx.state.view.members.iter().any(|(node, logged)| {
        let alive = if *node == cx.config.me {
            Some(cx.config.incarnation)
        } else {
            cx.peers.incarnation_of(*node)
        };
        alive.is_some_and(|it| it.boot == logged.boot)
    })
}

/// Whether only its graceful shutdown says that a node runs nothing. Without fencing, every absent node is assumed to.
fn is_departure_doubtful(node: NodeId, cx: &Context) -> bool {
    matches!(cx.state.node_state(node), NodeState::Left(_))
        && !cx.state.is_witness(node)
        && cx.state.departed_with_resources(node).is_none()
        && cx.is_fencing_enabled()
}
