//! Decides whether a node that starts as the only voter may elect itself.
//!
//! Its Raft log may have been restored from a backup, and a peer may have been the DC since. Each peer must therefore
//! have an older log, be powered off, lose the tie-breaker or be confirmed down. No peer is fenced for this, because it
//! may have the current data.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::lifecycle::NodeState;
use rota_fencing::two_node::{LogState, is_own_latest_log};
use rota_ids::{Moment, NodeId};
use rota_membership::tie_breaker::{ClaimOutcome, Demand};
use rota_replica::LogStore;

use super::tie_breaker::{self, TieBreaker};
use super::{Phase, WaitReason};
use crate::context::Context;
use crate::fencing::{Fencing, PowerStatus};
use crate::protocol::level::INSTANCE_TABLE;
use crate::protocol::message::Message;
use crate::retries::Retry;

/// How long a peer may take to respond where fencing is disabled.
const WAIT_WITHOUT_FENCING: Duration = Duration::from_secs(20);

/// What is known about a peer's Raft log.
#[derive(Clone, Copy, PartialEq)]
enum PeerLog {
    /// No newer log is in use there.
    Cleared,
    Newer,
}

/// The evidence that this node's Raft log is current.
pub(super) struct SoleVoter {
    started_at: Moment,
    may_elect_itself: bool,
    peer_logs: BTreeMap<NodeId, PeerLog>,
}

impl SoleVoter {
    pub fn new(cx: &mut Context<impl LogStore>) -> Self {
        cx.replica.allow_self_election(false);
        Self { started_at: cx.now.moment, may_elect_itself: false, peer_logs: BTreeMap::new() }
    }

    pub const fn may_elect_itself(&self) -> bool {
        self.may_elect_itself
    }

    /// Lets this daemon elect itself whenever it is the only voter.
    pub const fn allow_election(&mut self, cx: &mut Context<impl LogStore>) {
        self.may_elect_itself = true;
        cx.replica.allow_self_election(true);
    }

    pub fn clear_peer(&mut self, peer: NodeId) {
        self.peer_logs.insert(peer, PeerLog::Cleared);
    }

    /// Returns the phase, and the demand on the tie-breaker.
    pub fn advance(
        &mut self,
        cx: &mut Context<impl LogStore>,
        fencing: &Fencing,
        tie_breaker: &TieBreaker,
    ) -> (Phase, Option<Demand>) {
        if self.may_elect_itself {
            return (Phase::Voting, None);
        }
        let log = tie_breaker::last_position(cx);
        for peer in self.unchecked_peers(cx) {
            let is_silent = cx.peers.heartbeat_incarnation(peer).is_none();
            let is_cleared = if tie_breaker.is_configured() {
                tie_breaker.outcome(log) == ClaimOutcome::Won
            } else if cx.is_fencing_enabled() {
                is_silent && fencing.power_status(peer) == Some(&PowerStatus::Off)
            } else {
                is_silent && cx.now.moment.since(self.started_at) >= WAIT_WITHOUT_FENCING
            };
            self.peer_logs.extend(is_cleared.then_some((peer, PeerLog::Cleared)));
        }
        let peers = self.unchecked_peers(cx);
        let Some(&first) = peers.first() else {
            // Otherwise keep checking: a node that is catching up may replay an old membership in which it voted alone.
            if cx.replica.is_sole_voter() || cx.is_member() {
                self.allow_election(cx);
            }
            return (Phase::Voting, None);
        };
        if cx.claim_retry(Retry::QueryLog) {
            peers.iter().for_each(|peer| cx.send(*peer, Message::QueryLog));
        }
        if tie_breaker.is_configured() {
            return (
                Phase::Claiming(first, tie_breaker.wait_reason(log)),
                Some(Demand::Acquire(log)),
            );
        }
        let reason = match fencing.power_status(first) {
            _ if self.peer_logs.get(&first) == Some(&PeerLog::Newer) => Some(WaitReason::NewerLog),
            Some(PowerStatus::On) => Some(WaitReason::PoweredOn),
            Some(PowerStatus::Unknown(reply)) => Some(WaitReason::PowerUnknown(reply.clone())),
            Some(PowerStatus::NoDevice) => Some(WaitReason::NoDevice),
            Some(PowerStatus::Off) | None => None,
        };
        (Phase::Waiting(peers, reason), None)
    }

    pub fn compare_logs(&mut self, peer: NodeId, theirs: LogState, cx: &Context<impl LogStore>) {
        if !self.may_elect_itself && self.unchecked_peers(cx).contains(&peer) {
            let is_older = self.log_state(cx).supersedes(theirs, cx.config.me < peer);
            self.peer_logs.insert(peer, if is_older { PeerLog::Cleared } else { PeerLog::Newer });
        }
    }

    pub fn log_state(&self, cx: &Context<impl LogStore>) -> LogState {
        let (last, is_sole_voter) = (cx.replica.last_position(), cx.replica.is_sole_voter());
        let is_in_charge = cx.is_elected() || is_sole_voter && self.may_elect_itself;
        LogState { last: (last.term, last.index.0), is_sole_voter, is_in_charge }
    }

    /// The peers that may have been the DC since this node's Raft log was written.
    fn unchecked_peers(&self, cx: &Context<impl LogStore>) -> Vec<NodeId> {
        let (state, me) = (&cx.state, cx.config.me);
        // Skip the check at older feature levels, because earlier releases do not answer `QueryLog`.
        if !cx.replica.is_sole_voter()
            || is_own_latest_log(state.node_state(me), cx.config.life)
            || state.feature_level() < INSTANCE_TABLE
        {
            return Vec::new();
        }
        let is_unchecked = |node: &NodeId| {
            *node != me
                && !state.is_witness(*node)
                && state.node_state(*node) != NodeState::Unknown
                && self.peer_logs.get(node) != Some(&PeerLog::Cleared)
        };
        state.roster.keys().copied().filter(is_unchecked).collect()
    }
}
