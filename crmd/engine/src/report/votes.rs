//! Warnings about the number of votes, offline witnesses and the tie-breaker.

pub use rota_status::votes::*;

use super::warning::Warning;
use super::{NodeCondition, NodeReport};
use crate::protocol::quorum_device::DeviceHealth;
use crate::status_snapshot::StatusSnapshot;

/// The pair's tie-breaker, and what each reachable node reports about it.
pub(super) fn tie_breaker_report(snapshot: &StatusSnapshot) -> Option<TieBreakerReport> {
    let device = snapshot.state.quorum_device()?;
    let health = |node| {
        Some((
            snapshot.state.name_of(node)?.clone(),
            snapshot.replicas.get(&node)?.quorum_device.clone()?,
        ))
    };
    Some(TieBreakerReport {
        store: device.store.to_string().into(),
        nodes: device.nodes.into_iter().filter_map(health).collect(),
    })
}

pub(super) fn tie_breaker_warnings(report: &TieBreakerReport) -> impl Iterator<Item = Warning> {
    report.nodes.iter().filter_map(|(node, health)| {
        let DeviceHealth::Failed(reason) = health else { return None };
        Some(Warning::TieBreakerUnusable {
            node: node.clone(),
            store: report.store.clone(),
            reason: reason.clone(),
        })
    })
}

pub(super) fn warnings(nodes: &[NodeReport], has_quorum: bool) -> Vec<Warning> {
    let votes = nodes.iter().filter(|node| node.votes).count();
    let mut warnings: Vec<Warning> =
        even_votes_warning(votes).map(|_| Warning::EvenVotes { votes }).into_iter().collect();
    let is_offline_witness =
        |node: &&NodeReport| node.witness && node.state == NodeCondition::Offline;
    warnings.extend(nodes.iter().filter(is_offline_witness).map(|node| {
        let name = &node.name;
        if !has_quorum {
            return Warning::WitnessNeeded { node: name.clone() };
        }
        Warning::WitnessOffline { node: name.clone() }
    }));
    warnings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(count: u32, witness: Option<NodeCondition>) -> Vec<NodeReport> {
        let node = |id: u32| {
            let state = witness.filter(|_| id == count);
            let (name, incarnation) = (format!("n{id}").as_str().into(), None);
            let witness = state.is_some();
            let state = state.unwrap_or(NodeCondition::Online);
            NodeReport { id, name, state, votes: true, incarnation, witness, watchdog_s: None }
        };
        (1..=count).map(node).collect()
    }

    #[test]
    fn an_even_number_of_votes_gets_a_warning_with_a_remedy() {
        for count in 1..=7 {
            let found = warnings(&nodes(count, None), true);
            assert_eq!(found.len(), usize::from(count % 2 == 0), "{count}: {found:?}");
            assert!(found.iter().all(|one| one.to_string().contains("--witness")), "{found:?}");
        }
    }

    #[test]
    fn only_an_offline_witness_gets_a_warning() {
        assert!(warnings(&nodes(3, Some(NodeCondition::Standby)), true).is_empty());
        for (has_quorum, word) in [(true, "resources are unaffected"), (false, "start it")] {
            let found = warnings(&nodes(3, Some(NodeCondition::Offline)), has_quorum);
            assert!(found.len() == 1 && found[0].to_string().contains(word), "{found:?}");
        }
    }
}
