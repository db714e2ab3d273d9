//! Handles nodes that the leader cannot reach, but others can.

use std::collections::{BTreeMap, BTreeSet};

use rota_membership::{Reachability, ReachabilityRow};
use rota_types::{Incarnation, NodeId, NodeName};

use crate::state::ClusterState;

use super::{Peers, is_being_fenced};

impl Peers {
    /// Extends the reachability matrix with nodes that other nodes reach and this leader does not. If the fault is the
    /// leader's, it should transfer leadership instead of fencing one member after another.
    pub(super) fn with_indirect_peers(
        &self,
        matrix: &Reachability,
        state: &ClusterState,
        being_fenced: &BTreeSet<NodeName>,
    ) -> Reachability {
        let rows = || matrix.rows.iter().filter(|(node, _)| **node != self.own_id);
        let is_indirect = |node: NodeId, incarnation: Incarnation| {
            !matrix.rows.contains_key(&node)
                && !self.is_reachable(node)
                && state.roster.contains_key(&node)
                && !state.is_on_other_hardware(node, incarnation)
                && !is_being_fenced(state, node, incarnation, being_fenced)
        };
        let reported = rows().flat_map(|(_, row)| {
            row.reachable_peers.iter().map(|(node, incarnation)| (*node, *incarnation))
        });
        let indirect: BTreeMap<_, _> =
            reported.filter(|(node, incarnation)| is_indirect(*node, *incarnation)).collect();
        let mut all = matrix.clone();
        for (node, incarnation) in &indirect {
            let reaches =
                rows().filter(|(_, row)| row.reachable_peers.get(node) == Some(incarnation));
            let mut reaches: BTreeMap<_, _> =
                reaches.map(|(other, row)| (*other, row.incarnation)).collect();
            // Assume that the indirectly reachable nodes reach each other; the next leader will know.
            reaches.extend(indirect.iter().filter(|(other, _)| *other != node));
            all.rows.insert(
                *node,
                ReachabilityRow {
                    reachable_peers: reaches,
                    ..ReachabilityRow::isolated(*incarnation)
                },
            );
        }
        all
    }
}
