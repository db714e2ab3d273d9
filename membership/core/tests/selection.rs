//! Tests of `choose`, including a comparison with exhaustive search.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use rota_membership::{
    ProposedMembers, Reachability, ReachabilityRow, SelectionError, select_members,
    select_with_probation,
};
use rota_types::{BootId, Incarnation, NodeId, StartId};

fn incarnation_of(node: u32) -> Incarnation {
    Incarnation { boot: BootId(u64::from(node) * 100), start: StartId(1) }
}

/// A matrix of nodes 1 to `nodes`, complete except that the first of each `cuts` pair does not receive the second.
fn matrix_with_cuts(nodes: u32, cuts: &BTreeSet<(u32, u32)>) -> Reachability {
    let row = |local_id: u32| {
        let reachable =
            (1..=nodes).filter(|&other| other != local_id && !cuts.contains(&(local_id, other)));
        let reachable_peers =
            reachable.map(|other| (NodeId(other), incarnation_of(other))).collect();
        (
            NodeId(local_id),
            ReachabilityRow {
                reachable_peers,
                ..ReachabilityRow::isolated(incarnation_of(local_id))
            },
        )
    };
    Reachability { rows: (1..=nodes).map(row).collect() }
}

fn node_set(ids: impl IntoIterator<Item = u32>) -> BTreeSet<NodeId> {
    ids.into_iter().map(NodeId).collect()
}

fn member_ids(group: &ProposedMembers) -> Vec<u32> {
    group.members.keys().map(|node| node.0).collect()
}

/// Applies the documented rule of `choose` to every subset.
fn brute_force_selection(
    nodes: u32,
    cuts: &BTreeSet<(u32, u32)>,
    voters: &BTreeSet<NodeId>,
    current_members: &BTreeSet<NodeId>,
    leader: u32,
) -> Option<Vec<u32>> {
    let subset =
        |bits: u32| -> Vec<u32> { (1..=nodes).filter(|n| bits >> (n - 1) & 1 == 1).collect() };
    let is_clique =
        |group: &Vec<u32>| group.iter().all(|&a| group.iter().all(|&b| !cuts.contains(&(a, b))));
    let within = |group: &[u32], of: &BTreeSet<NodeId>| {
        group.iter().filter(|&&node| of.contains(&NodeId(node))).count()
    };
    let value = |group: &Vec<u32>| {
        let lowest: Vec<bool> = (1..=nodes).map(|node| group.contains(&node)).collect();
        let (votes, here) = (within(group, voters), within(group, current_members));
        (votes, group.len(), group.contains(&leader), here, lowest)
    };
    (0..1u32 << nodes)
        .map(subset)
        .filter(is_clique)
        .filter(|group| 2 * within(group, voters) > voters.len())
        .max_by_key(value)
}

type SelectionCase = (u32, BTreeSet<(u32, u32)>, BTreeSet<NodeId>, BTreeSet<NodeId>, u32);

fn arb_case() -> impl Strategy<Value = SelectionCase> {
    (1u32..=9).prop_flat_map(|nodes| {
        let pair = (1..=nodes, 1..=nodes).prop_filter("two nodes", |(a, b)| a != b);
        let cuts =
            proptest::collection::btree_set(pair, 0..usize::try_from(nodes * 2).unwrap_or(0));
        let cuts = if nodes == 1 { Just(BTreeSet::new()).boxed() } else { cuts.boxed() };
        let some = || proptest::collection::btree_set((1..=nodes).prop_map(NodeId), 0..=9);
        (Just(nodes), cuts, some(), some(), 1..=nodes)
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn member_selection_agrees_with_exhaustive_search(
        (nodes, cuts, voters, current_members, leader) in arb_case()
    ) {
        let chosen = select_members(&matrix_with_cuts(nodes, &cuts), &voters, &current_members, NodeId(leader));
        let forced = brute_force_selection(nodes, &cuts, &voters, &current_members, leader);
        prop_assert_eq!(chosen.as_ref().ok().map(member_ids), forced);
        if let Ok(group) = chosen {
            prop_assert!(group.members.iter().all(|(node, &of)| of == incarnation_of(node.0)));
        }
    }
}

fn both_directions(cuts: &[(u32, u32)]) -> BTreeSet<(u32, u32)> {
    cuts.iter().flat_map(|&(a, b)| [(a, b), (b, a)]).collect()
}

/// Three voters, all present.
fn select_of_three(cuts: &[(u32, u32)], leader: u32) -> Option<Vec<u32>> {
    let chosen = select_members(
        &matrix_with_cuts(3, &both_directions(cuts)),
        &node_set(1..=3),
        &node_set(1..=3),
        NodeId(leader),
    );
    chosen.ok().map(|group| member_ids(&group))
}

#[test]
fn complete_matrix_keeps_all_nodes() {
    assert_eq!(select_of_three(&[], 2), Some(vec![1, 2, 3]));
}

#[test]
fn disconnected_pair_keeps_the_leader() {
    assert_eq!(select_of_three(&[(1, 2)], 1), Some(vec![1, 3]));
    assert_eq!(select_of_three(&[(1, 2)], 2), Some(vec![2, 3]));
}

#[test]
fn tie_between_two_non_leaders_keeps_the_lower_id() {
    assert_eq!(select_of_three(&[(1, 2)], 3), Some(vec![1, 3]));
}

#[test]
fn current_member_is_preferred_to_a_newcomer() {
    let here = node_set([2, 3]);
    let group = select_members(
        &matrix_with_cuts(3, &both_directions(&[(1, 2)])),
        &node_set(1..=3),
        &here,
        NodeId(3),
    )
    .unwrap();
    assert_eq!(member_ids(&group), [2, 3]);
}

#[test]
fn one_way_link_counts_as_disconnected() {
    let cuts = BTreeSet::from([(1, 2)]);
    let group =
        select_members(&matrix_with_cuts(3, &cuts), &node_set(1..=3), &node_set(1..=3), NodeId(1))
            .unwrap();
    assert_eq!(member_ids(&group), [1, 3]);
}

#[test]
fn reaching_an_old_incarnation_counts_as_disconnected() {
    let mut reachability = matrix_with_cuts(3, &BTreeSet::new());
    let row = reachability.rows.get_mut(&NodeId(2)).unwrap();
    row.reachable_peers.insert(NodeId(3), Incarnation { start: StartId(0), ..incarnation_of(3) });
    let group =
        select_members(&reachability, &node_set(1..=3), &node_set(1..=3), NodeId(1)).unwrap();
    assert_eq!(member_ids(&group), [1, 2]);
}

#[test]
fn minority_error_reports_the_missing_votes() {
    let alone = Reachability {
        rows: BTreeMap::from([(NodeId(1), ReachabilityRow::isolated(incarnation_of(1)))]),
    };
    assert_eq!(
        select_members(&alone, &node_set(1..=3), &node_set(1..=3), NodeId(1)),
        Err(SelectionError::NoMajority { members: node_set([1]), votes: 1, needed: 2 })
    );
}

#[test]
fn larger_group_wins_even_without_the_leader() {
    let group = select_members(
        &matrix_with_cuts(5, &both_directions(&[(1, 2), (1, 3), (1, 4)])),
        &node_set(1..=5),
        &node_set(1..=5),
        NodeId(1),
    );
    assert_eq!(member_ids(&group.unwrap()), [2, 3, 4, 5]);
}

#[test]
fn selection_prefers_more_voters_to_more_members() {
    // Node 1 reaches only the voters 2 and 3. Nodes 4 to 7 have no vote.
    let cuts = both_directions(&[(1, 4), (1, 5), (1, 6), (1, 7)]);
    let group =
        select_members(&matrix_with_cuts(7, &cuts), &node_set(1..=3), &node_set(1..=7), NodeId(2))
            .unwrap();
    assert_eq!(member_ids(&group), [1, 2, 3]);
}

#[test]
fn sixty_five_nodes_are_refused() {
    let refused = select_members(
        &matrix_with_cuts(65, &BTreeSet::new()),
        &node_set(1..=65),
        &node_set(1..=65),
        NodeId(1),
    );
    assert_eq!(refused, Err(SelectionError::TooMany(65)));
    let full = select_members(
        &matrix_with_cuts(64, &BTreeSet::new()),
        &node_set(1..=64),
        &node_set(1..=64),
        NodeId(1),
    );
    assert_eq!(full.map(|group| group.votes), Ok(64));
}

/// A three-node matrix in which `observer` has the nodes in `on_probation` on probation, and a view with their previous incarnations.
fn matrix_with_probation(
    observer: u32,
    on_probation: &[u32],
) -> (Reachability, BTreeMap<NodeId, Incarnation>) {
    let mut all = matrix_with_cuts(3, &BTreeSet::new());
    if let Some(row) = all.rows.get_mut(&NodeId(observer)) {
        for &other in on_probation {
            let incarnation =
                row.reachable_peers.remove(&NodeId(other)).expect("it hears everybody");
            row.on_probation.insert(NodeId(other), incarnation);
        }
    }
    let before = |node: u32| Incarnation { boot: BootId(7), ..incarnation_of(node) };
    let view_incarnation =
        |node| if on_probation.contains(&node) { before(node) } else { incarnation_of(node) };
    (all, (1..=3).map(|node| (NodeId(node), view_incarnation(node))).collect())
}

#[test]
fn newcomer_on_probation_stays_out() {
    let (reachability, view) = matrix_with_probation(1, &[3]);
    for leader in 1..=3 {
        let group =
            select_with_probation(&reachability, &node_set(1..=3), &view, NodeId(leader)).unwrap();
        assert_eq!(member_ids(&group), [1, 2]);
    }
}

#[test]
fn node_is_not_excluded_by_the_peers_it_has_on_probation() {
    let (reachability, view) = matrix_with_probation(1, &[2, 3]);
    for leader in 1..=3 {
        let group =
            select_with_probation(&reachability, &node_set(1..=3), &view, NodeId(leader)).unwrap();
        assert_eq!(member_ids(&group), [1, 2, 3]);
    }
}

#[test]
fn current_member_on_probation_is_not_excluded() {
    let (reachability, _) = matrix_with_probation(1, &[3]);
    let view = (1..=3).map(|node| (NodeId(node), incarnation_of(node))).collect();
    let group = select_with_probation(&reachability, &node_set(1..=3), &view, NodeId(2)).unwrap();
    assert_eq!(member_ids(&group), [1, 2, 3]);
}
