//! Delays activations that depend on a member which the DC has lost but which is still in the committed membership,
//! because that member's resources may be down. This state usually lasts a millisecond, but no new membership is
//! installed while too few nodes have steady heartbeats, even if Raft has a majority.
//!
//! Also delays migrations to a silent member. If it has rebooted, the resource would arrive in a boot that is no member.

use std::collections::{BTreeMap, BTreeSet};

use rota_execution::transition::{Action, Task};
use rota_types::{NodeName, OpKind, strip_instance_suffix};

use super::{MemberHealth, OrderingRelations};
use crate::planner::ordering::is_activation;
use crate::state::ClusterState;

/// What has to wait for the members that the DC does not reach.
pub(super) struct LostDependencies<'a> {
    /// Maps each resource that is ordered after a resource on a lost member to that member's name.
    dependents: BTreeMap<&'a str, &'a NodeName>,
    silent: BTreeSet<&'a NodeName>,
}

impl<'a> LostDependencies<'a> {
    pub fn new(
        health: &MemberHealth,
        relations: &'a OrderingRelations,
        state: &'a ClusterState,
    ) -> Self {
        let members = health.lost.iter().filter(|node| state.view.members.contains_key(node));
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
        Self {
            dependents,
            silent: health.silent.iter().filter_map(|id| state.name_of(*id)).collect(),
        }
    }

    /// The member that blocks `action`, because the action depends on it or on a resource there.
    pub fn blocking_node(&self, action: &Action) -> Option<&NodeName> {
        let Task::Resource(op) = &action.task else { return None };
        // Do not delay `migrate_from`: the resource has already arrived on its target node.
        let is_activation = is_activation(op.kind()) && op.kind() != OpKind::MigrateFrom;
        let target = op.migrate_target.as_ref().filter(|_| op.kind() == OpKind::MigrateTo);
        let silent_target = target.and_then(|name| self.silent.get(name));
        silent_target.or(self.dependents.get(op.primitive_id()).filter(|_| is_activation)).copied()
    }
}
