//! Chooses the reference digest when replicas report different state digests.

use std::collections::BTreeMap;

use rota_types::NodeId;

/// One replica's state digest, counted as a vote when replicas are compared.
#[derive(Clone, Copy)]
pub(super) struct Ballot {
    pub digest: [u8; 16],
    /// Whether an earlier comparison found that this replica had diverged.
    pub diverged: bool,
    /// Whether this replica is the leader that started the comparison.
    pub leads: bool,
}

/// Returns the digest that a majority of the `nodes` report. Without a majority, once no more votes are expected,
/// returns the most common digest among non-diverged replicas. The leader breaks ties, because the cluster acts on its
/// state.
pub(super) fn reference_digest(
    ballots: &BTreeMap<NodeId, Ballot>,
    nodes: usize,
    is_complete: bool,
) -> Option<[u8; 16]> {
    let mut tally = BTreeMap::<_, (usize, usize, bool)>::new();
    for ballot in ballots.values() {
        let (all, good, leads) = tally.entry(ballot.digest).or_default();
        *all += 1;
        *good += usize::from(!ballot.diverged);
        *leads |= ballot.leads;
    }
    let ranked = tally.iter().map(|(id, &(all, good, leads))| (2 * all > nodes, good, leads, *id));
    let (is_majority, good, _, digest) = ranked.max()?;
    // Diverged replicas must not declare each other correct while a correct replica may be offline.
    (is_majority || is_complete && (good > 0 || ballots.len() >= nodes)).then_some(digest)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One letter per ballot, the leader's first; capitals were found diverged before.
    fn winner(ballots: &str, nodes: usize, is_complete: bool) -> Option<char> {
        let ballot = |(id, letter): (u32, u8)| {
            let (digest, diverged) =
                ([letter.to_ascii_lowercase(); 16], letter.is_ascii_uppercase());
            (NodeId(id), Ballot { digest, diverged, leads: id == 0 })
        };
        let ballots = (0..).zip(ballots.bytes()).map(ballot).collect();
        reference_digest(&ballots, nodes, is_complete).map(|digest| char::from(digest[0]))
    }

    #[test]
    fn majority_digest_overrules_the_leader_and_earlier_divergence() {
        assert_eq!(winner("abb", 3, false), Some('b'));
        assert_eq!(winner("aBB", 3, true), Some('b'));
        assert_eq!(winner("A", 1, true), Some('a'));
    }

    #[test]
    fn leader_breaks_a_digest_tie_only_after_all_replies() {
        assert_eq!(winner("ab", 3, false), None);
        assert_eq!(winner("ab", 3, true), Some('a'));
        assert_eq!(winner("AB", 2, true), Some('a'));
    }

    #[test]
    fn diverged_minority_never_provides_the_reference_digest() {
        assert_eq!(winner("Ab", 3, true), Some('b'));
        assert_eq!(winner("AAb", 5, true), Some('b'));
        assert_eq!(winner("A", 2, true), None);
    }
}
