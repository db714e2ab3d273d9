//! Which of several digests is the cluster's.

use std::collections::BTreeMap;

use rota_ids::NodeId;

/// One replica's part in a comparison.
#[derive(Clone, Copy)]
pub(super) struct Ballot {
    pub digest: [u8; 16],
    /// Whether an earlier comparison found it diverged.
    pub diverged: bool,
    /// Whether it began this comparison.
    pub leads: bool,
}

/// The digest of a majority of the `nodes`. Without one, and once no more ballots are expected, that
/// of the most replicas in good standing; the leader breaks a tie, as its state is being acted on.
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
    // Diverged replicas must not clear each other while a sound one may be offline.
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
    fn a_majority_overrules_the_leader_and_earlier_verdicts() {
        assert_eq!(winner("abb", 3, false), Some('b'));
        assert_eq!(winner("aBB", 3, true), Some('b'));
        assert_eq!(winner("A", 1, true), Some('a'));
    }

    #[test]
    fn the_leader_breaks_a_tie_only_when_no_ballot_is_outstanding() {
        assert_eq!(winner("ab", 3, false), None);
        assert_eq!(winner("ab", 3, true), Some('a'));
        assert_eq!(winner("AB", 2, true), Some('a'));
    }

    #[test]
    fn a_diverged_minority_never_clears_itself() {
        assert_eq!(winner("Ab", 3, true), Some('b'));
        assert_eq!(winner("AAb", 5, true), Some('b'));
        assert_eq!(winner("A", 2, true), None);
    }
}
