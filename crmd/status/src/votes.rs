//! The number of votes in a cluster.

use rota_ids::Text;
use rota_replica::limits::VOTERS_MAX;

/// The number of voters in a cluster of this size.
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
            "only two nodes vote: failover needs power fencing, and after a full outage both nodes must boot \
             before resources start. \
             A third vote removes both limits; a small machine that runs no resources is enough ('rota cluster join \
             … --witness')"
                .into(),
        ),
        0 => None,
        even if even.is_multiple_of(2) => Some(
            format!(
                "{even} nodes vote: they tolerate no more failures than {}, and an even network split stops all \
                 resources. Add a vote; a small machine that runs no resources is enough ('rota cluster join … \
                 --witness')",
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
