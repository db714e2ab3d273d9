//! Limits fencing for failed stops. Once a resource has caused one fencing, the next node on which it fails to stop is
//! spared. Otherwise one broken package would take down the cluster node by node.

use std::collections::BTreeSet;
use std::time::Duration;

use rota_cib::change::{Change, OperationFilter};
use rota_cib::status::{NodeState, OperationRecord, ResourceHistory};
use rota_ids::{NodeId, NodeName, Text, WallTime, leaf};
use serde::{Deserialize, Serialize};

use crate::protocol::entry::OperationResult;
use crate::protocol::level::DISPLACED;

use super::ClusterState;

/// How long a resource causes no further fencing. A later failure is a separate incident, and is recovered again.
const COUNTS_FOR: Duration = Duration::from_secs(60 * 60);

/// How many nodes may be fenced for one resource in that time if a replica is waiting to take over.
const WITH_A_STANDBY: usize = 2;

/// The fencing that a resource's failed stops have caused since its last cleanup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cost {
    /// Nodes that were fenced for it and have not stopped it successfully since. They are not fenced for it again.
    nodes: BTreeSet<NodeName>,
    /// The times of recent fencing; cleared by a successful stop on any node.
    lately: Vec<WallTime>,
    /// Nodes that are not fenced although the stop failed there.
    spared: BTreeSet<NodeName>,
}

impl Cost {
    fn is_nothing(&self) -> bool {
        self.nodes.is_empty() && self.lately.is_empty() && self.spared.is_empty()
    }
}

impl ClusterState {
    /// The resources and nodes for which a failed stop causes no fencing. A node is still fenced if that lets a replica
    /// take over, even one that has returned since.
    pub fn spared(&self) -> BTreeSet<(Text, NodeName)> {
        let of = |(resource, cost): (&Text, &Cost)| {
            let may_cost = |node: &NodeName| {
                cost.lately.len() < WITH_A_STANDBY
                    && !cost.nodes.contains(node)
                    && self.is_awaited(node, resource)
            };
            let spared = cost.spared.iter().filter(|node| !may_cost(node));
            spared.map(|node| (resource.clone(), node.clone())).collect::<Vec<_>>()
        };
        self.costs.iter().flat_map(of).collect()
    }

    /// Attributes a node's fencing to the resources that failed to stop there. Call it before the node's history is
    /// deleted.
    pub(super) fn note_what_it_cost(&mut self, node: &NodeName, at: WallTime) {
        let (stuck, spared) = (self.stuck(), self.spared());
        for pair @ (resource, _) in stuck.iter().filter(|(_, place)| place == node) {
            let cost = self.costs.entry(resource.clone()).or_default();
            cost.lately.retain(|cost| counts(*cost, at));
            // A spared node was fenced for another reason.
            if !spared.contains(pair) {
                cost.lately.push(at);
            }
            cost.nodes.insert(node.clone());
            // It may have failed everywhere at once.
            let same = stuck.iter().filter(|(other, place)| other == resource && place != node);
            cost.spared.extend(same.map(|(_, place)| place.clone()));
        }
        self.costs.retain(|_, cost| {
            cost.spared.remove(node);
            !cost.is_nothing()
        });
    }

    /// The lost nodes with a failed stop, to which their fencing will be attributed.
    pub(crate) fn lost_with_a_failed_stop(&self) -> impl Iterator<Item = &NodeName> {
        self.lost_nodes().filter_map(|(node, _)| self.name_of(node)).filter(|name| {
            let states = self.cib.status.nodes.iter().filter(|state| state.uname == name.0);
            states
                .flat_map(|state| &state.history)
                .any(|history| failed_to_stop(&history.operations))
        })
    }

    /// The resources and nodes with a failed stop.
    fn stuck(&self) -> BTreeSet<(Text, NodeName)> {
        let of = |state: &NodeState| {
            let stuck = state.history.iter().filter(|history| failed_to_stop(&history.operations));
            let pair =
                |one: &ResourceHistory| (leaf(&one.id).into(), NodeName(state.uname.clone()));
            stuck.map(pair).collect::<Vec<_>>()
        };
        self.cib.status.nodes.iter().flat_map(of).collect()
    }

    /// Resets a resource's record after a manual cleanup. Expired failures and automatic reprobes do not reset it, or
    /// node after node would be fenced for the same stop.
    pub(super) fn forgive(&mut self, change: &Change) {
        let Change::ForgetOperations { resource, node, filter } = change else { return };
        let is_by_hand = match filter {
            OperationFilter::All => node.is_none() || self.level() < DISPLACED,
            OperationFilter::Failed => true,
            OperationFilter::FailuresOf { operation, .. } => operation == "stop",
            OperationFilter::Failures | OperationFilter::Repeated { .. } => false,
        };
        if !is_by_hand {
            return;
        }
        // A cleanup on one node must not cause fencing for a failed stop on another.
        let name = node.as_ref().and_then(|id| self.name_of(NodeId(id.parse().ok()?))).cloned();
        if let Some(cost) = self.costs.get_mut(leaf(resource))
            && let Some(name) = name
        {
            cost.nodes.remove(&name);
            cost.spared.remove(&name);
            cost.lately.clear();
        } else {
            self.costs.remove(leaf(resource));
        }
    }

    /// Updates a resource's record after a stop. A success resets it, except for other nodes with a failed stop. A
    /// failure spares the node if the resource has recently caused a fencing.
    pub(crate) fn record_stop_result(&mut self, result: &OperationResult, at: WallTime) {
        let (resource, node) = (leaf(&result.resource), &result.node);
        if result.record.operation != "stop" {
            return;
        }
        let Some(mut cost) = self.costs.remove(resource) else { return };
        if result.is_unexpected() {
            if cost.nodes.contains(node) || cost.lately.iter().any(|cost| counts(*cost, at)) {
                cost.spared.insert(node.clone());
            }
        } else {
            cost.nodes.remove(node);
            cost.spared.remove(node);
            cost.lately.clear();
        }
        if !cost.is_nothing() {
            self.costs.insert(resource.into(), cost);
        }
    }

    /// Whether the failed stop on this node keeps a replica from taking over.
    fn is_awaited(&self, node: &NodeName, resource: &str) -> bool {
        self.node_named(node).is_some_and(|member| self.blocks_takeover(member.id, resource))
    }

    /// Converts the format of older releases, which has only resource names. They spared every node with a failed stop.
    pub(super) fn recall_what_it_cost(mut self) -> Self {
        let costly = std::mem::take(&mut self.costly);
        for (resource, node) in self.stuck() {
            if costly.contains(&resource) {
                self.costs.entry(resource).or_default().spared.insert(node);
            }
        }
        self
    }
}

/// Whether a fencing is recent enough to belong to the same incident.
fn counts(cost: WallTime, at: WallTime) -> bool {
    at.0.saturating_sub(cost.0) < COUNTS_FOR.as_secs().cast_signed()
}

/// Whether the last non-recurring operation is a failed stop.
fn failed_to_stop(operations: &[OperationRecord]) -> bool {
    let last = operations.iter().filter(|op| op.interval_ms == 0).max_by_key(|op| op.call_id);
    last.is_some_and(|op| op.operation == "stop" && op.has_failed())
}
