//! What the number of votes means, and a witness that is away.

use rota_ids::Text;
use rota_replica::limits::VOTERS_MAX;

use super::{NodeCondition, NodeReport};

/// What people should know of the votes.
pub(super) fn warnings(nodes: &[NodeReport], quorum: bool) -> Vec<Text> {
    let votes = nodes.iter().filter(|node| node.votes).count();
    let mut warnings: Vec<Text> = even(votes).into_iter().collect();
    let away = |node: &&NodeReport| node.witness && node.state == NodeCondition::Offline;
    warnings.extend(nodes.iter().filter(away).map(|node| {
        let name = &node.name;
        if !quorum {
            return Text::from(format!("the witness {name} is offline, and its vote is needed: start it"));
        }
        Text::from(format!(
            "the witness {name} is offline: resources are unaffected, but its vote will be missing if another node \
             is lost. Start it, or replace it: 'rota cluster node remove {name}', then 'rota cluster join … \
             --witness' on another host"
        ))
    }));
    warnings
}

/// How many of so many nodes vote.
pub const fn voters(nodes: usize) -> usize {
    if nodes < VOTERS_MAX { nodes } else { VOTERS_MAX }
}

/// How many votes decide in a cluster of so many nodes.
pub const fn majority(nodes: usize) -> usize {
    voters(nodes) / 2 + 1
}

/// What an even number of votes costs, and the way out; none for an odd one.
pub fn even(votes: usize) -> Option<Text> {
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

    fn nodes(count: u32, witness: Option<NodeCondition>) -> Vec<NodeReport> {
        let node = |id: u32| {
            let state = witness.filter(|_| id == count);
            let (name, life) = (format!("n{id}").as_str().into(), None);
            let witness = state.is_some();
            let state = state.unwrap_or(NodeCondition::Online);
            NodeReport { id, name, state, votes: true, life, witness, watchdog_s: None }
        };
        (1..=count).map(node).collect()
    }

    #[test]
    fn an_even_number_of_votes_is_told_with_the_way_out() {
        for count in 1..=7 {
            let found = warnings(&nodes(count, None), true);
            assert_eq!(found.len(), usize::from(count % 2 == 0), "{count}: {found:?}");
            assert!(found.iter().all(|one| one.contains("--witness")), "{found:?}");
        }
    }

    /// Of nine nodes five were said to decide.
    #[test]
    fn beyond_the_seventh_nobody_votes() {
        assert_eq!([1, 2, 3, 4, 7, 8, 9].map(majority), [1, 2, 2, 3, 4, 4, 4]);
    }

    #[test]
    fn a_witness_is_missed_only_when_it_is_away() {
        assert!(warnings(&nodes(3, Some(NodeCondition::Standby)), true).is_empty());
        for (quorum, word) in [(true, "resources are unaffected"), (false, "start it")] {
            let found = warnings(&nodes(3, Some(NodeCondition::Offline)), quorum);
            assert!(found.len() == 1 && found[0].contains(word), "{found:?}");
        }
    }
}
