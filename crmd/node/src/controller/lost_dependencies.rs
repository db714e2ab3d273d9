//! Delays activations that depend on a member which the DC has lost but which is still in the committed membership,
//! because that member's resources may be down. This state usually lasts a millisecond, but no new membership is
//! installed while too few nodes have steady heartbeats, even if Raft has a majority.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{NodeId, NodeName, OpKind, strip_instance_suffix};
use rota_transition::{Action, Task};

use super::OrderingRelations;
use crate::planner::ordering::is_activation;
use crate::state::ClusterState;

/// Maps each resource that is ordered after a resource on a lost member to that member's name.
pub(super) struct LostDependencies<'a>(BTreeMap<&'a str, &'a NodeName>);

impl<'a> LostDependencies<'a> {
    pub fn new(
        lost: &BTreeSet<NodeId>,
        relations: &'a OrderingRelations,
        state: &'a ClusterState,
    ) -> Self {
        let members = lost.iter().filter(|node| state.view.members.contains_key(node));
        let mut dependents = BTreeMap::new();
        for (id, node) in members.filter_map(|id| Some((*id, state.name_of(*id)?))) {
            for resource in state.services_on(id) {
                dependents.extend(
                    relations
                        .ordered_after(strip_instance_suffix(resource))
                        .map(|it| (it.as_str(), node)),
                );
            }
        }
        Self(dependents)
    }

    /// The lost member that blocks `action`, because the action depends on a resource there.
    pub fn blocking_node(&self, action: &Action) -> Option<&NodeName> {
        let Task::Resource(op) = &action.task else { return None };
        // Do not delay `migrate_from`: the resource has already arrived on its target node.
        let is_activation = is_activation(op.kind()) && op.kind() != OpKind::MigrateFrom;
        self.0.get(op.primitive_id()).copied().filter(|_| is_activation)
    }
}
