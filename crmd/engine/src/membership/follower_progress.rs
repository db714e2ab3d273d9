//! The leader's check that reachable nodes also respond to messages.
//!
//! A firewall, a wrong MTU or a hung stream can pass heartbeats and block the log, and the cluster would wait for such
//! a member forever. A node that leaves Raft, an action request or a `Sync` unanswered for [`PEER_RESPONSE_TIMEOUT`] therefore
//! counts as lost until it responds again.
//!
//! Deadlines exclude the leader's own stalls, after which the peers' answers may still be in its queue.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_raft::limits::CAUGHT_UP_ENTRIES;
use rota_raft::{Follower, LogIndex};
use rota_types::{Incarnation, Moment, NodeId, Term, Text};

use crate::event::Now;
use crate::limits::{
    AWAITED_REPLY_EXPIRY, PEER_RESPONSE_TIMEOUT, PROBATION_DOUBLINGS_MAX, REJOIN_PROBATION,
    REJOIN_PROBATION_MAX, RESYNC_TIMEOUT, ROUND_ELAPSED_MAX, VOTER_SILENCE_MAX,
};
use crate::protocol::message::Message;
use rota_execution::executor::action_request::{ActionRequestId, RequestedAction};

/// A message that requires an immediate answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum AwaitedReply {
    ActionRequest(ActionRequestId),
    Sync(Term),
}

/// When an unanswered message was first and last sent. It expires once it is no longer resent.
#[derive(Clone, Copy, Debug)]
struct UnansweredMessage {
    first_sent_at: Duration,
    last_sent_at: Duration,
}

/// The state of a reachable peer.
#[derive(Clone, Debug)]
struct PeerProgress {
    incarnation: Incarnation,
    /// Whether the peer's daemon has just started. A new daemon sends heartbeats before its Raft log is open.
    is_new: bool,
    /// Whether the peer is a Raft voter or learner.
    is_raft_member: bool,
    /// When the peer last answered a Raft message, measured in this node's time as leader.
    answered_at: Duration,
    last_reply_tick: Option<u64>,
    /// Whether the peer has answered Raft since this node became the leader.
    has_answered: bool,
    /// The index of the last log entry that the peer is known to have.
    matched_index: LogIndex,
    progressed_at: Duration,
    is_receiving_snapshot: bool,
    caught_up: bool,
    unanswered_messages: BTreeMap<AwaitedReply, UnansweredMessage>,
    responsiveness: Responsiveness,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Responsiveness {
    Responsive,
    /// The peer missed a deadline. `responsive_since` is when it began to keep up again.
    Behind {
        responsive_since: Option<Duration>,
    },
}

/// The state of the leader's log.
#[derive(Clone, Copy, Debug)]
pub struct LeaderLog {
    /// The index of the leader's last log entry.
    pub last: LogIndex,
    /// The index of the last committed entry.
    pub committed: LogIndex,
    /// The time added to every reply deadline when a longer failure detection time is configured.
    pub more_patience: Duration,
}

/// Tracks which nodes respond to this leader.
#[derive(Debug, Default)]
pub struct FollowerProgress {
    /// The time that this node has led, excluding stalls.
    time_as_leader: Duration,
    observed_at: Option<Moment>,
    peers: BTreeMap<NodeId, PeerProgress>,
    /// The last known incarnation of each peer.
    incarnations: BTreeMap<NodeId, Incarnation>,
    /// How often each peer has fallen behind, which lengthens its probation.
    missed_deadline_counts: BTreeMap<NodeId, u32>,
}

impl FollowerProgress {
    /// Updates each reachable peer's replication progress. Returns the nodes that have just missed a deadline, with the
    /// reasons.
    pub fn observe(
        &mut self,
        now: Now,
        reachable: impl Iterator<Item = (NodeId, Incarnation)>,
        members: &BTreeMap<NodeId, Incarnation>,
        followers: &[Follower],
        log: LeaderLog,
    ) -> Vec<(NodeId, Text)> {
        let step = self.observed_at.map_or(Duration::ZERO, |seen| now.moment.since(seen));
        self.observed_at = Some(now.moment);
        self.time_as_leader += step.min(ROUND_ELAPSED_MAX);
        let clock = self.time_as_leader;
        let mut before = std::mem::take(&mut self.peers);
        let mut newly_behind = Vec::new();
        for (node, incarnation) in reachable {
            let last = self.incarnations.insert(node, incarnation);
            // A former DC may have restarted before this node became leader, and still be reading its log.
            let is_restarted = members.get(&node).is_some_and(|known| *known != incarnation);
            let is_new = last
                .map_or(is_restarted || clock > PEER_RESPONSE_TIMEOUT, |last| last != incarnation);
            let follower = followers.iter().find(|follower| follower.node == node);
            let mut peer = before
                .remove(&node)
                .filter(|known| known.incarnation == incarnation)
                .unwrap_or_else(|| PeerProgress {
                    is_new,
                    ..PeerProgress::new(incarnation, clock, follower)
                });
            peer.update(clock, follower, log);
            let miss_count = self.missed_deadline_counts.get(&node).copied().unwrap_or(0);
            if let Some(reason) = peer.check_deadlines(clock, miss_count, log.more_patience) {
                self.missed_deadline_counts
                    .insert(node, (miss_count + 1).min(PROBATION_DOUBLINGS_MAX));
                newly_behind.push((node, reason));
            }
            self.peers.insert(node, peer);
        }
        newly_behind
    }

    /// Records an outgoing message, if it requires an answer.
    pub fn record_request(&mut self, to: NodeId, message: &Message) {
        let awaited = match message {
            // A shutdown request has no answer.
            Message::Order(order) if order.task != RequestedAction::Leave => {
                AwaitedReply::ActionRequest(order.id)
            }
            Message::Sync { token } => AwaitedReply::Sync(token.term),
            _ => return,
        };
        let clock = self.time_as_leader;
        if let Some(peer) = self.peers.get_mut(&to) {
            let new = UnansweredMessage { first_sent_at: clock, last_sent_at: clock };
            peer.unanswered_messages.entry(awaited).or_insert(new).last_sent_at = clock;
        }
    }

    /// Records an answer. A refusal with a token from a later term does not count, because that node would never accept
    /// a request.
    pub fn record_reply(&mut self, from: NodeId, message: &Message, term: Term) {
        let awaited = match message {
            Message::OrderTaken(order) => AwaitedReply::ActionRequest(*order),
            Message::OrderRefused { order, newest } if newest.term <= term => {
                AwaitedReply::ActionRequest(*order)
            }
            Message::Synced { term, .. } => AwaitedReply::Sync(*term),
            _ => return,
        };
        if let Some(peer) = self.peers.get_mut(&from) {
            peer.unanswered_messages.remove(&awaited);
        }
    }

    /// Ends all probations, which cannot be served while observation is suspended. The next observation again reports
    /// each node that is still overdue.
    pub(crate) fn end_probations(&mut self) {
        self.peers.values_mut().for_each(|peer| peer.responsiveness = Responsiveness::Responsive);
    }

    /// Whether a reachable node may be in the next membership: a member until it falls behind, and a new node once it
    /// is in Raft and has caught up.
    pub fn is_eligible(&self, node: NodeId, is_member: bool) -> bool {
        self.peers.get(&node).is_some_and(|peer| match peer.responsiveness {
            Responsiveness::Responsive => is_member || peer.is_replicating(),
            Responsiveness::Behind { .. } => false,
        })
    }

    /// The reachable nodes that have not answered Raft recently.
    pub fn slow_nodes(&self) -> impl Iterator<Item = NodeId> {
        let is_slow = |peer: &PeerProgress| {
            self.time_as_leader.saturating_sub(peer.answered_at) >= VOTER_SILENCE_MAX
        };
        self.peers.iter().filter(move |(_, peer)| is_slow(peer)).map(|(node, _)| *node)
    }

    /// The reachable nodes that have fallen behind.
    pub fn unresponsive_nodes(&self) -> BTreeSet<NodeId> {
        let is_behind =
            |peer: &PeerProgress| matches!(peer.responsiveness, Responsiveness::Behind { .. });
        self.peers.iter().filter(|(_, peer)| is_behind(peer)).map(|(node, _)| *node).collect()
    }
}

impl PeerProgress {
    fn new(incarnation: Incarnation, clock: Duration, follower: Option<&Follower>) -> Self {
        Self {
            incarnation,
            is_new: false,
            is_raft_member: follower.is_some(),
            answered_at: clock,
            last_reply_tick: follower.and_then(|follower| follower.answered),
            has_answered: false,
            matched_index: follower.map_or(LogIndex(0), |follower| follower.has),
            progressed_at: clock,
            is_receiving_snapshot: false,
            caught_up: false,
            unanswered_messages: BTreeMap::new(),
            responsiveness: Responsiveness::Responsive,
        }
    }

    fn update(&mut self, clock: Duration, follower: Option<&Follower>, log: LeaderLog) {
        self.is_raft_member = follower.is_some();
        self.unanswered_messages.retain(|_, unanswered| {
            clock.saturating_sub(unanswered.last_sent_at) < AWAITED_REPLY_EXPIRY
        });
        let Some(follower) = follower else {
            self.caught_up = false;
            return;
        };
        if follower.answered != self.last_reply_tick {
            self.last_reply_tick = follower.answered;
            self.answered_at = clock;
            if !std::mem::replace(&mut self.has_answered, true) {
                // The first reply shows that the peer's log is open, so its deadlines start now.
                self.progressed_at = clock;
                self.unanswered_messages
                    .values_mut()
                    .for_each(|unanswered| unanswered.first_sent_at = clock);
            }
        }
        if follower.has != self.matched_index || follower.has >= log.last {
            self.matched_index = follower.has;
            self.progressed_at = clock;
        }
        self.is_receiving_snapshot = follower.takes_snapshot;
        self.caught_up = self.matched_index.0 > 0
            && self.matched_index.0.saturating_add(CAUGHT_UP_ENTRIES) >= log.committed.0;
    }

    /// Whether the peer is a Raft member, responds and has caught up.
    fn is_replicating(&self) -> bool {
        self.is_raft_member && self.has_answered && self.caught_up
    }

    /// Describes the overdue answer, if there is one.
    fn overdue_reply(&self, clock: Duration, extra_timeout: Duration) -> Option<&'static str> {
        let is_starting = self.is_new && !self.has_answered;
        let timeout = extra_timeout
            + if is_starting || self.is_receiving_snapshot {
                RESYNC_TIMEOUT
            } else {
                PEER_RESPONSE_TIMEOUT
            };
        let answers_within =
            extra_timeout + if is_starting { RESYNC_TIMEOUT } else { PEER_RESPONSE_TIMEOUT };
        let silent = clock.saturating_sub(self.answered_at) >= timeout;
        let is_stuck = clock.saturating_sub(self.progressed_at) >= timeout;
        let unanswered = self.unanswered_messages.iter().find(|(_, unanswered)| {
            clock.saturating_sub(unanswered.first_sent_at) >= answers_within
        });
        match unanswered {
            // A node outside Raft gets no entries to acknowledge.
            _ if !self.is_raft_member && silent => Some("the node is not a Raft member"),
            _ if silent => Some("the node does not answer Raft messages"),
            _ if self.is_raft_member && is_stuck => {
                Some("the node does not acknowledge Raft log entries")
            }
            Some((AwaitedReply::ActionRequest(_), _)) => {
                Some("the node does not acknowledge an action request")
            }
            Some((AwaitedReply::Sync(_), _)) => {
                Some("the node does not report its in-flight actions")
            }
            None => None,
        }
    }

    /// Updates the peer's responsiveness. Returns the reason if the peer has just missed a deadline.
    fn check_deadlines(
        &mut self,
        clock: Duration,
        miss_count: u32,
        extra_timeout: Duration,
    ) -> Option<Text> {
        let overdue = self.overdue_reply(clock, extra_timeout);
        match self.responsiveness {
            Responsiveness::Responsive => {
                let reason = overdue?;
                self.responsiveness = Responsiveness::Behind { responsive_since: None };
                return Some(reason.into());
            }
            Responsiveness::Behind { .. } if overdue.is_some() || !self.is_replicating() => {
                self.responsiveness = Responsiveness::Behind { responsive_since: None };
            }
            Responsiveness::Behind { responsive_since: None } => {
                self.responsiveness = Responsiveness::Behind { responsive_since: Some(clock) };
            }
            Responsiveness::Behind { responsive_since: Some(since) } => {
                let probation =
                    REJOIN_PROBATION.saturating_mul(1 << miss_count.saturating_sub(1).min(8));
                if clock.saturating_sub(since) >= probation.min(REJOIN_PROBATION_MAX) {
                    self.responsiveness = Responsiveness::Responsive;
                }
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use rota_types::{BootId, StartId, WallTime};

    use super::*;

    #[test]
    fn a_restarted_dc_has_time_to_read_its_log() {
        let incarnation = |start| Incarnation { boot: BootId(1), start: StartId(start) };
        let falls_after = |reachable: Incarnation| {
            let (node, mut following) = (NodeId(2), FollowerProgress::default());
            let log = LeaderLog {
                last: LogIndex(9),
                committed: LogIndex(9),
                more_patience: Duration::ZERO,
            };
            (0..1_000).map(|tick| Duration::from_millis(50) * tick).find(|time| {
                let now = Now { moment: Moment::ORIGIN + *time, wall: WallTime(0) };
                let members = [(node, incarnation(1))].into();
                !following
                    .observe(now, [(node, reachable)].into_iter(), &members, &[], log)
                    .is_empty()
            })
        };
        assert_eq!(falls_after(incarnation(1)), Some(PEER_RESPONSE_TIMEOUT));
        assert_eq!(falls_after(incarnation(2)), Some(RESYNC_TIMEOUT));
    }
}
