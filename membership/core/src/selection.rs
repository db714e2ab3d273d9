//! Chooses the membership that the leader should propose, from the reachability matrix.
//!
//! The largest fully connected group is a maximum clique, or a maximum independent set of the graph of *unreachable*
//! pairs. That graph is sparse in real partitions, and nodes that reach everyone are isolated in it. The rest is solved
//! exactly, per connected component, by branching on the node of highest degree. The preferences are digits of one
//! weight, so a single maximum decides both size and ties.

use std::collections::{BTreeMap, BTreeSet};

use rota_types::{Incarnation, NodeId};

use crate::limits::NODES_MAX;
use crate::quorum::majority;
use crate::reachability::Reachability;

/// The membership that the leader should propose.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProposedMembers {
    /// The members with their incarnations.
    pub members: BTreeMap<NodeId, Incarnation>,
    /// The number of voters among the proposed members.
    pub votes: usize,
}

/// Why there is no group to propose.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SelectionError {
    /// The best group does not hold the majority.
    #[error(
        "no quorum: the largest group of nodes that all reach each other has {votes} of \
         {needed} votes"
    )]
    NoMajority {
        /// The best group found.
        members: BTreeSet<NodeId>,
        /// The number of votes in the best group.
        votes: usize,
        /// Votes that a majority needs.
        needed: usize,
    },
    /// More nodes send heartbeats than a cluster may have.
    #[error("{0} nodes send heartbeats, which exceeds the maximum number of cluster members")]
    TooMany(usize),
}

/// The group that `leader` should propose, given the reachability matrix.
///
/// Among the fully connected groups with a majority of `voters`, the selection prefers the most voters, the most
/// members, the one containing the leader, the most current members (`current_members`), and finally the lowest ids.
/// The result is deterministic. If the leader is not in the group, it should transfer leadership.
pub fn select_members(
    reachability: &Reachability,
    voters: &BTreeSet<NodeId>,
    current_members: &BTreeSet<NodeId>,
    leader: NodeId,
) -> Result<ProposedMembers, SelectionError> {
    select_clique(reachability, voters, current_members, leader, &LossCosts::new())
}

fn select_clique(
    reachability: &Reachability,
    voters: &BTreeSet<NodeId>,
    current_members: &BTreeSet<NodeId>,
    leader: NodeId,
    costs: &LossCosts,
) -> Result<ProposedMembers, SelectionError> {
    if reachability.rows.len() > NODES_MAX {
        return Err(SelectionError::TooMany(reachability.rows.len()));
    }
    let nodes: Vec<NodeId> = reachability.rows.keys().copied().collect();
    let weight = |(rank, node): (usize, &NodeId)| {
        NodeWeight::for_node(rank, node, voters, current_members, leader)
            + NodeWeight::LOSS_COST * u128::from(costs.get(node).copied().unwrap_or(0))
    };
    let search = CliqueSearch {
        weights: nodes.iter().enumerate().map(weight).collect(),
        unreachable: unreachable_sets(reachability, &nodes),
    };
    let best = search.best_clique(full_set(nodes.len()), &mut BTreeMap::new());
    let in_best = |rank: usize| best & (1 << rank) != 0;
    let members: BTreeSet<NodeId> =
        nodes.iter().enumerate().filter(|&(rank, _)| in_best(rank)).map(|(_, &n)| n).collect();
    let votes = members.intersection(voters).count();
    let needed = majority(voters.len());
    if votes < needed {
        return Err(SelectionError::NoMajority { members, votes, needed });
    }
    let incarnation =
        |node: &NodeId| reachability.rows.get(node).map(|row| (*node, row.incarnation));
    Ok(ProposedMembers { members: members.iter().filter_map(incarnation).collect(), votes })
}

/// Like [`select_members`], taking probation into account.
///
/// A repeatedly lost node stays out while any peer has it on probation, or a flapping cable would cause a fencing each
/// time. Only the returning node is penalized: the peer that imposes the probation still counts as reaching it, and so
/// is not excluded and fenced. If there is no majority without the returning nodes, they rejoin at once.
///
/// # Errors
/// See [`SelectionError`].
pub fn select_with_probation(
    reachability: &Reachability,
    voters: &BTreeSet<NodeId>,
    view: &BTreeMap<NodeId, Incarnation>,
    leader: NodeId,
) -> Result<ProposedMembers, SelectionError> {
    select_with_costs(reachability, voters, view, leader, &LossCosts::new())
}

/// What the loss of each node would cost. Nodes that are not listed cost nothing.
pub type LossCosts = BTreeMap<NodeId, u16>;

/// Like [`select_with_probation`]. Among equally large groups, it selects the one whose excluded nodes cost least.
///
/// # Errors
/// See [`SelectionError`].
pub fn select_with_costs(
    reachability: &Reachability,
    voters: &BTreeSet<NodeId>,
    view: &BTreeMap<NodeId, Incarnation>,
    leader: NodeId,
    costs: &LossCosts,
) -> Result<ProposedMembers, SelectionError> {
    let current_members = view.keys().copied().collect();
    let newcomers: BTreeSet<NodeId> = reachability
        .nodes_on_probation()
        .filter(|(node, incarnation)| view.get(node) != Some(incarnation))
        .map(|(node, _)| node)
        .collect();
    let lenient = reachability.ignoring_probation();
    if !newcomers.is_empty() {
        let mut without = lenient.clone();
        without.rows.retain(|node, _| !newcomers.contains(node));
        if let Ok(group) = select_clique(&without, voters, &current_members, leader, costs) {
            return Ok(group);
        }
    }
    select_clique(&lenient, voters, &current_members, leader, costs)
}

/// A set of nodes: bit i is the node with the i-th lowest id.
type NodeBitSet = u64;

const fn full_set(nodes: usize) -> NodeBitSet {
    if nodes == NODES_MAX { NodeBitSet::MAX } else { (1 << nodes) - 1 }
}

/// For each node, the nodes that it cannot reach in at least one direction.
fn unreachable_sets(reachability: &Reachability, nodes: &[NodeId]) -> Vec<NodeBitSet> {
    let unreachable_from = |&a: &NodeId| {
        let pairs = nodes.iter().enumerate();
        pairs
            .filter(|&(_, &b)| !reachability.is_mutual(a, b))
            .fold(0, |set, (rank, _)| set | 1 << rank)
    };
    nodes.iter().map(unreachable_from).collect()
}

/// A node's weight in the group selection, with one bit field per criterion in order of importance. Sums of up to 64
/// weights never overflow a field, so comparing sums compares the criteria in order.
struct NodeWeight;

impl NodeWeight {
    const VOTER: u128 = 1 << 112;
    const MEMBER: u128 = 1 << 104;
    const LOSS_COST: u128 = 1 << 80;
    const LEADER: u128 = 1 << 72;
    const CURRENT_MEMBER: u128 = 1 << 64;

    fn for_node(
        rank: usize,
        node: &NodeId,
        voters: &BTreeSet<NodeId>,
        current_members: &BTreeSet<NodeId>,
        leader: NodeId,
    ) -> u128 {
        let digit = |holds: bool, value: u128| if holds { value } else { 0 };
        Self::MEMBER
            + digit(voters.contains(node), Self::VOTER)
            + digit(*node == leader, Self::LEADER)
            + digit(current_members.contains(node), Self::CURRENT_MEMBER)
            + (1 << (NODES_MAX - 1 - rank))
    }
}

struct CliqueSearch {
    weights: Vec<u128>,
    unreachable: Vec<NodeBitSet>,
}

impl CliqueSearch {
    /// The heaviest fully connected subset of `candidates`. `memo` memoizes the results for components.
    fn best_clique(
        &self,
        candidates: NodeBitSet,
        memo: &mut BTreeMap<NodeBitSet, NodeBitSet>,
    ) -> NodeBitSet {
        let mut chosen = 0;
        let mut rest = candidates;
        while rest != 0 {
            let component = self.first_component(rest);
            rest &= !component;
            chosen |= self.best_in_component(component, memo);
        }
        chosen
    }

    /// The connected component of `set` that contains its lowest node.
    fn first_component(&self, set: NodeBitSet) -> NodeBitSet {
        let mut component = set & set.wrapping_neg();
        let mut edge = component;
        while edge != 0 {
            let touched =
                set_bit_indices(edge).fold(0, |found, rank| found | self.unreachable[rank]);
            edge = touched & set & !component;
            component |= edge;
        }
        component
    }

    fn best_in_component(
        &self,
        component: NodeBitSet,
        memo: &mut BTreeMap<NodeBitSet, NodeBitSet>,
    ) -> NodeBitSet {
        if component.is_power_of_two() {
            return component;
        }
        if let Some(&found) = memo.get(&component) {
            return found;
        }
        let Some(pivot) = set_bit_indices(component)
            .max_by_key(|&rank| (self.unreachable[rank] & component).count_ones())
        else {
            return component;
        };
        let pivot_set = 1 << pivot;
        let with =
            pivot_set | self.best_clique(component & !pivot_set & !self.unreachable[pivot], memo);
        let without = self.best_clique(component & !pivot_set, memo);
        let best =
            if self.total_weight(with) > self.total_weight(without) { with } else { without };
        memo.insert(component, best);
        best
    }

    fn total_weight(&self, set: NodeBitSet) -> u128 {
        set_bit_indices(set).map(|rank| self.weights[rank]).sum()
    }
}

/// The indexes of the set bits, lowest first.
fn set_bit_indices(set: NodeBitSet) -> impl Iterator<Item = usize> {
    let mut rest = set;
    std::iter::from_fn(move || {
        if rest == 0 {
            return None;
        }
        let rank = rest.trailing_zeros() as usize;
        rest &= rest - 1;
        Some(rank)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether `a` and `b` are disconnected in the random graph of this seed.
    fn is_randomly_cut(seed: u64, percent: u64, a: usize, b: usize) -> bool {
        let mut mixed = seed;
        for component in [a.min(b) as u64, a.max(b) as u64] {
            mixed = (mixed ^ component).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(29);
        }
        a != b && (mixed >> 20) % 100 < percent
    }

    fn build_search(is_cut: impl Fn(usize, usize) -> bool) -> CliqueSearch {
        let row = |a| (0..NODES_MAX).filter(|&b| is_cut(a, b)).fold(0, |set, b| set | 1 << b);
        let everyone = (0..64).map(NodeId).collect();
        let weigh = |rank: usize| {
            let node = NodeId(u32::try_from(rank).unwrap());
            NodeWeight::for_node(rank, &node, &everyone, &everyone, NodeId(0))
        };
        CliqueSearch {
            weights: (0..NODES_MAX).map(weigh).collect(),
            unreachable: (0..NODES_MAX).map(row).collect(),
        }
    }

    /// The number of distinct components that had to be solved.
    fn components_solved(search: &CliqueSearch) -> usize {
        let mut memo = BTreeMap::new();
        let best = search.best_clique(NodeBitSet::MAX, &mut memo);
        assert!(set_bit_indices(best).all(|rank| search.unreachable[rank] & best == 0));
        memo.len()
    }

    #[test]
    fn search_cost_is_bounded_for_any_partition_of_64_nodes() {
        let pairs = build_search(|a, b| a != b && a / 2 == b / 2);
        assert!(components_solved(&pairs) <= 32);
        let rings_of_five = build_search(|a, b| {
            a / 5 == b / 5 && a < 60 && b < 60 && matches!(a.abs_diff(b), 1 | 4)
        });
        assert!(components_solved(&rings_of_five) <= 60);
        let one_ring = build_search(|a, b| matches!(a.abs_diff(b), 1 | 63));
        assert!(components_solved(&one_ring) < 5_000);
        for seed in 1..=20 {
            for percent in [1, 2, 3, 5, 8, 12, 20, 30, 50, 80] {
                let parts =
                    components_solved(&build_search(|a, b| is_randomly_cut(seed, percent, a, b)));
                assert!(parts < 100_000, "seed {seed}, {percent} % deaf: {parts} parts");
            }
        }
    }
}
