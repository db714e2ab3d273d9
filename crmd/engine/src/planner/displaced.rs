//! Moves the addresses that have opted in away from suspect nodes.
//!
//! The scheduler is shown such an address as stopped on the suspect, and banned from it. The instance table keeps the
//! truth, so when the node is reachable again the address is active twice, and is recovered as any resource is then.

use std::collections::BTreeSet;

use rota_cib::constraint::{Constraint, Location};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::Resource;
use rota_cib::{Cib, Score};
use rota_execution::transition::{Graph, Task};
use rota_scheduler::definitions::Definitions;
use rota_scheduler::observed::{Observations, ObservedInstance, ProbeNeed};
use rota_types::{NodeId, NodeName, OpKind, Text};

use crate::state::ClusterState;

/// The addresses that may be active on a silent or lost node, and do not wait for it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct DisplacedAddresses {
    addresses: BTreeSet<Text>,
    /// The members that are silent; none unless one of them may have such an address.
    suspects: Vec<(NodeId, NodeName)>,
}

impl DisplacedAddresses {
    /// `silent` are the members whose heartbeats do not arrive.
    pub fn find(silent: &BTreeSet<NodeId>, state: &ClusterState) -> Self {
        let absent = || silent.iter().copied().chain(state.lost_nodes().map(|(node, _)| node));
        if absent().next().is_none() {
            return Self::default();
        }
        let table = state.instance_table();
        let may_have = |node: NodeId, address: &Text| {
            table.rows_of(address).any(|(key, row)| key.node == node && row.may_be_active())
        };
        let mut addresses = rota_cib::validate::movable_addresses(&state.cib.config);
        // Nothing could stop the duplicate on a node in maintenance.
        let is_in_maintenance = |node: NodeId| {
            state
                .name_of(node)
                .is_some_and(|name| rota_cib::query::is_in_maintenance(&state.cib, name))
        };
        addresses.retain(|address| {
            let mut holders = absent().filter(|node| may_have(*node, address)).peekable();
            holders.peek().is_some() && !holders.any(is_in_maintenance)
        });
        let is_needed =
            silent.iter().any(|node| addresses.iter().any(|address| may_have(*node, address)));
        let suspects = silent
            .iter()
            .filter(|_| is_needed)
            .filter_map(|node| Some((*node, state.name_of(*node)?.clone())));
        Self { suspects: suspects.collect(), addresses }
    }

    /// The silent members that the DC does not wait for.
    pub fn suspects(&self) -> impl Iterator<Item = NodeId> {
        self.suspects.iter().map(|(node, _)| *node)
    }

    pub fn contains(&self, resource: &str) -> bool {
        self.addresses.contains(resource)
    }

    pub fn is_empty(&self) -> bool {
        self.addresses.is_empty()
    }

    /// Rewrites the scheduler's input.
    pub(super) fn project(
        &self,
        cib: &mut Cib,
        observed: &mut Observations,
        definitions: &mut Definitions,
    ) {
        for address in &self.addresses {
            // The suspect may be lost before the address has started elsewhere.
            require_only_quorum(cib, address);
            for (_, node) in &self.suspects {
                let states = cib.status.nodes.iter_mut().filter(|it| it.uname == node.0);
                states.for_each(|state| state.history.retain(|it| it.id != *address));
                let stopped =
                    ObservedInstance { probe: ProbeNeed::Never, ..ObservedInstance::default() };
                observed.entry(node.0.clone()).or_default().insert(address.clone(), stopped);
                definitions.active.retain(|it| it.instance != *address || it.node != node.0);
                cib.config.constraints.push(Constraint::Location(Location {
                    id: format!("{address}-avoids-suspect-{node}").into(),
                    rsc: Some(address.clone()),
                    node: Some(node.0.clone()),
                    score: Some(Score::NEG_INFINITY),
                    discovery: Some("never".into()),
                    ..Location::default()
                }));
            }
        }
    }

    /// Tells the agents that the suspect may still answer for the address, so that they skip their duplicate check.
    pub(super) fn mark_starts(&self, graph: &mut Graph) {
        let flag: (Text, Text) = ("CRM_meta_before_fencing".into(), "true".into());
        for action in graph.actions.iter_mut().take_while(|_| !self.suspects.is_empty()) {
            if let Task::Resource(op) = &mut action.task
                && op.kind() == OpKind::Start
                && self.contains(&op.resource)
                && !op.meta.contains(&flag)
            {
                op.meta.push(flag.clone());
            }
        }
    }
}

fn require_only_quorum(cib: &mut Cib, address: &Text) {
    let pair =
        NvPair { name: Some("requires".into()), value: Some("quorum".into()), ..NvPair::default() };
    let set = NvSet { score: Some(Score::INFINITY), pairs: vec![pair], ..NvSet::default() };
    for resource in cib.config.resources.iter_mut() {
        if let Resource::Primitive(primitive) = resource
            && primitive.id == *address
        {
            primitive.meta.insert(0, set.clone());
        }
    }
}
