//! Resources that cost a node its life, as they could not be stopped there: the next node where
//! they do not stop is left alone, or one broken package would take the cluster down node by node.

use std::collections::BTreeSet;
use std::time::Duration;

use rota_cib::change::{Change, OperationFilter};
use rota_cib::status::{NodeState, OperationRecord, ResourceHistory};
use rota_ids::{NodeId, NodeName, Text, WallTime, leaf};
use serde::{Deserialize, Serialize};

use crate::protocol::entry::OperationResult;
use crate::protocol::level::DISPLACED;

use super::ClusterState;

/// How long a resource that has cost a node costs no other one. What fails after that is another misfortune: a
/// database that hangs twice in a year is recovered twice.
const COUNTS_FOR: Duration = Duration::from_secs(60 * 60);

/// How many nodes a service may cost in that time where a replica waits to take over.
const WITH_A_STANDBY: usize = 2;

/// What a resource that could not be stopped has cost, till somebody cleans up after it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cost {
    /// Nodes that were fenced for it, and where it has not stopped well since: none is fenced for it again.
    nodes: BTreeSet<NodeName>,
    /// When that was; empty when it has stopped well since, wherever.
    lately: Vec<WallTime>,
    /// Nodes that are not fenced though it did not stop there.
    spared: BTreeSet<NodeName>,
}

impl Cost {
    fn is_nothing(&self) -> bool {
        self.nodes.is_empty() && self.lately.is_empty() && self.spared.is_empty()
    }
}

impl ClusterState {
    /// Where a failed stop of which resource costs the node nothing, for it has cost one already. But a service is not
    /// down for it while a replica could take over, be it one that has come back since.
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

    /// A node is proven off: what could not be stopped there has cost it its life. Call it before
    /// the node's history is forgotten.
    pub(super) fn note_what_it_cost(&mut self, node: &NodeName, at: WallTime) {
        let (stuck, spared) = (self.stuck(), self.spared());
        for pair @ (resource, _) in stuck.iter().filter(|(_, place)| place == node) {
            let cost = self.costs.entry(resource.clone()).or_default();
            cost.lately.retain(|cost| counts(*cost, at));
            // Who was spared is off for another reason.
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

    /// Lost nodes on which a stop had failed: when they are proven off, it has cost a node.
    pub(crate) fn lost_with_a_failed_stop(&self) -> impl Iterator<Item = &NodeName> {
        self.lost_nodes().filter_map(|(node, _)| self.name_of(node)).filter(|name| {
            let states = self.cib.status.nodes.iter().filter(|state| state.uname == name.0);
            states
                .flat_map(|state| &state.history)
                .any(|history| failed_to_stop(&history.operations))
        })
    }

    /// What did not stop, and where.
    fn stuck(&self) -> BTreeSet<(Text, NodeName)> {
        let of = |state: &NodeState| {
            let stuck = state.history.iter().filter(|history| failed_to_stop(&history.operations));
            let pair =
                |one: &ResourceHistory| (leaf(&one.id).into(), NodeName(state.uname.clone()));
            stuck.map(pair).collect::<Vec<_>>()
        };
        self.cib.status.nodes.iter().flat_map(of).collect()
    }

    /// Whoever cleans up after a resource has looked into it. Plans forget failures as well, for they
    /// have expired: the next node would be fenced for the same stop, and the next. And they forget all that is
    /// known of it on one node, so that it is looked for there.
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
        // Who looks into it on one node says nothing of a wreck elsewhere, which would be fenced for it.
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

    /// What stops has got over it, save for nodes where it did not. What does not stop, and has cost a node lately,
    /// costs no other one.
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

    /// Whether a replica could take over what did not stop here, and may not as long as nobody has proven it stopped.
    fn is_awaited(&self, node: &NodeName, resource: &str) -> bool {
        self.node_named(node).is_some_and(|member| self.blocks_takeover(member.id, resource))
    }

    /// What older versions have remembered: the names alone. No node was fenced for it where it had not stopped.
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

/// Whether a node was lost for a resource so shortly before that it is the same misfortune.
fn counts(cost: WallTime, at: WallTime) -> bool {
    at.0.saturating_sub(cost.0) < COUNTS_FOR.as_secs().cast_signed()
}

/// Whether the last thing that a resource did on a node was to fail to stop.
fn failed_to_stop(operations: &[OperationRecord]) -> bool {
    let last = operations.iter().filter(|op| op.interval_ms == 0).max_by_key(|op| op.call_id);
    last.is_some_and(|op| op.operation == "stop" && op.has_failed())
}
