//! The number of votes in a cluster.

use std::collections::BTreeMap;

use rota_protocol::quorum_device::DeviceHealth;
use rota_raft::limits::VOTERS_MAX;
use rota_types::{NodeName, Text};
use serde::{Deserialize, Serialize};

/// The state of a pair's tie-breaker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TieBreakerReport {
    /// The disk or the arbiter.
    pub store: Text,
    /// The result of each reachable node's last access.
    pub nodes: BTreeMap<NodeName, DeviceHealth>,
}

impl TieBreakerReport {
    /// Whether a node could claim the tie-breaker if its peer failed now.
    pub fn is_usable_by(&self, node: &NodeName) -> bool {
        matches!(self.nodes.get(node), Some(DeviceHealth::Usable | DeviceHealth::Claimed))
    }
}

/// The number of voters in a cluster of this size with the default options, which is odd above two.
pub const fn odd_voter_count(nodes: usize) -> usize {
    let count = voter_count(nodes);
    if count > 2 && count.is_multiple_of(2) { count - 1 } else { count }
}

/// The number of voters in a cluster of this size without `auto_tie_breaker`.
pub const fn voter_count(nodes: usize) -> usize {
    if nodes < VOTERS_MAX { nodes } else { VOTERS_MAX }
}

/// The votes needed for quorum in a cluster of this size.
pub const fn majority(nodes: usize) -> usize {
    voter_count(nodes) / 2 + 1
}

/// The warning for an even number of votes, with its remedy.
pub fn even_votes_warning(votes: usize) -> Option<Text> {
    match votes {
        2 => Some(
            "only two nodes vote: safe failover needs power fencing, and after a full outage both nodes must boot \
             before resources start. \
             A shared disk or an arbiter removes both limits ('rota quorum device add'), and so does a third vote \
             ('rota cluster join … --witness')"
                .into(),
        ),
        0 => None,
        even if even.is_multiple_of(2) => Some(
            format!(
                "{even} nodes vote: they tolerate no more failures than {}, and an even network split stops all \
                 resources. Finalize any upgrade and run 'rota quorum update auto_tie_breaker=1', or add a vote ('rota \
                 cluster join … --witness')",
                even - 1
            )
            .into(),
        ),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_majority_counts_at_most_seven_voters() {
        assert_eq!([1, 2, 3, 4, 7, 8, 9].map(majority), [1, 2, 2, 3, 4, 4, 4]);
    }
}
