//! Chooses the next membership.

use std::collections::BTreeSet;

use rota_membership::{LossCosts, ProposedMembers, Reachability, View, select_with_costs};
use rota_raft::Members;
use rota_types::{Moment, NodeId, NodeName};

use super::{Peers, is_being_fenced};
use crate::state::ClusterState;

/// The leader's decision about the next membership.
#[derive(Clone, Debug, PartialEq)]
pub enum MembershipDecision {
    /// Propose this membership.
    Propose(View),
    /// Transfer leadership to the given node, because the best-connected group excludes the current leader.
    HandOver(NodeId),
}

impl Peers {
    /// The best group of mutually reachable nodes.
    pub(super) fn best_group(
        &self,
        matrix: &Reachability,
        state: &ClusterState,
        members: &Members,
        costs: &LossCosts,
    ) -> Option<ProposedMembers> {
        let choose = |matrix: &Reachability| {
            let choose_from = |matrix| {
                select_with_costs(matrix, &members.voters, &state.view.members, self.own_id, costs)
            };
            // If a witness and a full node cannot reach each other, the witness is excluded.
            let serving = |group: &ProposedMembers| {
                group.members.keys().filter(|node| !state.is_witness(**node)).count()
            };
            let best = choose_from(matrix).ok()?;
            if state.witnesses.is_empty() {
                return Some(best);
            }
            let mut full_nodes = matrix.clone();
            full_nodes.rows.retain(|node, _| !state.is_witness(*node));
            let without =
                choose_from(&full_nodes).ok().filter(|group| serving(group) > serving(&best));
            Some(without.unwrap_or(best))
        };
        // A member on a different machine may be a copy of a frozen host. It is accepted only if there is no majority
        // without it and every node has rebooted, which means that disks were moved while the cluster was down.
        let mut in_place = matrix.clone();
        in_place
            .rows
            .retain(|node, row| state.displaced_incarnation(*node, row.incarnation).is_none());
        let was_down = !matrix.rows.iter().any(|(node, row)| {
            let before = state.view.members.get(node);
            before.is_some_and(|before| before.boot == row.incarnation.boot)
        });
        choose(&in_place).or_else(|| was_down.then(|| choose(matrix)).flatten())
    }

    /// What the leader should do about the membership, if anything.
    ///
    /// Nothing is proposed while a current member is neither in the matrix nor known to be gone, so that a host that
    /// boots slowly after a cold start is not fenced. A node is not readmitted in a boot that is being fenced, and one
    /// that has fallen behind counts as unreachable.
    pub fn next_membership(
        &self,
        delayed_since: &mut Option<Moment>,
        state: &ClusterState,
        members: &Members,
        being_fenced: &BTreeSet<NodeName>,
        keeps_up: &dyn Fn(NodeId, bool) -> bool,
    ) -> Option<MembershipDecision> {
        if self.is_membership_unchanged(state, members, being_fenced, keeps_up) {
            *delayed_since = None;
            return None;
        }
        let current_members = state.view.members.keys().copied();
        let present: BTreeSet<NodeId> =
            current_members.filter(|node| state.roster.contains_key(node)).collect();
        // The failure detector delays a new matrix while a peer is suspect, so the last one can lack a reachable node.
        let is_unknown = |node: &NodeId| {
            !self.statuses.contains_key(node)
                || self.is_reachable(*node) && !self.reported_matrix.rows.contains_key(node)
        };
        if present.iter().any(|node| *node != self.own_id && is_unknown(node)) {
            return None;
        }
        let mut matrix = self.matrix.clone();
        matrix.rows.retain(|node, row| {
            let is_member = present.contains(node);
            // Keep a just-lost member until reachability is stable: if the fault is local, the next member may be lost
            // milliseconds later.
            let is_unsettled = is_member && !self.is_reachable(*node);
            let follows = *node == self.own_id || is_unsettled || keeps_up(*node, is_member);
            state.roster.contains_key(node)
                && follows
                && !state.is_on_other_hardware(*node, row.incarnation)
                && !is_being_fenced(state, *node, row.incarnation, being_fenced)
        });
        let mut group = self.best_group(&matrix, state, members, &LossCosts::new())?;
        if present.iter().any(|node| !group.members.contains_key(node)) {
            let all = self.with_indirect_peers(&matrix, state, being_fenced);
            // Costs matter only in a partial partition, and are slow to compute.
            let costs = if all.rows.len() > group.members.len() {
                state.loss_costs()
            } else {
                LossCosts::new()
            };
            group = self.best_group(&matrix, state, members, &costs)?;
            let value = |group: &ProposedMembers| {
                let costs = group.members.keys().filter_map(|node| costs.get(node));
                (group.members.len(), costs.map(|it| u32::from(*it)).sum::<u32>())
            };
            let is_better = |other: &ProposedMembers| {
                value(other) > value(&group) && !other.members.contains_key(&self.own_id)
            };
            group =
                self.best_group(&all, state, members, &costs).filter(is_better).unwrap_or(group);
        }
        if !group.members.contains_key(&self.own_id) {
            // A learner cannot lead, and Raft silently ignores a transfer to one.
            let mut successors = group.members.keys().filter(|node| members.voters.contains(node));
            let successor = successors.find(|node| self.is_reachable(**node));
            return successor.copied().map(MembershipDecision::HandOver);
        }
        if group.members == state.view.members {
            // All members reach each other, so the next fault gets a new grace period.
            *delayed_since = None;
            return None;
        }
        let departed = self.departed_peers().collect();
        Some(MembershipDecision::Propose(state.view.next(group.members, &departed)))
    }
}
