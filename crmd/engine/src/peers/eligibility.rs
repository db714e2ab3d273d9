//! Conditions for staying in or joining the membership.

use std::collections::BTreeSet;

use rota_raft::Members;
use rota_types::{Incarnation, NodeId, NodeName};

use super::Peers;
use crate::state::ClusterState;

impl Peers {
    /// Whether all members reach each other and keep up, and no other node is reachable. This is the usual fast path.
    pub(super) fn is_membership_unchanged(
        &self,
        state: &ClusterState,
        members: &Members,
        being_fenced: &BTreeSet<NodeName>,
        keeps_up: &dyn Fn(NodeId, bool) -> bool,
    ) -> bool {
        let (rows, view) = (&self.matrix.rows, &state.view.members);
        let stays = |(node, incarnation): (&NodeId, &Incarnation)| {
            let reaches_all = rows.get(node).is_some_and(|row| {
                let others = view.iter().filter(|(other, _)| *other != node);
                row.incarnation == *incarnation && row.reachable_peers.iter().eq(others)
            });
            reaches_all
                && (*node == self.own_id || self.is_reachable(*node) && keeps_up(*node, true))
                && state.roster.contains_key(node)
                && !state.is_on_other_hardware(*node, *incarnation)
                && !is_being_fenced(state, *node, *incarnation, being_fenced)
        };
        rows.len() == view.len()
            && view.iter().all(stays)
            && members.is_quorum(|node| view.contains_key(&node))
    }
}

/// Whether this incarnation is being fenced or was, and so may not rejoin.
pub(super) fn is_being_fenced(
    state: &ClusterState,
    node: NodeId,
    incarnation: Incarnation,
    being_fenced: &BTreeSet<NodeName>,
) -> bool {
    let same_boot = |old: Option<Incarnation>| old.is_some_and(|old| old.boot == incarnation.boot);
    let named = state.name_of(node).is_some_and(|name| being_fenced.contains(name));
    // A daemon may restart after a clean shutdown. It may also have started and stopped again without becoming a
    // member.
    let left_cleanly = state.view.left.get(&node).is_some_and(|old| {
        let is_same_departure =
            |ended: Incarnation| ended.boot == old.boot && ended.start <= old.start;
        old.start < incarnation.start
            && state.last_ended_incarnation(node).is_some_and(is_same_departure)
    });
    (named && same_boot(state.node_state(node).lost()))
        || (same_boot(state.last_ended_incarnation(node)) && !left_cleanly)
}
