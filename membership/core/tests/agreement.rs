//! Tests of `choose`, including a comparison with exhaustive search.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use rota_ids::{BootId, Incarnation, NodeId, StartId};
use rota_membership::{Group, Hearing, NoGroup, Row, choose, choose_warily};

fn life(node: u32) -> Incarnation {
    Incarnation { boot: BootId(u64::from(node) * 100), start: StartId(1) }
}

/// A matrix of nodes 1 to `nodes`, complete except that the first of each `deaf` pair does not receive the second.
fn hearing(nodes: u32, deaf: &BTreeSet<(u32, u32)>) -> Hearing {
    let row = |me: u32| {
        let heard = (1..=nodes).filter(|&other| other != me && !deaf.contains(&(me, other)));
        let hears = heard.map(|other| (NodeId(other), life(other))).collect();
        (NodeId(me), Row { hears, ..Row::deaf(life(me)) })
    };
    Hearing { rows: (1..=nodes).map(row).collect() }
}

fn set(ids: impl IntoIterator<Item = u32>) -> BTreeSet<NodeId> {
    ids.into_iter().map(NodeId).collect()
}

fn ids(group: &Group) -> Vec<u32> {
    group.members.keys().map(|node| node.0).collect()
}

/// Applies the documented rule of `choose` to every subset.
fn by_force(
    nodes: u32,
    deaf: &BTreeSet<(u32, u32)>,
    voters: &BTreeSet<NodeId>,
    present: &BTreeSet<NodeId>,
    leader: u32,
) -> Option<Vec<u32>> {
    let subset =
        |bits: u32| -> Vec<u32> { (1..=nodes).filter(|n| bits >> (n - 1) & 1 == 1).collect() };
    let all_hear_all =
        |group: &Vec<u32>| group.iter().all(|&a| group.iter().all(|&b| !deaf.contains(&(a, b))));
    let within = |group: &[u32], of: &BTreeSet<NodeId>| {
        group.iter().filter(|&&node| of.contains(&NodeId(node))).count()
    };
    let value = |group: &Vec<u32>| {
        let lowest: Vec<bool> = (1..=nodes).map(|node| group.contains(&node)).collect();
        let (votes, here) = (within(group, voters), within(group, present));
        (votes, group.len(), group.contains(&leader), here, lowest)
    };
    (0..1u32 << nodes)
        .map(subset)
        .filter(all_hear_all)
        .filter(|group| 2 * within(group, voters) > voters.len())
        .max_by_key(value)
}

type World = (u32, BTreeSet<(u32, u32)>, BTreeSet<NodeId>, BTreeSet<NodeId>, u32);

fn worlds() -> impl Strategy<Value = World> {
    (1u32..=9).prop_flat_map(|nodes| {
        let pair = (1..=nodes, 1..=nodes).prop_filter("two nodes", |(a, b)| a != b);
        let deaf =
            proptest::collection::btree_set(pair, 0..usize::try_from(nodes * 2).unwrap_or(0));
        let deaf = if nodes == 1 { Just(BTreeSet::new()).boxed() } else { deaf.boxed() };
        let some = || proptest::collection::btree_set((1..=nodes).prop_map(NodeId), 0..=9);
        (Just(nodes), deaf, some(), some(), 1..=nodes)
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn choose_agrees_with_exhaustive_search(
        (nodes, deaf, voters, present, leader) in worlds()
    ) {
        let chosen = choose(&hearing(nodes, &deaf), &voters, &present, NodeId(leader));
        let forced = by_force(nodes, &deaf, &voters, &present, leader);
        prop_assert_eq!(chosen.as_ref().ok().map(ids), forced);
        if let Ok(group) = chosen {
            prop_assert!(group.members.iter().all(|(node, &of)| of == life(node.0)));
        }
    }
}

fn pairs(of: &[(u32, u32)]) -> BTreeSet<(u32, u32)> {
    of.iter().flat_map(|&(a, b)| [(a, b), (b, a)]).collect()
}

/// Three voters, all present.
fn three(deaf: &[(u32, u32)], leader: u32) -> Option<Vec<u32>> {
    let chosen = choose(&hearing(3, &pairs(deaf)), &set(1..=3), &set(1..=3), NodeId(leader));
    chosen.ok().map(|group| ids(&group))
}

#[test]
fn complete_matrix_keeps_all_nodes() {
    assert_eq!(three(&[], 2), Some(vec![1, 2, 3]));
}

#[test]
fn disconnected_pair_keeps_the_leader() {
    assert_eq!(three(&[(1, 2)], 1), Some(vec![1, 3]));
    assert_eq!(three(&[(1, 2)], 2), Some(vec![2, 3]));
}

#[test]
fn tie_between_two_non_leaders_keeps_the_lower_id() {
    assert_eq!(three(&[(1, 2)], 3), Some(vec![1, 3]));
}

#[test]
fn current_member_is_preferred_to_a_newcomer() {
    let here = set([2, 3]);
    let group = choose(&hearing(3, &pairs(&[(1, 2)])), &set(1..=3), &here, NodeId(3)).unwrap();
    assert_eq!(ids(&group), [2, 3]);
}

#[test]
fn one_way_link_counts_as_disconnected() {
    let deaf = BTreeSet::from([(1, 2)]);
    let group = choose(&hearing(3, &deaf), &set(1..=3), &set(1..=3), NodeId(1)).unwrap();
    assert_eq!(ids(&group), [1, 3]);
}

#[test]
fn reaching_an_old_incarnation_counts_as_disconnected() {
    let mut hearing = hearing(3, &BTreeSet::new());
    let row = hearing.rows.get_mut(&NodeId(2)).unwrap();
    row.hears.insert(NodeId(3), Incarnation { start: StartId(0), ..life(3) });
    let group = choose(&hearing, &set(1..=3), &set(1..=3), NodeId(1)).unwrap();
    assert_eq!(ids(&group), [1, 2]);
}

#[test]
fn minority_error_reports_the_missing_votes() {
    let alone = Hearing { rows: BTreeMap::from([(NodeId(1), Row::deaf(life(1)))]) };
    assert_eq!(
        choose(&alone, &set(1..=3), &set(1..=3), NodeId(1)),
        Err(NoGroup::NoMajority { members: set([1]), votes: 1, needed: 2 })
    );
}

#[test]
fn larger_group_wins_even_without_the_leader() {
    let group =
        choose(&hearing(5, &pairs(&[(1, 2), (1, 3), (1, 4)])), &set(1..=5), &set(1..=5), NodeId(1));
    assert_eq!(ids(&group.unwrap()), [2, 3, 4, 5]);
}

#[test]
fn voters_count_before_members() {
    // Node 1 reaches only the voters 2 and 3. Nodes 4 to 7 have no vote.
    let deaf = pairs(&[(1, 4), (1, 5), (1, 6), (1, 7)]);
    let group = choose(&hearing(7, &deaf), &set(1..=3), &set(1..=7), NodeId(2)).unwrap();
    assert_eq!(ids(&group), [1, 2, 3]);
}

#[test]
fn sixty_five_nodes_are_refused() {
    let refused = choose(&hearing(65, &BTreeSet::new()), &set(1..=65), &set(1..=65), NodeId(1));
    assert_eq!(refused, Err(NoGroup::TooMany(65)));
    let full = choose(&hearing(64, &BTreeSet::new()), &set(1..=64), &set(1..=64), NodeId(1));
    assert_eq!(full.map(|group| group.votes), Ok(64));
}

/// A three-node matrix in which `old` has the nodes in `of` on probation, and a view with their previous incarnations.
fn wary(old: u32, of: &[u32]) -> (Hearing, BTreeMap<NodeId, Incarnation>) {
    let mut all = hearing(3, &BTreeSet::new());
    if let Some(row) = all.rows.get_mut(&NodeId(old)) {
        for &other in of {
            let life = row.hears.remove(&NodeId(other)).expect("it hears everybody");
            row.wary.insert(NodeId(other), life);
        }
    }
    let before = |node: u32| Incarnation { boot: BootId(7), ..life(node) };
    let lives = |node| if of.contains(&node) { before(node) } else { life(node) };
    (all, (1..=3).map(|node| (NodeId(node), lives(node))).collect())
}

#[test]
fn newcomer_on_probation_stays_out() {
    let (hearing, view) = wary(1, &[3]);
    for leader in 1..=3 {
        let group = choose_warily(&hearing, &set(1..=3), &view, NodeId(leader)).unwrap();
        assert_eq!(ids(&group), [1, 2]);
    }
}

#[test]
fn node_is_not_excluded_by_the_peers_it_has_on_probation() {
    let (hearing, view) = wary(1, &[2, 3]);
    for leader in 1..=3 {
        let group = choose_warily(&hearing, &set(1..=3), &view, NodeId(leader)).unwrap();
        assert_eq!(ids(&group), [1, 2, 3]);
    }
}

#[test]
fn current_member_on_probation_is_not_excluded() {
    let (hearing, _) = wary(1, &[3]);
    let view = (1..=3).map(|node| (NodeId(node), life(node))).collect();
    let group = choose_warily(&hearing, &set(1..=3), &view, NodeId(2)).unwrap();
    assert_eq!(ids(&group), [1, 2, 3]);
}
