//! Quorum: a majority of the configured voters, as in Raft.
//!
//! A Raft log cannot commit without a majority. Corosync's `two_node`, `last_man_standing` and `auto_tie_breaker` are
//! therefore provided by changing the voters; see [`crate::voters`] and [`crate::pair`].

use std::collections::BTreeSet;

use rota_types::NodeId;
use serde::{Deserialize, Serialize};

/// Conditions for quorum besides a majority.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuorumOptions {
    /// Corosync's `wait_for_all`: after a cold start, there is no quorum until all voters have been members together.
    pub wait_for_all: bool,
}

/// Whether there is quorum, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Quorum {
    /// The members may act.
    Quorate {
        /// Voters among the members.
        votes: usize,
        /// Votes that were needed.
        needed: usize,
    },
    /// Too few voters are members.
    TooFew {
        /// Voters among the members.
        votes: usize,
        /// Votes that are needed.
        needed: usize,
    },
    /// A majority is present, but `wait_for_all` withholds quorum until all voters have joined after a cold start.
    WaitingForAll {
        /// The voters that have not been seen yet.
        missing: BTreeSet<NodeId>,
    },
}

impl Quorum {
    /// Whether the members may act.
    pub const fn is_quorate(&self) -> bool {
        matches!(self, Self::Quorate { .. })
    }
}

/// Votes that a majority of `voters` needs; one even for an empty set, which thus has no quorum.
pub(crate) const fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// Whether `members` may act for the cluster of `voters`.
///
/// `all_voters_seen` is whether the Raft log shows all voters as members together since the cold start. Only
/// `wait_for_all` uses it.
pub fn quorum(
    members: &BTreeSet<NodeId>,
    voters: &BTreeSet<NodeId>,
    options: QuorumOptions,
    all_voters_seen: bool,
) -> Quorum {
    let votes = members.intersection(voters).count();
    let needed = majority(voters.len());
    if votes < needed {
        return Quorum::TooFew { votes, needed };
    }
    let missing: BTreeSet<_> = voters.difference(members).copied().collect();
    if options.wait_for_all && !all_voters_seen && !missing.is_empty() {
        return Quorum::WaitingForAll { missing };
    }
    Quorum::Quorate { votes, needed }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(ids: &[u32]) -> BTreeSet<NodeId> {
        ids.iter().map(|&id| NodeId(id)).collect()
    }

    fn default_quorum(members: &[u32], voters: &[u32]) -> Quorum {
        quorum(&nodes(members), &nodes(voters), QuorumOptions::default(), false)
    }

    #[test]
    fn quorum_needs_a_majority_of_the_configured_voters() {
        assert!(default_quorum(&[1, 2], &[1, 2, 3]).is_quorate());
        assert_eq!(default_quorum(&[1], &[1, 2, 3]), Quorum::TooFew { votes: 1, needed: 2 });
        assert_eq!(default_quorum(&[1, 2], &[1, 2, 3, 4]), Quorum::TooFew { votes: 2, needed: 3 });
        assert_eq!(default_quorum(&[1], &[1, 2]), Quorum::TooFew { votes: 1, needed: 2 });
        assert!(!default_quorum(&[], &[]).is_quorate());
    }

    #[test]
    fn non_voters_do_not_count() {
        assert_eq!(default_quorum(&[1, 4, 5], &[1, 2, 3]), Quorum::TooFew { votes: 1, needed: 2 });
    }

    #[test]
    fn wait_for_all_withholds_quorum_only_until_all_voters_were_seen() {
        let options = QuorumOptions { wait_for_all: true };
        let (two, three) = (nodes(&[1, 2]), nodes(&[1, 2, 3]));
        assert_eq!(
            quorum(&two, &three, options, false),
            Quorum::WaitingForAll { missing: nodes(&[3]) }
        );
        assert!(quorum(&three, &three, options, false).is_quorate());
        assert!(quorum(&two, &three, options, true).is_quorate());
    }
}
