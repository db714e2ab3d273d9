//! Divergence detection: replicas compare digests of their state at one Raft log index.
//!
//! The leader only chooses the log index to compare. Each replica publishes its digest in a [`ReplicaStatus`] and
//! decides for itself whether it has diverged, so a diverged leader cannot overrule a majority. The comparison bypasses
//! the Raft log, because it must work when applying the log is at fault.

mod verdict;

use std::collections::BTreeMap;
use std::time::Duration;

use rota_raft::Members;
use rota_types::{Incarnation, Moment, NodeId};

use crate::event::Output;
use crate::protocol::message::Message;
pub use crate::protocol::message::{ReplicaStatus, StateDigest};
use crate::state::ClusterState;
pub use crate::state::DigestJob;
use verdict::Ballot;

/// The interval at which replicas compare their state digests and resend their status.
pub const COMPARE_EVERY: Duration = Duration::from_secs(20);
/// How long a comparison waits for the digests of reachable peers.
const COMPARE_TIMEOUT: Duration = Duration::from_secs(2);
/// The pause before a missing status or first digest is requested again.
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// The peers whose heartbeats arrive, with their incarnations.
pub(crate) type Reachable = BTreeMap<NodeId, Incarnation>;

/// One comparison of the replicas' state digests at a Raft log index.
struct Comparison {
    leader: NodeId,
    index: u64,
    began: Moment,
    phase: Phase,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// This replica has not yet applied the Raft log up to the index being compared.
    Applying,
    /// Digests are being computed and exchanged.
    Collecting,
    /// This replica has determined whether it has diverged, or has timed out waiting for digests.
    Done,
}

/// This replica's status, those of its peers, and the current comparison.
pub(crate) struct Consistency {
    own_id: NodeId,
    own_status: ReplicaStatus,
    peers: BTreeMap<NodeId, ReplicaStatus>,
    /// For each peer: the incarnation that this replica's current status was sent to, and the time of sending.
    status_sent: BTreeMap<NodeId, (Incarnation, Moment)>,
    round: Option<Comparison>,
    /// Whether this incarnation has compared its state with a quorum.
    was_compared: bool,
    /// How many comparisons this node started before the first succeeded. Each waits longer, in case disks are slow.
    attempts: u32,
    /// The reachable peers when divergence was last evaluated. A new status or comparison clears this cache key.
    peers_at_verdict: Option<Reachable>,
}

impl Consistency {
    /// Creates the divergence detector for a replica that has just started.
    pub fn new(own_id: NodeId, incarnation: Incarnation) -> Self {
        let own_status = ReplicaStatus::new(incarnation);
        let (peers, status_sent) = Default::default();
        Self {
            own_id,
            own_status,
            peers,
            status_sent,
            round: None,
            was_compared: false,
            attempts: 0,
            peers_at_verdict: None,
        }
    }

    /// This replica's status.
    pub const fn own_status(&self) -> &ReplicaStatus {
        &self.own_status
    }

    /// Changes this replica's status; the peers are told at the next [`Self::publish`].
    pub fn update(&mut self, change: impl FnOnce(&mut ReplicaStatus)) {
        change(&mut self.own_status);
        self.own_status.serial += 1;
        self.peers_at_verdict = None;
        self.status_sent.clear();
    }

    /// Whether decisions may be based on this replica's state.
    pub const fn is_trusted(&self) -> bool {
        self.was_compared && !self.own_status.diverged
    }

    /// Whether the last status of any node, reachable or not, reports a stalled disk.
    pub fn has_stalled_disk(&self) -> bool {
        self.own_status.disk_stalled || self.peers.values().any(|status| status.disk_stalled)
    }

    pub fn has_importing_peer(&self) -> bool {
        self.peers.values().any(|status| status.is_importing)
    }

    /// The status of this incarnation of a peer.
    pub fn peer_status(&self, peer: NodeId, incarnation: Incarnation) -> Option<&ReplicaStatus> {
        self.peers.get(&peer).filter(|status| status.incarnation == incarnation)
    }

    /// The statuses of this replica and its reachable peers.
    pub fn statuses<'a>(
        &'a self,
        reachable: &'a Reachable,
    ) -> impl Iterator<Item = (NodeId, &'a ReplicaStatus)> {
        let peers = reachable.iter().filter_map(|(id, peer_incarnation)| {
            Some((*id, self.peer_status(*id, *peer_incarnation)?))
        });
        peers.chain([(self.own_id, &self.own_status)])
    }

    /// Stores a peer's status. A status from an earlier incarnation only causes it to be requested again.
    pub fn receive(&mut self, from: NodeId, status: ReplicaStatus, wants_reply: bool) {
        if wants_reply {
            self.status_sent.remove(&from);
        }
        if self
            .peer_status(from, status.incarnation)
            .is_none_or(|known| known.serial <= status.serial)
        {
            self.peers.insert(from, status);
            self.peers_at_verdict = None;
        }
    }

    /// Sends this replica's status to the peers that may lack it.
    pub fn publish(&mut self, now: Moment, reachable: &Reachable, outputs: &mut Vec<Output>) {
        for (&to, &incarnation) in reachable {
            // Poll during a disk stall, because the message that reports its start or end may be lost.
            let wants_reply = self.own_status.disk_stalled
                || self.peer_status(to, incarnation).is_none_or(|status| status.disk_stalled);
            let pause = if wants_reply { RETRY_AFTER } else { COMPARE_EVERY };
            let last = self.status_sent.get(&to).filter(|(receiver, _)| *receiver == incarnation);
            // A reply must not request a reply in turn, or the exchange would never end.
            let wants_reply =
                wants_reply && (last.is_some() || self.peer_status(to, incarnation).is_none());
            if last.is_none_or(|(_, at)| now.since(*at) >= pause) {
                self.status_sent.insert(to, (incarnation, now));
                let status = Box::new(self.own_status.clone());
                let message = Message::ReplicaStatus { status, wants_reply };
                outputs.push(Output::Peer { to, message });
            }
        }
    }

    /// Whether the leader should start a new comparison of state digests.
    pub fn is_due(&self, now: Moment, reachable: &Reachable) -> bool {
        let Some(round) = &self.round else { return true };
        let age = now.since(round.began);
        let has_newcomer = || self.statuses(reachable).any(|(_, status)| status.digest.is_none());
        age >= COMPARE_EVERY
            || !self.was_compared
                && (round.leader != self.own_id || age > COMPARE_TIMEOUT * self.attempts)
            || self.was_compared
                && round.phase == Phase::Done
                && age >= RETRY_AFTER
                && has_newcomer()
    }

    /// Begins the comparison that `leader` asked for.
    pub fn begin(&mut self, now: Moment, leader: NodeId, index: u64) {
        self.attempts =
            self.attempts.saturating_add(u32::from(leader == self.own_id && !self.was_compared));
        self.peers_at_verdict = None;
        self.round = Some(Comparison { leader, index, began: now, phase: Phase::Applying });
    }

    /// Abandons a comparison whose index a snapshot has skipped.
    pub fn snapshot_restored(&mut self, index: u64) {
        self.round.take_if(|round| round.phase == Phase::Applying && round.index < index);
    }

    /// Returns the digest job once `state` has reached the index being compared. Call this before applying each Raft
    /// log entry, with the preceding index as `applied`.
    pub fn digest_job(&mut self, applied: u64, state: &ClusterState) -> Option<Output> {
        let round = self.round.as_mut()?;
        (round.phase == Phase::Applying && round.index <= applied).then(|| {
            round.phase = Phase::Collecting;
            Output::Digest(Box::new(DigestJob { index: round.index, state: state.clone() }))
        })
    }

    /// Compares this replica's digest with those received. Returns the new divergence state if it has changed.
    pub fn check_divergence(
        &mut self,
        now: Moment,
        all: &Reachable,
        voters: &Members,
        state: &ClusterState,
    ) -> Option<bool> {
        let round = self.round.as_ref().filter(|_| self.peers_at_verdict.as_ref() != Some(all))?;
        let ballot = |(node, status): (NodeId, &ReplicaStatus)| {
            let digest = status.digest.filter(|digest| digest.index == round.index)?.value;
            Some((node, Ballot { digest, diverged: status.diverged, leads: node == round.leader }))
        };
        let ballots: BTreeMap<NodeId, Ballot> = self.statuses(all).filter_map(ballot).collect();
        let has_answered = |node| node == self.own_id || ballots.contains_key(&node);
        let all_answered = all.keys().copied().all(has_answered);
        let is_complete = all_answered || now.since(round.began) >= COMPARE_TIMEOUT;
        let own = ballots.get(&self.own_id).map(|own| own.digest);
        let reference = verdict::reference_digest(&ballots, state.roster.len(), is_complete);
        let diverged = own.zip(reference).map(|(own, reference)| own != reference);
        // A timeout proves nothing, so it never makes this replica trusted.
        let agrees = |node| match ballots.get(&node) {
            Some(ballot) => Some(ballot.digest) == own,
            None => has_answered(node),
        };
        let is_decided = all_answered && diverged.is_some() && voters.is_quorum(has_answered);
        let is_confirmed = voters.is_quorum(agrees);
        self.was_compared |= is_decided || is_confirmed;
        self.peers_at_verdict = (self.was_compared && is_complete).then(|| all.clone());
        if let Some(round) = self.round.as_mut().filter(|it| it.phase == Phase::Collecting)
            && is_complete
            && own.is_some()
        {
            round.phase = Phase::Done;
        }
        diverged.filter(|diverged| *diverged != self.own_status.diverged)
    }
}
