//! The leader's check that reachable nodes also respond to messages.
//!
//! A firewall, a wrong MTU or a hung stream can pass heartbeats and block the log, and the cluster would wait for such
//! a member forever. A node that leaves Raft, an action request or a `Sync` unanswered for [`STANDS_STILL`] therefore
//! counts as lost until it responds again.
//!
//! Time counts only while the leader itself runs: after a local stall, the answers are still in its queue.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeId, Term, Text};
use rota_replica::limits::CAUGHT_UP_ENTRIES;
use rota_replica::{Follower, LogIndex};

use crate::event::Now;
use crate::limits::{
    FALLS_REMEMBERED, FALTERS, FOLLOWS_AGAIN, FOLLOWS_AGAIN_MAX, LEARNS_STILL, OWED_NO_MORE,
    STANDS_STILL, STEP_MAX,
};
use crate::protocol::message::Message;
use rota_executor::order::{OrderId, OrderTask};

/// A message that requires an immediate answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Question {
    Order(OrderId),
    Sync(Term),
}

/// When an unanswered message was first and last sent. It expires once it is no longer resent.
#[derive(Clone, Copy, Debug)]
struct Debt {
    since: Duration,
    asked: Duration,
}

/// The state of a reachable peer.
#[derive(Clone, Debug)]
struct Peer {
    life: Incarnation,
    /// Whether this incarnation has just started. It sends heartbeats before its log is open.
    is_new: bool,
    /// Whether it is a Raft voter or learner.
    has_seat: bool,
    /// When it last answered Raft, and at which tick of the leader.
    answered_at: Duration,
    answered: Option<u64>,
    /// Whether it has answered since this node leads.
    has_answered: bool,
    /// Its log index, and when that last advanced or was up to date.
    has: LogIndex,
    moved_at: Duration,
    takes_snapshot: bool,
    caught_up: bool,
    debts: BTreeMap<Question, Debt>,
    standing: Standing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Standing {
    Follows,
    /// It missed a deadline. `well_since` is since when it has kept up again.
    Fell {
        well_since: Option<Duration>,
    },
}

/// The state of the leader's log.
#[derive(Clone, Copy, Debug)]
pub struct Log {
    /// The last entry.
    pub last: LogIndex,
    /// The last entry that is committed.
    pub committed: LogIndex,
    /// The extension of all deadlines by a longer failure detection time.
    pub more_patience: Duration,
}

/// Tracks which nodes respond to this leader.
#[derive(Debug, Default)]
pub struct Following {
    /// The time that this node has led, excluding stalls.
    clock: Duration,
    seen: Option<Moment>,
    peers: BTreeMap<NodeId, Peer>,
    /// The last known incarnation of each peer.
    lives: BTreeMap<NodeId, Incarnation>,
    /// How often each peer has fallen behind, which lengthens its probation.
    falls: BTreeMap<NodeId, u32>,
}

impl Following {
    /// Takes the reachable nodes, the membership and the replication progress. Returns the nodes that have just fallen
    /// behind, with the reasons.
    pub fn observe(
        &mut self,
        now: Now,
        heard: impl Iterator<Item = (NodeId, Incarnation)>,
        members: &BTreeMap<NodeId, Incarnation>,
        followers: &[Follower],
        log: Log,
    ) -> Vec<(NodeId, Text)> {
        let step = self.seen.map_or(Duration::ZERO, |seen| now.moment.since(seen));
        self.seen = Some(now.moment);
        self.clock += step.min(STEP_MAX);
        let clock = self.clock;
        let mut before = std::mem::take(&mut self.peers);
        let mut fallen = Vec::new();
        for (node, life) in heard {
            let last = self.lives.insert(node, life);
            // A restarted DC began its incarnation before this node led, and still needs time to read its log.
            let is_restarted = members.get(&node).is_some_and(|known| *known != life);
            let is_new = last.map_or(is_restarted || clock > STANDS_STILL, |last| last != life);
            let follower = followers.iter().find(|follower| follower.node == node);
            let mut peer = before
                .remove(&node)
                .filter(|known| known.life == life)
                .unwrap_or_else(|| Peer { is_new, ..Peer::new(life, clock, follower) });
            peer.note(clock, follower, log);
            let falls = self.falls.get(&node).copied().unwrap_or(0);
            if let Some(why) = peer.judge(clock, falls, log.more_patience) {
                self.falls.insert(node, (falls + 1).min(FALLS_REMEMBERED));
                fallen.push((node, why));
            }
            self.peers.insert(node, peer);
        }
        fallen
    }

    /// Records an outgoing message, if it requires an answer.
    pub fn sent(&mut self, to: NodeId, message: &Message) {
        let question = match message {
            // A shutdown request has no answer.
            Message::Order(order) if order.task != OrderTask::Leave => Question::Order(order.id),
            Message::Sync { token } => Question::Sync(token.term),
            _ => return,
        };
        let clock = self.clock;
        if let Some(peer) = self.peers.get_mut(&to) {
            let new = Debt { since: clock, asked: clock };
            peer.debts.entry(question).or_insert(new).asked = clock;
        }
    }

    /// Records an answer. A refusal with a token from a later term does not count, because that node would never accept
    /// a request.
    pub fn answered(&mut self, from: NodeId, message: &Message, term: Term) {
        let question = match message {
            Message::OrderTaken(order) => Question::Order(*order),
            Message::OrderRefused { order, newest } if newest.term <= term => {
                Question::Order(*order)
            }
            Message::Synced { term, .. } => Question::Sync(*term),
            _ => return,
        };
        if let Some(peer) = self.peers.get_mut(&from) {
            peer.debts.remove(&question);
        }
    }

    /// Whether a reachable node may be in the next membership: a member until it falls behind, and a new node once it
    /// is in Raft and has caught up.
    pub fn may_belong(&self, node: NodeId, is_member: bool) -> bool {
        self.peers.get(&node).is_some_and(|peer| match peer.standing {
            Standing::Follows => is_member || peer.follows(),
            Standing::Fell { .. } => false,
        })
    }

    /// The reachable nodes that have not answered Raft recently.
    pub fn faltering(&self) -> impl Iterator<Item = NodeId> {
        let falters = |peer: &Peer| self.clock.saturating_sub(peer.answered_at) >= FALTERS;
        self.peers.iter().filter(move |(_, peer)| falters(peer)).map(|(node, _)| *node)
    }

    /// The reachable nodes that have fallen behind.
    pub fn fallen(&self) -> BTreeSet<NodeId> {
        let fell = |peer: &Peer| matches!(peer.standing, Standing::Fell { .. });
        self.peers.iter().filter(|(_, peer)| fell(peer)).map(|(node, _)| *node).collect()
    }
}

impl Peer {
    fn new(life: Incarnation, clock: Duration, follower: Option<&Follower>) -> Self {
        Self {
            life,
            is_new: false,
            has_seat: follower.is_some(),
            answered_at: clock,
            answered: follower.and_then(|follower| follower.answered),
            has_answered: false,
            has: follower.map_or(LogIndex(0), |follower| follower.has),
            moved_at: clock,
            takes_snapshot: false,
            caught_up: false,
            debts: BTreeMap::new(),
            standing: Standing::Follows,
        }
    }

    fn note(&mut self, clock: Duration, follower: Option<&Follower>, log: Log) {
        self.has_seat = follower.is_some();
        self.debts.retain(|_, debt| clock.saturating_sub(debt.asked) < OWED_NO_MORE);
        let Some(follower) = follower else {
            self.caught_up = false;
            return;
        };
        if follower.answered != self.answered {
            self.answered = follower.answered;
            self.answered_at = clock;
            if !std::mem::replace(&mut self.has_answered, true) {
                // Its log is open, so its deadlines start now.
                self.moved_at = clock;
                self.debts.values_mut().for_each(|debt| debt.since = clock);
            }
        }
        if follower.has != self.has || follower.has >= log.last {
            self.has = follower.has;
            self.moved_at = clock;
        }
        self.takes_snapshot = follower.takes_snapshot;
        self.caught_up =
            self.has.0 > 0 && self.has.0.saturating_add(CAUGHT_UP_ENTRIES) >= log.committed.0;
    }

    /// Whether it is in Raft, responds and has caught up.
    fn follows(&self) -> bool {
        self.has_seat && self.has_answered && self.caught_up
    }

    /// Describes the overdue answer, if there is one.
    fn owes(&self, clock: Duration, more: Duration) -> Option<&'static str> {
        let opens = self.is_new && !self.has_answered;
        let patience =
            more + if opens || self.takes_snapshot { LEARNS_STILL } else { STANDS_STILL };
        let answers_within = more + if opens { LEARNS_STILL } else { STANDS_STILL };
        let silent = clock.saturating_sub(self.answered_at) >= patience;
        let stands = clock.saturating_sub(self.moved_at) >= patience;
        let debt =
            self.debts.iter().find(|(_, debt)| clock.saturating_sub(debt.since) >= answers_within);
        match debt {
            // A node outside Raft gets no entries to acknowledge.
            _ if !self.has_seat && silent => Some("the node is not a Raft member"),
            _ if silent => Some("the node does not answer Raft messages"),
            _ if self.has_seat && stands => Some("the node does not acknowledge Raft log entries"),
            Some((Question::Order(_), _)) => {
                Some("the node does not acknowledge an action request")
            }
            Some((Question::Sync(_), _)) => Some("the node does not report its in-flight actions"),
            None => None,
        }
    }

    /// Whether it has fallen behind just now, and why.
    fn judge(&mut self, clock: Duration, falls: u32, more: Duration) -> Option<Text> {
        let owes = self.owes(clock, more);
        match self.standing {
            Standing::Follows => {
                let why = owes?;
                self.standing = Standing::Fell { well_since: None };
                return Some(why.into());
            }
            Standing::Fell { .. } if owes.is_some() || !self.follows() => {
                self.standing = Standing::Fell { well_since: None };
            }
            Standing::Fell { well_since: None } => {
                self.standing = Standing::Fell { well_since: Some(clock) };
            }
            Standing::Fell { well_since: Some(since) } => {
                let again = FOLLOWS_AGAIN.saturating_mul(1 << falls.saturating_sub(1).min(8));
                if clock.saturating_sub(since) >= again.min(FOLLOWS_AGAIN_MAX) {
                    self.standing = Standing::Follows;
                }
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use rota_ids::{BootId, StartId, WallTime};

    use super::*;

    #[test]
    fn a_restarted_dc_has_time_to_read_its_log() {
        let life = |start| Incarnation { boot: BootId(1), start: StartId(start) };
        let falls_after = |heard: Incarnation| {
            let (node, mut following) = (NodeId(2), Following::default());
            let log =
                Log { last: LogIndex(9), committed: LogIndex(9), more_patience: Duration::ZERO };
            (0..1_000).map(|tick| Duration::from_millis(50) * tick).find(|time| {
                let now = Now { moment: Moment::ORIGIN + *time, wall: WallTime(0) };
                let members = [(node, life(1))].into();
                !following.observe(now, [(node, heard)].into_iter(), &members, &[], log).is_empty()
            })
        };
        assert_eq!(falls_after(life(1)), Some(STANDS_STILL));
        assert_eq!(falls_after(life(2)), Some(LEARNS_STILL));
    }
}
