//! Checks at startup whether the Raft log of a node that is the only voter is current.
//!
//! The Raft log may have been restored from a backup, and the peer may have been the DC since. The node therefore
//! elects itself only when the peer has an older log, is powered off, or is confirmed down. The check never fences the
//! peer, which may have the current data.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_fencing::lifecycle::NodeState;
use rota_fencing::two_node::{LogState, is_own_latest_log};
use rota_fencing::{AttemptId, Reply};
use rota_ids::{Moment, NodeId, NodeName};
use rota_replica::LogStore;

use super::devices::DeviceRunner;
use super::two_node::TwoNode;
use crate::context::Context;
use crate::event::Effect;
use crate::log_event::LogEvent;
use crate::protocol::level::INSTANCE_TABLE;
use crate::protocol::message::Message;
use crate::retries::Retry;
use crate::state::ClusterState;

/// How often the peer's power is queried.
const QUERY_INTERVAL: Duration = Duration::from_secs(5);

/// The power query interval after a device error. It is long because BMCs lock out repeated failed logins.
const QUERY_INTERVAL_AFTER_ERROR: Duration = Duration::from_secs(60);

/// How long the peer may take to respond where fencing is disabled, as after any cold start.
const WAIT_WITHOUT_FENCING: Duration = Duration::from_secs(20);

/// How long this node waits for the peer before it reports the wait. A running peer responds sooner.
const REPORT_AFTER: Duration = Duration::from_secs(2);

/// The state of the startup check that a sole voter's Raft log is current.
pub(super) struct RestartCheck {
    phase: Phase,
    started_at: Moment,
    /// The peers that cannot have a newer log in use.
    cleared_peers: BTreeSet<NodeId>,
    query: Option<PowerQuery>,
    next_query_at: Moment,
    next_attempt: u64,
}

#[derive(PartialEq)]
enum Phase {
    Checking,
    /// This node waits for the given peer, and has logged the reason.
    Waiting(NodeId, WaitReason),
    /// This node may elect itself.
    Passed,
}

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(crate) enum WaitReason {
    /// A fence device reports the peer as powered on. Released clients match the message text.
    #[error("the peer is powered on, but does not respond")]
    PoweredOn,
    #[error("the peer's power status is unknown: {0}")]
    PowerUnknown(Reply),
    #[error("the peer does not respond, and no fence device reports its power status")]
    NoDevice,
    #[error("the peer has a newer Raft log, or is already the DC")]
    NewerLog,
}

/// The peer that keeps this node from electing itself.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct AwaitedPeer {
    pub name: NodeName,
    pub reason: WaitReason,
}

impl AwaitedPeer {
    pub fn to_log_event(&self) -> LogEvent {
        LogEvent::AwaitsPeer { peer: self.name.clone(), why: self.reason.to_string().into() }
    }
}

/// One status request to each fence device of a peer.
struct PowerQuery {
    peer: NodeId,
    replies: BTreeMap<AttemptId, Option<Reply>>,
}

impl RestartCheck {
    /// Starts the check at daemon startup, and blocks self-election until it passes.
    pub fn new(cx: &mut Context<impl LogStore>) -> Self {
        cx.replica.allow_self_election(false);
        Self {
            phase: Phase::Checking,
            started_at: cx.now.moment,
            cleared_peers: BTreeSet::new(),
            query: None,
            next_query_at: cx.now.moment,
            next_attempt: (1 << 60) | (u64::from(cx.config.life.start.0) << 32),
        }
    }

    pub const fn has_passed(&self) -> bool {
        matches!(self.phase, Phase::Passed)
    }

    /// Lets this node elect itself once its log is known to be current.
    pub fn advance(
        &mut self,
        cx: &mut Context<impl LogStore>,
        devices: &mut DeviceRunner,
        two_node: &TwoNode,
    ) {
        if self.has_passed() {
            return;
        }
        if let Some(peer) = self.unchecked_peer(cx) {
            self.check_peer(peer, cx, devices, two_node);
        } else if cx.replica.is_sole_voter() || cx.is_member() {
            self.phase = Phase::Passed;
            cx.replica.allow_self_election(true);
        } else {
            // Keep checking: a node that is catching up may replay an old membership in which it voted alone.
            self.phase = Phase::Checking;
        }
    }

    /// Records a fence device's reply, if it belongs to the running power status query.
    pub fn device_replied(&mut self, attempt: AttemptId, reply: &Reply, now: Moment) {
        let Some(slot) = self.query.as_mut().and_then(|it| it.replies.get_mut(&attempt)) else {
            return;
        };
        *slot = Some(reply.clone());
        let pause = match reply {
            Reply::On | Reply::Off | Reply::Unreachable { .. } | Reply::TimedOut { .. } => {
                QUERY_INTERVAL
            }
            _ => QUERY_INTERVAL_AFTER_ERROR,
        };
        self.next_query_at = self.next_query_at.max(now + pause);
    }

    pub fn awaited_peer(&self, state: &ClusterState) -> Option<AwaitedPeer> {
        let Phase::Waiting(peer, reason) = &self.phase else { return None };
        Some(AwaitedPeer { name: state.name_of(*peer)?.clone(), reason: reason.clone() })
    }

    pub fn answer_query(&self, peer: NodeId, cx: &mut Context<impl LogStore>) {
        cx.send(peer, Message::LogState(self.log_state(cx)));
    }

    pub fn compare_logs(
        &mut self,
        peer: NodeId,
        theirs: LogState,
        cx: &mut Context<impl LogStore>,
    ) {
        if self.unchecked_peer(cx) != Some(peer) {
            return;
        }
        if self.log_state(cx).supersedes(theirs, cx.config.me < peer) {
            self.cleared_peers.insert(peer);
        } else {
            self.wait_for(peer, WaitReason::NewerLog, cx);
        }
    }

    /// Records an administrator's confirmation that `target` is down. Returns whether the check was waiting for it.
    pub fn confirm_peer_down(&mut self, target: &NodeName, cx: &Context<impl LogStore>) -> bool {
        self.unchecked_peer(cx).is_some_and(|peer| {
            cx.state.name_of(peer) == Some(target)
                && cx.peers.heartbeat_incarnation(peer).is_none()
                && self.cleared_peers.insert(peer)
        })
    }

    /// Returns a peer that may have been the DC since this node's Raft log was written.
    fn unchecked_peer(&self, cx: &Context<impl LogStore>) -> Option<NodeId> {
        let (state, me) = (&cx.state, cx.config.me);
        let is_current =
            self.has_passed() || is_own_latest_log(state.node_state(me), cx.config.life);
        // Skip the check at older feature levels too, because earlier releases do not answer `QueryLog`.
        if is_current || !cx.replica.is_sole_voter() || state.feature_level() < INSTANCE_TABLE {
            return None;
        }
        state.roster.keys().copied().find(|node| {
            *node != me
                && !state.is_witness(*node)
                && state.node_state(*node) != NodeState::Unknown
                && !self.cleared_peers.contains(node)
        })
    }

    fn check_peer(
        &mut self,
        peer: NodeId,
        cx: &mut Context<impl LogStore>,
        devices: &mut DeviceRunner,
        two_node: &TwoNode,
    ) {
        if cx.claim_retry(Retry::QueryLog) {
            cx.send(peer, Message::QueryLog);
        }
        let completed = self.query.take_if(|it| it.replies.values().all(Option::is_some));
        if cx.peers.heartbeat_incarnation(peer).is_some() {
            return;
        }
        let waited = cx.now.moment.since(self.started_at);
        if let Some(PowerQuery { peer, replies }) = completed {
            match replies.into_values().flatten().find(|reply| *reply != Reply::Off) {
                None => self.cleared_peers.extend([peer]),
                Some(Reply::On) => self.wait_for(peer, WaitReason::PoweredOn, cx),
                Some(reply) => self.wait_for(peer, WaitReason::PowerUnknown(reply), cx),
            }
        } else if !cx.is_fencing_enabled() {
            self.cleared_peers.extend((waited >= WAIT_WITHOUT_FENCING).then_some(peer));
        } else if self.query.is_none() && cx.now.moment >= self.next_query_at {
            self.query = self.query_power(peer, cx, devices, two_node);
            if self.query.is_none() && waited >= REPORT_AFTER {
                self.wait_for(peer, WaitReason::NoDevice, cx);
            }
        }
    }

    /// Asks the peer's fence devices for its power status. Returns none if it has no device.
    fn query_power(
        &mut self,
        peer: NodeId,
        cx: &mut Context<impl LogStore>,
        devices: &mut DeviceRunner,
        two_node: &TwoNode,
    ) -> Option<PowerQuery> {
        let (name, mut replies) = (cx.state.name_of(peer)?.clone(), BTreeMap::new());
        for device in
            two_node.trusted_devices(&name, cx).into_iter().filter(|it| it.can_fence(&name))
        {
            let Some(plug) = device.targets.plug(&name) else { continue };
            let attempt = AttemptId(self.next_attempt);
            self.next_attempt += 1;
            replies.insert(attempt, None);
            devices.query_power(attempt, device, (name.clone(), plug), cx);
        }
        (!replies.is_empty()).then_some(PowerQuery { peer, replies })
    }

    fn wait_for(&mut self, peer: NodeId, reason: WaitReason, cx: &mut Context<impl LogStore>) {
        debug_assert!(!self.has_passed(), "the check is not repeated");
        let phase = Phase::Waiting(peer, reason);
        if self.phase != phase {
            self.phase = phase;
            cx.effects
                .extend(self.awaited_peer(&cx.state).map(|it| Effect::Tale(it.to_log_event())));
        }
    }

    fn log_state(&self, cx: &Context<impl LogStore>) -> LogState {
        let (last, is_sole_voter) = (cx.replica.last_position(), cx.replica.is_sole_voter());
        let is_in_charge = cx.is_elected() || is_sole_voter && self.has_passed();
        LogState { last: (last.term, last.index.0), is_sole_voter, is_in_charge }
    }
}
