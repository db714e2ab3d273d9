//! Tracks which peers are reachable, and derives the next membership from that.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_membership::{JoinKind, LostReason, Reachability, ReachabilityRow, Report};
use rota_raft::Members;
use rota_types::{Incarnation, Moment, NodeId};

use crate::limits::{
    BACKLOG_GRACE, LOOP_STALL_LOST_AFTER, LOOP_STALL_THRESHOLD, REJOIN_GRACE_COOLDOWN,
};
use crate::state::ClusterState;
use eligibility::is_being_fenced;
pub(crate) use selection::MembershipDecision;
use suspicion::Silences;
pub use suspicion::{Evidence, Suspicion};

mod eligibility;
mod grace_period;
mod leader_isolation;
mod selection;
mod suspicion;
#[cfg(test)]
mod tests;

/// The reachability of a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PeerStatus {
    Reachable(Incarnation),
    Lost,
    Left(Incarnation),
    Absent,
}

/// The peers, as the membership layer reports them.
pub struct Peers {
    own_id: NodeId,
    /// The failure detector's last matrix.
    reported_matrix: Reachability,
    /// The same without the peers for whose death there is evidence.
    matrix: Reachability,
    statuses: BTreeMap<NodeId, PeerStatus>,
    /// Peers that count as lost although their heartbeats arrive.
    lost_with_heartbeats: BTreeMap<NodeId, Incarnation>,
    /// When each peer last became reachable.
    reachable_since: BTreeMap<NodeId, Moment>,
    silences: Silences,
    /// When the first of the recently lost peers returned in the same incarnation.
    first_return_at: Option<Moment>,
    /// When this node last lost a peer. `isolated_at` is when it last lost all peers, which indicates a local fault.
    last_loss_at: Option<Moment>,
    isolated_at: Option<Moment>,
    /// When the event loop last ran.
    last_loop_run_at: Moment,
    stall_ended_at: Option<Moment>,
    /// When the event loop last resumed after a stall long enough for peers to declare this node lost.
    long_stall_ended_at: Option<Moment>,
}

impl Peers {
    /// Starts with no reachable peers.
    pub fn new(own_id: NodeId, incarnation: Incarnation) -> Self {
        let own = ReachabilityRow::isolated(incarnation);
        let matrix = Reachability { rows: BTreeMap::from([(own_id, own)]) };
        Self {
            own_id,
            reported_matrix: matrix.clone(),
            matrix,
            statuses: BTreeMap::new(),
            lost_with_heartbeats: BTreeMap::new(),
            reachable_since: BTreeMap::new(),
            silences: Silences::default(),
            first_return_at: None,
            last_loss_at: None,
            isolated_at: None,
            last_loop_run_at: Moment::default(),
            stall_ended_at: None,
            long_stall_ended_at: None,
        }
    }

    /// Records that the event loop runs. Returns the time since the last call.
    pub fn record_loop_run(&mut self, now: Moment) -> Duration {
        let is_first = self.last_loop_run_at == Moment::default();
        let gap = now.since(std::mem::replace(&mut self.last_loop_run_at, now));
        if gap >= LOOP_STALL_THRESHOLD {
            self.stall_ended_at = Some(now);
        }
        if gap >= LOOP_STALL_LOST_AFTER && !is_first {
            self.long_stall_ended_at = Some(now);
        }
        gap
    }

    /// Whether current messages may have been queued during a stall in which peers declared this node lost.
    pub fn is_draining_backlog(&self, now: Moment) -> bool {
        self.long_stall_ended_at.is_some_and(|at| now.since(at) < BACKLOG_GRACE)
    }

    /// Updates the peers' statuses from a report of the failure detector. Returns the changes of suspicion.
    pub fn apply_report(&mut self, now: Moment, report: &Report) -> Vec<(NodeId, Suspicion)> {
        let (mut changes, dead_before) = (Vec::new(), self.silences.dead().len());
        match report {
            Report::PeerHeard { peer, incarnation, birth } => {
                let is_first =
                    self.first_return_at.is_none_or(|at| now.since(at) >= REJOIN_GRACE_COOLDOWN);
                if *birth == JoinKind::Returned && is_first {
                    self.first_return_at = Some(now);
                }
                self.reachable_since.insert(*peer, now);
                self.statuses.insert(*peer, PeerStatus::Reachable(*incarnation));
                self.silences.peer_heard(*peer, *birth == JoinKind::HostRestarted, now);
            }
            Report::PeerLost { peer, reason, .. } => {
                self.silences.peer_lost(*peer, *reason == LostReason::Silent);
                self.mark_lost(now, *peer);
            }
            Report::PeerLeft { peer, incarnation } => {
                self.silences.peer_lost(*peer, false);
                self.statuses.insert(*peer, PeerStatus::Left(*incarnation));
            }
            Report::PeerAbsent { peer } => {
                self.statuses.insert(*peer, PeerStatus::Absent);
            }
            Report::FencedPeerAlive(senders) => {
                senders.keys().for_each(|peer| self.silences.heartbeats_resumed(*peer, now));
                self.lost_with_heartbeats = senders.clone();
            }
            Report::Quiet(suspects) => changes = self.set_suspects(now, suspects),
            Report::HearingChanged(matrix) => self.reported_matrix = matrix.clone(),
            Report::LinkChanged { .. }
            | Report::BestLinkChanged { .. }
            | Report::WokeLate { .. }
            | Report::Departed => {}
        }
        if matches!(report, Report::HearingChanged(_)) || self.silences.dead().len() != dead_before
        {
            self.update_matrix();
        }
        changes
    }

    fn mark_lost(&mut self, now: Moment, peer: NodeId) {
        if self.statuses.insert(peer, PeerStatus::Lost) == Some(PeerStatus::Lost) {
            return;
        }
        self.last_loss_at = Some(now);
        let reaches_any_peer = self.statuses.keys().any(|peer| self.is_reachable(*peer));
        if !reaches_any_peer && self.statuses.len() > 1 {
            self.isolated_at = Some(now);
        }
    }

    fn update_matrix(&mut self) {
        let is_dead = |node: &NodeId, incarnation: &Incarnation| {
            self.silences.dead().get(node) == Some(incarnation)
        };
        let mut matrix = self.reported_matrix.clone();
        matrix.rows.retain(|node, row| !is_dead(node, &row.incarnation));
        for row in matrix.rows.values_mut() {
            row.reachable_peers.retain(|node, incarnation| !is_dead(node, incarnation));
        }
        self.matrix = matrix;
    }

    /// The reachability matrix.
    pub fn reachability(&self) -> &Reachability {
        &self.matrix
    }

    /// The incarnations of peers that have announced their shutdown.
    pub fn departed_peers(&self) -> impl Iterator<Item = (NodeId, Incarnation)> {
        self.statuses.iter().filter_map(|(peer, status)| match status {
            PeerStatus::Left(incarnation) => Some((*peer, *incarnation)),
            PeerStatus::Reachable(_) | PeerStatus::Lost | PeerStatus::Absent => None,
        })
    }

    /// Whether the peer counts as reachable.
    pub fn is_reachable(&self, peer: NodeId) -> bool {
        matches!(self.statuses.get(&peer), Some(PeerStatus::Reachable(_)))
    }

    /// Whether the peer counts as lost.
    pub fn is_lost(&self, peer: NodeId) -> bool {
        self.statuses.get(&peer) == Some(&PeerStatus::Lost)
    }

    /// Whether this daemon has ever received the peer's heartbeats.
    pub fn has_been_seen(&self, peer: NodeId) -> bool {
        self.statuses.get(&peer).is_some_and(|it| *it != PeerStatus::Absent)
    }

    /// Whether this node and the peer each receive the other's heartbeats.
    pub fn is_mutually_reachable(&self, peer: NodeId) -> bool {
        self.is_reachable(peer)
            && self
                .matrix
                .rows
                .get(&peer)
                .is_some_and(|row| row.reachable_peers.contains_key(&self.own_id))
    }

    /// Whether the peer's heartbeats have stopped but the failure detection time has not expired. The peer may be off.
    pub fn has_missed_heartbeats(&self, peer: NodeId) -> bool {
        self.silences.is_suspect(peer)
    }

    /// Whether the peer counts as reachable and its heartbeats arrive.
    pub fn sends_heartbeats(&self, peer: NodeId) -> bool {
        self.is_reachable(peer) && !self.has_missed_heartbeats(peer)
    }

    /// Whether the peer has announced its shutdown in this boot.
    pub fn has_left(&self, peer: NodeId, incarnation: Incarnation) -> bool {
        matches!(self.statuses.get(&peer), Some(PeerStatus::Left(left)) if left.boot == incarnation.boot)
    }

    /// The current members whose heartbeats do not arrive.
    pub fn members_without_heartbeats(&self, state: &ClusterState) -> BTreeSet<NodeId> {
        let others = state.view.members.keys().filter(|id| **id != self.own_id);
        others.copied().filter(|id| !self.sends_heartbeats(*id)).collect()
    }

    /// The current members that this node considers lost.
    pub fn lost_members(&self, state: &ClusterState) -> BTreeSet<NodeId> {
        state.view.members.keys().copied().filter(|id| self.is_lost(*id)).collect()
    }

    /// The peer's incarnation, if it is reachable.
    pub fn incarnation_of(&self, peer: NodeId) -> Option<Incarnation> {
        match self.statuses.get(&peer) {
            Some(PeerStatus::Reachable(incarnation)) => Some(*incarnation),
            Some(PeerStatus::Lost | PeerStatus::Left(_) | PeerStatus::Absent) | None => None,
        }
    }

    /// The reachable peers.
    pub fn reachable_peers(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.statuses
            .iter()
            .filter(|(_, status)| matches!(status, PeerStatus::Reachable(_)))
            .map(|(peer, _)| *peer)
    }

    /// The reachable peers and their incarnations.
    pub fn reachable_incarnations(&self) -> impl Iterator<Item = (NodeId, Incarnation)> + '_ {
        self.statuses.iter().filter_map(|(peer, status)| match status {
            PeerStatus::Reachable(incarnation) => Some((*peer, *incarnation)),
            PeerStatus::Lost | PeerStatus::Left(_) | PeerStatus::Absent => None,
        })
    }

    /// The peers whose heartbeats arrive, which proves that they are powered on even if a fence device disagrees.
    /// Includes stalled peers and peers on probation, but not peers that have missed heartbeats.
    pub fn heartbeat_senders(&self) -> impl Iterator<Item = (NodeId, Incarnation)> + '_ {
        let reachable =
            self.reachable_incarnations().filter(|(peer, _)| !self.has_missed_heartbeats(*peer));
        reachable.chain(
            self.lost_with_heartbeats.iter().map(|(peer, incarnation)| (*peer, *incarnation)),
        )
    }

    /// The incarnation whose heartbeats arrive, even if the peer counts as lost.
    pub fn heartbeat_incarnation(&self, peer: NodeId) -> Option<Incarnation> {
        let current = self.incarnation_of(peer).filter(|_| !self.has_missed_heartbeats(peer));
        current.or_else(|| self.lost_with_heartbeats.get(&peer).copied())
    }

    /// Whether both this node and a majority of voters have stopped receiving the peer's heartbeats.
    pub fn is_lost_to_majority(&self, peer: NodeId, members: &Members) -> bool {
        let misses = |row: &ReachabilityRow| {
            !row.reachable_peers.contains_key(&peer) && !row.on_probation.contains_key(&peer)
        };
        let has_lost_peer = |node| node != peer && self.matrix.rows.get(&node).is_some_and(misses);
        self.statuses.get(&peer) == Some(&PeerStatus::Lost)
            && !self.lost_with_heartbeats.contains_key(&peer)
            && members.is_quorum(has_lost_peer)
    }

    /// This node's rank among the reachable voters other than `excluded`. Rank 0 campaigns first.
    pub fn election_rank(&self, excluded: NodeId, members: &Members) -> u32 {
        let before = members
            .voters
            .iter()
            .filter(|&&voter| {
                voter != excluded && voter < self.own_id && self.sends_heartbeats(voter)
            })
            .count();
        u32::try_from(before).unwrap_or(u32::MAX)
    }
}
