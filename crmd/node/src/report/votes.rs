//! Warnings about the number of votes and offline witnesses.

use rota_ids::Text;
pub use rota_status::votes::*;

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
    fn only_an_offline_witness_gets_a_warning() {
        assert!(warnings(&nodes(3, Some(NodeCondition::Standby)), true).is_empty());
        for (quorum, word) in [(true, "resources are unaffected"), (false, "start it")] {
            let found = warnings(&nodes(3, Some(NodeCondition::Offline)), quorum);
            assert!(found.len() == 1 && found[0].contains(word), "{found:?}");
        }
    }
}
