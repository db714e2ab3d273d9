//! Chooses the next membership.

use std::collections::BTreeSet;

use rota_ids::{Moment, NodeId, NodeName};
use rota_membership::{Group, Hearing, View, choose_warily};
use rota_replica::Members;

use super::{Neighbours, is_being_fenced};
use crate::state::ClusterState;

/// What is to be done about the membership.
#[derive(Clone, Debug, PartialEq)]
pub enum Next {
    /// Propose this view.
    Propose(View),
    /// The best group excludes this node, so this member of it should lead.
    HandOver(NodeId),
}

impl Neighbours {
    /// The best group of mutually reachable nodes.
    pub(super) fn group(
        &self,
        hearing: &Hearing,
        state: &ClusterState,
        members: &Members,
    ) -> Option<Group> {
        let choose = |hearing: &Hearing| {
            let of =
                |hearing| choose_warily(hearing, &members.voters, &state.view.members, self.me);
            // If a witness and a full node cannot reach each other, the witness is excluded.
            let serving = |group: &Group| {
                group.members.keys().filter(|node| !state.is_witness(**node)).count()
            };
            let best = of(hearing).ok()?;
            if state.witnesses.is_empty() {
                return Some(best);
            }
            let mut serves = hearing.clone();
            serves.rows.retain(|node, _| !state.is_witness(*node));
            let without = of(&serves).ok().filter(|group| serving(group) > serving(&best));
            Some(without.unwrap_or(best))
        };
        // A member on a different machine may be a copy of a frozen host. It is accepted only if there is no majority
        // without it and every node has rebooted, which means that disks were moved while the cluster was down.
        let mut in_place = hearing.clone();
        in_place.rows.retain(|node, row| state.displaced_by(*node, row.incarnation).is_none());
        let was_down = !hearing.rows.iter().any(|(node, row)| {
            let before = state.view.members.get(node);
            before.is_some_and(|before| before.boot == row.incarnation.boot)
        });
        choose(&in_place).or_else(|| was_down.then(|| choose(hearing)).flatten())
    }

    /// What the leader should do about the membership, if anything.
    ///
    /// Nothing is proposed while a current member is neither reachable nor known to be gone, so that a host that boots
    /// slowly after a cold start is not fenced. A node is not readmitted in a boot that is being fenced, and one that
    /// has fallen behind counts as unreachable.
    pub fn next(
        &self,
        delayed_since: &mut Option<Moment>,
        state: &ClusterState,
        members: &Members,
        being_fenced: &BTreeSet<NodeName>,
        keeps_up: &dyn Fn(NodeId, bool) -> bool,
    ) -> Option<Next> {
        if self.is_as_it_was(state, members, being_fenced, keeps_up) {
            *delayed_since = None;
            return None;
        }
        let members_then = state.view.members.keys().copied();
        let present: BTreeSet<NodeId> =
            members_then.filter(|node| state.roster.contains_key(node)).collect();
        if present.iter().any(|node| *node != self.me && !self.standing.contains_key(node)) {
            return None;
        }
        let mut hearing = self.hearing.clone();
        hearing.rows.retain(|node, row| {
            let is_member = present.contains(node);
            // A just-lost member stays until reachability has settled: the next may be lost milliseconds later, and the
            // fault may be local.
            let is_unsettled = is_member && !self.hears(*node);
            let follows = *node == self.me || is_unsettled || keeps_up(*node, is_member);
            state.roster.contains_key(node)
                && follows
                && !state.is_copy(*node, row.incarnation)
                && !is_being_fenced(state, *node, row.incarnation, being_fenced)
        });
        let mut group = self.group(&hearing, state, members)?;
        if present.iter().any(|node| !group.members.contains_key(node)) {
            let all = self.with_whom_others_hear(&hearing, state, being_fenced);
            let better = self.group(&all, state, members);
            let is_larger = |other: &Group| {
                other.members.len() > group.members.len() && !other.members.contains_key(&self.me)
            };
            group = better.filter(is_larger).unwrap_or(group);
        }
        if !group.members.contains_key(&self.me) {
            // A learner cannot lead, and Raft silently ignores a transfer to one.
            let mut heirs = group.members.keys().filter(|node| members.voters.contains(node));
            let heir = heirs.find(|node| self.hears(**node));
            return heir.copied().map(Next::HandOver);
        }
        if group.members == state.view.members {
            // All members reach each other, so the next fault gets a new grace period.
            *delayed_since = None;
            return None;
        }
        let goodbyes = self.goodbyes().collect();
        Some(Next::Propose(state.view.next(group.members, &goodbyes)))
    }
}
