//! Chooses the nodes that vote.
//!
//! An even number of votes tolerates no more failures than one vote less, and lets a split leave both sides without
//! quorum. The vote of a node that is down is wasted if another node has none. The leader therefore keeps an odd number
//! of votes on the nodes that are online. Raft makes any such change safe; this module only affects availability.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use rota_types::{NodeId, Text};

/// The fewest voters that tolerate a failure without fencing or a tie-breaker.
pub const MAJORITY_VOTERS_MIN: usize = 3;

/// A node that votes, or that is online and could vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoteCandidate {
    /// The node.
    pub node: NodeId,
    /// Whether it votes now.
    pub is_voter: bool,
    /// Whether it is a member.
    pub is_online: bool,
    /// Online nodes with a rank get a vote before all others, the lowest rank first.
    pub rank: Option<usize>,
    /// The votes are spread evenly over the sites.
    pub site: Option<Text>,
}

impl VoteCandidate {
    /// A candidate without a rank or a site.
    pub const fn new(node: NodeId, is_voter: bool, is_online: bool) -> Self {
        Self { node, is_voter, is_online, rank: None, site: None }
    }
}

/// How many nodes vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VotePolicy {
    /// The maximum number of voters.
    pub limit: usize,
    /// Whether an even number above two is rounded down (`auto_tie_breaker`).
    pub is_odd: bool,
    /// Whether offline nodes lose their votes although no other node takes them (`last_man_standing`).
    pub shrinks: bool,
}

impl VotePolicy {
    /// An odd number of at most `limit` voters, which does not shrink.
    pub const fn new(limit: usize) -> Self {
        Self { limit, is_odd: true, shrinks: false }
    }

    /// The number of voters, given the numbers of candidates and of those that are online.
    pub fn voter_count(self, candidates: usize, online: usize) -> usize {
        let wanted = if self.shrinks { online.max(MAJORITY_VOTERS_MIN) } else { candidates };
        let count = wanted.min(candidates).min(self.limit);
        count - usize::from(self.is_odd && count > 2 && count.is_multiple_of(2))
    }
}

/// The nodes that should vote. `leader` is always among them, because a leader cannot give up its own vote.
///
/// Voters keep their votes unless another candidate is better, so applying the result changes nothing further.
pub fn choose_voters(
    candidates: &[VoteCandidate],
    leader: Option<NodeId>,
    policy: VotePolicy,
) -> BTreeSet<NodeId> {
    let online = candidates.iter().filter(|it| it.is_online).count();
    let mut chosen: Vec<&VoteCandidate> = Vec::new();
    for _ in 0..policy.voter_count(candidates.len(), online) {
        let order = |it: &&VoteCandidate| {
            let at_site = chosen.iter().filter(|other| other.site == it.site).count();
            let rank = it.rank.unwrap_or(usize::MAX);
            let (is_leader, is_online) = (Reverse(leader == Some(it.node)), Reverse(it.is_online));
            (is_leader, is_online, rank, at_site, Reverse(it.is_voter), it.node)
        };
        let best = candidates.iter().filter(|it| !chosen.contains(it)).min_by_key(order);
        chosen.extend(best);
    }
    chosen.iter().map(|it| it.node).collect()
}
