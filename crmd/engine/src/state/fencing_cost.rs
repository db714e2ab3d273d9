//! Limits fencing for failed stops. Once a resource has caused one fencing, the next node on which it fails to stop is
//! not fenced. Otherwise one broken package would take down the cluster node by node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_cib::Cib;
use rota_cib::change::{Change, OperationFilter};
use rota_cib::status::{NodeState, OperationRecord, ResourceHistory};
use rota_execution::executor::OperationResult;
use rota_types::{NodeId, NodeName, OpKind, Text, WallTime, strip_instance_suffix};
use serde::{Deserialize, Serialize};

use super::roster::Directory;

/// How long after causing a fencing a resource causes no further fencing. A later failed stop is a separate incident,
/// and is recovered by fencing again.
const INCIDENT_WINDOW: Duration = Duration::from_secs(60 * 60);

/// How many nodes may be fenced for one resource within [`INCIDENT_WINDOW`] if a replica waits to take over.
const TAKEOVER_FENCINGS_MAX: usize = 2;

/// The fencing that a resource's failed stops have caused since its last cleanup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FencingCost {
    /// Nodes that were fenced for this resource and have not stopped it successfully since. They are not fenced for
    /// this resource again.
    #[serde(rename = "nodes")]
    fenced_nodes: BTreeSet<NodeName>,
    /// The times of recent fencing; cleared by a successful stop on any node.
    #[serde(rename = "lately")]
    recent_fencing_times: Vec<WallTime>,
    /// Nodes that are not fenced although the stop failed there.
    #[serde(rename = "spared")]
    exempt_nodes: BTreeSet<NodeName>,
}

impl FencingCost {
    fn is_empty(&self) -> bool {
        self.fenced_nodes.is_empty()
            && self.recent_fencing_times.is_empty()
            && self.exempt_nodes.is_empty()
    }
}

/// The fencing that failed stops have caused.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct FencingCosts {
    by_resource: BTreeMap<Text, FencingCost>,
}

impl FencingCosts {
    pub fn is_empty(&self) -> bool {
        self.by_resource.is_empty()
    }

    /// The configured resources whose failed stops have caused fencing.
    pub fn configured_resources(&self, cib: &Cib) -> BTreeSet<Text> {
        let limited = self.by_resource.iter().filter(|(_, cost)| !cost.is_empty()).map(|it| it.0);
        limited.filter(|id| cib.config.top_level_resource(id).is_some()).cloned().collect()
    }

    pub fn remove(&mut self, resource: &Text) {
        self.by_resource.remove(resource);
    }

    /// The (resource, node) pairs for which a failed stop causes no fencing. A node is still fenced if that lets a
    /// replica take over, even a replica that came back after the failure.
    pub fn exemptions(
        &self,
        blocks_takeover: impl Fn(&NodeName, &str) -> bool,
    ) -> BTreeSet<(Text, NodeName)> {
        let exempt = |(resource, cost): (&Text, &FencingCost)| {
            let may_fence = |node: &NodeName| {
                cost.recent_fencing_times.len() < TAKEOVER_FENCINGS_MAX
                    && !cost.fenced_nodes.contains(node)
                    && blocks_takeover(node, resource)
            };
            let spared = cost.exempt_nodes.iter().filter(|node| !may_fence(node));
            spared.map(|node| (resource.clone(), node.clone())).collect::<Vec<_>>()
        };
        self.by_resource.iter().flat_map(exempt).collect()
    }

    /// Attributes a node's fencing to the resources that failed to stop there.
    pub fn record_fencing(
        &mut self,
        node: &NodeName,
        cib: &Cib,
        exemptions: &BTreeSet<(Text, NodeName)>,
        at: WallTime,
    ) {
        let failed = failed_stops(cib);
        for pair @ (resource, _) in failed.iter().filter(|(_, failed_node)| failed_node == node) {
            let cost = self.by_resource.entry(resource.clone()).or_default();
            cost.recent_fencing_times.retain(|cost| is_recent(*cost, at));
            // Do not count the fencing of an exempt node, which must have had another reason.
            if !exemptions.contains(pair) {
                cost.recent_fencing_times.push(at);
            }
            cost.fenced_nodes.insert(node.clone());
            // Exempt the other nodes where the stop has failed, because it may have failed everywhere at once.
            let same = failed
                .iter()
                .filter(|(other, failed_node)| other == resource && failed_node != node);
            cost.exempt_nodes.extend(same.map(|(_, failed_node)| failed_node.clone()));
        }
        self.by_resource.retain(|_, cost| {
            cost.exempt_nodes.remove(node);
            !cost.is_empty()
        });
    }

    /// Resets a resource's record after a manual cleanup. Expired failures and automatic reprobes do not reset it, or
    /// node after node would be fenced for the same stop.
    pub(super) fn on_cleanup(&mut self, change: &Change, directory: Directory<'_>) {
        let Change::ForgetOperations { resource, node, filter } = change else { return };
        let is_manual = match filter {
            OperationFilter::All => node.is_none(),
            OperationFilter::Failed => true,
            OperationFilter::FailuresOf { operation, .. } => {
                OpKind::from_name(operation) == OpKind::Stop
            }
            OperationFilter::Failures | OperationFilter::Repeated { .. } => false,
        };
        if !is_manual {
            return;
        }
        // A cleanup on one node must not cause fencing for a failed stop on another.
        let name =
            node.as_ref().and_then(|id| directory.name_of(NodeId(id.parse().ok()?))).cloned();
        if let Some(cost) = self.by_resource.get_mut(strip_instance_suffix(resource))
            && let Some(name) = name
        {
            cost.fenced_nodes.remove(&name);
            cost.exempt_nodes.remove(&name);
            cost.recent_fencing_times.clear();
        } else {
            self.by_resource.remove(strip_instance_suffix(resource));
        }
    }

    /// Updates a resource's fencing record after a stop. A success resets it, except for other nodes with a failed
    /// stop. A failure exempts the node from fencing if the resource has recently caused a fencing.
    pub fn record_stop_result(&mut self, result: &OperationResult, at: WallTime) {
        let (resource, node) = (strip_instance_suffix(&result.resource), &result.node);
        if result.record.kind() != OpKind::Stop {
            return;
        }
        let Some(mut cost) = self.by_resource.remove(resource) else { return };
        if result.is_unexpected() {
            if cost.fenced_nodes.contains(node)
                || cost.recent_fencing_times.iter().any(|cost| is_recent(*cost, at))
            {
                cost.exempt_nodes.insert(node.clone());
            }
        } else {
            cost.fenced_nodes.remove(node);
            cost.exempt_nodes.remove(node);
            cost.recent_fencing_times.clear();
        }
        if !cost.is_empty() {
            self.by_resource.insert(resource.into(), cost);
        }
    }
}

/// The resources and nodes with a failed stop.
fn failed_stops(cib: &Cib) -> BTreeSet<(Text, NodeName)> {
    let on_node = |state: &NodeState| {
        let failed = state.history.iter().filter(|history| failed_to_stop(&history.operations));
        let pair = |history: &ResourceHistory| {
            (strip_instance_suffix(&history.id).into(), NodeName(state.uname.clone()))
        };
        failed.map(pair).collect::<Vec<_>>()
    };
    cib.status.nodes.iter().flat_map(on_node).collect()
}

/// Whether a fencing is recent enough to belong to the same incident.
fn is_recent(fenced_at: WallTime, now: WallTime) -> bool {
    now.0.saturating_sub(fenced_at.0) < INCIDENT_WINDOW.as_secs().cast_signed()
}

/// Whether the last non-recurring operation is a failed stop.
pub(super) fn failed_to_stop(operations: &[OperationRecord]) -> bool {
    let last = operations.iter().filter(|op| op.interval_ms == 0).max_by_key(|op| op.call_id);
    last.is_some_and(|op| op.kind() == OpKind::Stop && op.has_failed())
}
