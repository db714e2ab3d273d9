//! Grace periods before a member that may return soon is removed.

use std::time::Duration;

use rota_membership::View;
use rota_raft::Members;
use rota_types::{Incarnation, Moment, NodeId};

use crate::limits::{NEW_LEADER_GRACE, NEW_PEER_GRACE, PARTIAL_CONNECTIVITY_GRACE, REJOIN_GRACE};
use crate::state::ClusterState;

use super::{PeerStatus, Peers};

impl Peers {
    /// Whether to delay the membership `view` because it removes a lost node that may be about to return: other nodes
    /// have just returned, or still reach it. A short link outage gets one grace period; a dead node is soon lost to
    /// the other nodes too.
    pub fn awaits_lost_member(
        &self,
        delayed_since: &mut Option<Moment>,
        now: Moment,
        state: &ClusterState,
        view: &View,
    ) -> bool {
        let is_removed = |(node, incarnation): &(&NodeId, &Incarnation)| {
            self.statuses.get(node) == Some(&PeerStatus::Lost)
                && view.members.get(node) != Some(*incarnation)
        };
        let is_reached = |(node, incarnation): (&NodeId, &Incarnation)| {
            let others = self.matrix.rows.iter().filter(|(by, _)| **by != self.own_id);
            others.into_iter().any(|(_, row)| row.reachable_peers.get(node) == Some(incarnation))
        };
        let mut removed = state.view.members.iter().filter(is_removed);
        if self.has_recent_return(now) && removed.clone().next().is_some() {
            return true;
        }
        if !removed.any(is_reached) {
            return false;
        }
        let was_isolated = self.isolated_at.is_some_and(|at| now.since(at) < NEW_PEER_GRACE);
        was_isolated || now.since(*delayed_since.get_or_insert(now)) < PARTIAL_CONNECTIVITY_GRACE
    }

    /// Whether to delay the membership `view` because it removes a reachable member that may soon reach the others
    /// again. The member gets only one grace period, because a one-way link failure can persist.
    pub fn awaits_reconnection(
        &self,
        delayed_since: &mut Option<Moment>,
        now: Moment,
        state: &ClusterState,
        view: &View,
    ) -> bool {
        let members = state.view.members.iter();
        let grace = members.filter_map(|member| self.grace_period_for(now, member, state, view));
        let Some(grace) = grace.max() else {
            *delayed_since = None;
            return false;
        };
        now.since(*delayed_since.get_or_insert(now)) < grace
    }

    /// Whether to delay the leadership transfer, because the group that excludes this leader may soon accept it again.
    /// After a stall or a short outage, the next DC would otherwise remove this node.
    pub fn delays_handover(&self, delayed_since: &mut Option<Moment>, now: Moment) -> bool {
        let was_stalled = self.stall_ended_at.is_some_and(|at| now.since(at) < NEW_PEER_GRACE);
        let grace = if was_stalled { NEW_PEER_GRACE } else { PARTIAL_CONNECTIVITY_GRACE };
        now.since(*delayed_since.get_or_insert(now)) < grace
    }

    /// The grace period of a reachable member that a membership would remove.
    ///
    /// The member may have seen new nodes, or this stalled leader, fail repeatedly, and accepts them only after a
    /// probation. It may also be the only one that noticed a short link outage. A member that reaches no other gets no
    /// grace period.
    fn grace_period_for(
        &self,
        now: Moment,
        (node, incarnation): (&NodeId, &Incarnation),
        state: &ClusterState,
        view: &View,
    ) -> Option<Duration> {
        let row = self.matrix.rows.get(node).filter(|row| row.incarnation == *incarnation)?;
        let was_stalled = self.stall_ended_at.is_some_and(|at| now.since(at) < NEW_PEER_GRACE);
        // Count a just-returned node as new, even if it stayed a member because no majority could remove it.
        let came_late = |other: &NodeId| {
            let both = self.reachable_since.get(other).zip(self.reachable_since.get(node));
            both.is_some_and(|(at, known)| {
                now.since(*at) < NEW_PEER_GRACE && at.since(*known) >= PARTIAL_CONNECTIVITY_GRACE
            })
        };
        let is_new = |(node, incarnation): &(&NodeId, &Incarnation)| {
            state.view.members.get(*node) != Some(*incarnation)
                || was_stalled && **node == self.own_id
                || came_late(node)
        };
        let reaches =
            |member: &(&NodeId, &Incarnation)| row.reachable_peers.get(member.0) == Some(member.1);
        let is_reached = |(member, _): (&NodeId, &Incarnation)| {
            let other = self.matrix.rows.get(member);
            other.is_none_or(|other| other.reachable_peers.get(node) == Some(incarnation))
        };
        let unreached: Vec<_> = view.members.iter().filter(|member| !reaches(member)).collect();
        let is_cut = !unreached.is_empty() || !view.members.iter().all(is_reached);
        if view.members.get(node) == Some(incarnation) || !is_cut {
            None
        } else if !unreached.is_empty() && unreached.iter().all(is_new) {
            Some(NEW_PEER_GRACE)
        } else {
            (unreached.len() < view.members.len()).then_some(PARTIAL_CONNECTIVITY_GRACE)
        }
    }

    /// Whether isolated hosts are reconnecting, so that a node that the log has as lost may return soon. Raft elects a
    /// leader before heartbeats are steady, and a returning node may have to catch up first. A briefly isolated leader
    /// is in the same position: the loss that it proposed is committed when it reconnects, and so is one that waited
    /// for stalled disks. `committing_since` is the start of the term, or the end of that wait.
    pub fn are_reconnecting(
        &self,
        now: Moment,
        committing_since: Moment,
        state: &ClusterState,
        members: &Members,
    ) -> bool {
        let reachable =
            members.voters.iter().filter(|v| **v == self.own_id || self.is_reachable(**v)).count();
        let is_alone = reachable * 2 <= members.voters.len();
        let is_rejoining = |(node, lost): (NodeId, Incarnation)| {
            self.incarnation_of(node).is_some_and(|incarnation| incarnation.boot == lost.boot)
        };
        let is_reconnecting = is_alone || state.lost_nodes().any(is_rejoining);
        let is_recent = |at: Moment| now.since(at) < NEW_LEADER_GRACE;
        state.lost_nodes().next().is_some()
            && (is_reconnecting
                && (is_recent(committing_since) || self.last_loss_at.is_some_and(is_recent))
                || self.has_recent_return(now))
    }

    fn has_recent_return(&self, now: Moment) -> bool {
        self.first_return_at.is_some_and(|at| now.since(at) < REJOIN_GRACE)
    }
}
