//! Warnings about the number of votes and offline witnesses.

use rota_ids::Text;
use rota_replica::limits::VOTERS_MAX;

use super::{NodeCondition, NodeReport};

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

/// The number of voters in a cluster of this size.
pub const fn voters(nodes: usize) -> usize {
    if nodes < VOTERS_MAX { nodes } else { VOTERS_MAX }
}

/// The votes needed for quorum in a cluster of this size.
pub const fn majority(nodes: usize) -> usize {
    voters(nodes) / 2 + 1
}

/// The warning for an even number of votes, with its remedy.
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
    fn an_even_number_of_votes_gets_a_warning_with_a_remedy() {
        for count in 1..=7 {
            let found = warnings(&nodes(count, None), true);
            assert_eq!(found.len(), usize::from(count % 2 == 0), "{count}: {found:?}");
            assert!(found.iter().all(|one| one.contains("--witness")), "{found:?}");
        }
    }

    #[test]
    fn the_majority_counts_at_most_seven_voters() {
        assert_eq!([1, 2, 3, 4, 7, 8, 9].map(majority), [1, 2, 2, 3, 4, 4, 4]);
    }

    #[test]
    fn only_an_offline_witness_gets_a_warning() {
        assert!(warnings(&nodes(3, Some(NodeCondition::Standby)), true).is_empty());
        for (quorum, word) in [(true, "resources are unaffected"), (false, "start it")] {
            let found = warnings(&nodes(3, Some(NodeCondition::Offline)), quorum);
            assert!(found.len() == 1 && found[0].contains(word), "{found:?}");
        }
    }
}
