//! Handles nodes that the leader cannot reach, but others can.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{Incarnation, NodeId, NodeName};
use rota_membership::{Hearing, Row};

use crate::state::ClusterState;

use super::{Neighbours, is_being_fenced};

impl Neighbours {
    /// Adds the nodes that only others reach to the matrix. The fault may be the leader's, and then it should hand over
    /// instead of fencing one member after another.
    pub(super) fn with_whom_others_hear(
        &self,
        hearing: &Hearing,
        state: &ClusterState,
        being_fenced: &BTreeSet<NodeName>,
    ) -> Hearing {
        let rows = || hearing.rows.iter().filter(|(node, _)| **node != self.me);
        let is_meant = |node: NodeId, life: Incarnation| {
            !hearing.rows.contains_key(&node)
                && !self.hears(node)
                && state.roster.contains_key(&node)
                && !state.is_copy(node, life)
                && !is_being_fenced(state, node, life, being_fenced)
        };
        let heard = rows().flat_map(|(_, row)| row.hears.iter().map(|(node, life)| (*node, *life)));
        let unheard: BTreeMap<_, _> = heard.filter(|(node, life)| is_meant(*node, *life)).collect();
        let mut all = hearing.clone();
        for (node, life) in &unheard {
            let hears = rows().filter(|(_, row)| row.hears.get(node) == Some(life));
            let mut hears: BTreeMap<_, _> =
                hears.map(|(other, row)| (*other, row.incarnation)).collect();
            // Assume that these reach each other; the next leader will know.
            hears.extend(unheard.iter().filter(|(other, _)| *other != node));
            all.rows.insert(*node, Row { hears, ..Row::deaf(*life) });
        }
        all
    }
}
