//! The choice of voters, for every combination of votes and online nodes.

use std::collections::BTreeSet;

use rota_membership::voters::{VoteCandidate, VotePolicy, choose_voters};
use rota_types::NodeId;

const LEADER: NodeId = NodeId(1);

fn policy(shrinks: bool) -> VotePolicy {
    let mut policy = VotePolicy::new(7);
    policy.shrinks = shrinks;
    policy
}

fn online(nodes: u32) -> Vec<VoteCandidate> {
    (1..=nodes).map(|id| VoteCandidate::new(NodeId(id), true, true)).collect()
}

fn ids(voters: &BTreeSet<NodeId>) -> Vec<u32> {
    voters.iter().map(|it| it.0).collect()
}

/// The number of further failures among the online voters that leave a majority.
fn tolerated(candidates: &[VoteCandidate], voters: &BTreeSet<NodeId>) -> Option<usize> {
    let online = candidates.iter().filter(|it| it.is_online && voters.contains(&it.node));
    online.count().checked_sub(voters.len() / 2 + 1)
}

#[test]
fn a_change_of_voters_is_final_and_never_tolerates_fewer_failures() {
    let mut checked = 0;
    for (others, shrinks) in (2..=8).flat_map(|others| [(others, false), (others, true)]) {
        for combination in 0..3_u32.pow(others) {
            let other = |index: u32| {
                let kind = combination / 3_u32.pow(index) % 3;
                let mut node = VoteCandidate::new(NodeId(index + 2), kind != 0, kind != 1);
                node.site = Some(["a", "b"][index as usize % 2].into());
                node
            };
            let mut candidates = online(1);
            candidates.extend((0..others).map(other));
            let before = candidates.iter().filter(|it| it.is_voter).map(|it| it.node).collect();
            let Some(spare) = tolerated(&candidates, &before).filter(|_| before.len() <= 7) else {
                continue;
            };
            let after = choose_voters(&candidates, Some(LEADER), policy(shrinks));
            assert!(after.len() % 2 == 1 && after.len() >= 3 && after.contains(&LEADER));
            assert!(tolerated(&candidates, &after) >= Some(spare), "{candidates:?}");
            candidates.iter_mut().for_each(|it| it.is_voter = after.contains(&it.node));
            candidates.retain(|it| it.is_voter || it.is_online);
            assert_eq!(
                choose_voters(&candidates, Some(LEADER), policy(shrinks)),
                after,
                "{candidates:?}"
            );
            checked += 1;
        }
    }
    assert!(checked > 10_000, "{checked}");
}

#[test]
fn ranked_nodes_vote_first_and_the_rest_is_spread_over_the_sites() {
    let mut four = online(4);
    assert_eq!(ids(&choose_voters(&four, None, policy(false))), [1, 2, 3]);
    four[3].rank = Some(0);
    assert_eq!(ids(&choose_voters(&four, None, policy(false))), [1, 2, 4]);
    four[3].is_online = false;
    assert_eq!(ids(&choose_voters(&four, None, policy(false))), [1, 2, 3]);

    let mut twelve = online(12);
    for (index, node) in twelve.iter_mut().enumerate() {
        node.site = Some(["a", "b", "c"][index / 4].into());
    }
    assert_eq!(ids(&choose_voters(&twelve, None, policy(false))), [1, 2, 3, 5, 6, 9, 10]);
}

#[test]
fn the_number_of_voters_follows_the_options() {
    let count = |policy: VotePolicy| {
        [1, 2, 3, 4, 5, 6, 9].map(|nodes| policy.voter_count(nodes, nodes.min(4)))
    };
    assert_eq!(count(policy(false)), [1, 2, 3, 3, 5, 5, 7]);
    assert_eq!(count(policy(true)), [1, 2, 3, 3, 3, 3, 3]);
    let mut even = policy(false);
    even.is_odd = false;
    assert_eq!(count(even), [1, 2, 3, 4, 5, 6, 7]);
}
