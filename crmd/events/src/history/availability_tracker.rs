//! Tracks resource availability from operation results.

use std::collections::BTreeMap;

use rota_cib::Cib;
use rota_cib::status::{CANCELLED, DONE, NodeState, normalize_degraded_rc};
use rota_scheduler::services::{Demand, Demands};
use rota_status::history::Operation;
use rota_types::{NodeName, Text, strip_instance_suffix};

/// Tracks the role of each active instance, keyed by resource and then by instance and node.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AvailabilityTracker(BTreeMap<Text, BTreeMap<(Text, NodeName), Role>>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    Active,
    Promoted,
}

/// A change of a resource's availability.
#[derive(Clone, Debug, PartialEq)]
pub struct AvailabilityChange {
    /// The resource.
    pub resource: Text,
    /// Whether the resource is now available.
    pub is_available: bool,
}

impl AvailabilityTracker {
    /// Builds the state from the operation history of the member nodes.
    pub fn from_cib(cib: &Cib, is_member: impl Fn(&str) -> bool) -> Self {
        let mut services = Self::default();
        for node in cib.status.nodes.iter().filter(|node| is_member(&node.uname)) {
            services.replay_node_history(node);
        }
        services
    }

    fn replay_node_history(&mut self, node: &NodeState) {
        let name = NodeName::from(node.uname.as_str());
        for history in node.history.iter().filter(|h| h.class.as_deref() != Some("stonith")) {
            let mut operations: Vec<_> = history.operations.iter().collect();
            operations.sort_by_key(|record| record.call_id);
            for record in operations {
                let rc = normalize_degraded_rc(record.rc);
                self.apply_result(&history.id, &name, &record.operation, record.op_status, rc);
            }
        }
    }

    /// Applies an operation's result. Returns the change of availability, if any.
    pub fn apply_operation(
        &mut self,
        operation: &Operation,
        demands: &Demands,
    ) -> Option<AvailabilityChange> {
        let resource: Text = operation.resource().into();
        let demand = demands.get(&resource);
        let before = self.is_available(&resource, demand);
        let rc = normalize_degraded_rc(operation.rc);
        let Operation { instance, node, task, status, .. } = operation;
        self.apply_result(instance, node, task, *status, rc);
        let is_available = self.is_available(&resource, demand);
        (is_available != before).then_some(AvailabilityChange { resource, is_available })
    }

    fn apply_result(&mut self, instance: &Text, node: &NodeName, task: &str, status: i32, rc: i32) {
        if status == CANCELLED {
            return;
        }
        let succeeded = status == DONE && rc == 0;
        let role = match task {
            "monitor" if status == DONE && rc == 0 => Some(Role::Active),
            "monitor" if status == DONE && rc == 8 => Some(Role::Promoted),
            "start" | "migrate_from" | "demote" if succeeded => Some(Role::Active),
            "promote" if succeeded => Some(Role::Promoted),
            // After any failure, or any stop, the instance counts as unavailable.
            "monitor" | "start" | "migrate_from" | "demote" | "promote" | "stop" => None,
            _ => return,
        };
        let instances = self.0.entry(strip_instance_suffix(instance).into()).or_default();
        let key = (instance.clone(), node.clone());
        match role {
            Some(role) => drop(instances.insert(key, role)),
            None => drop(instances.remove(&key)),
        }
    }

    /// Removes a node's instances. Returns the resources that became unavailable.
    pub fn remove_node(&mut self, node: &NodeName, demands: &Demands) -> Vec<AvailabilityChange> {
        let names: Vec<Text> = self.0.keys().cloned().collect();
        let mut changes = Vec::new();
        for resource in names {
            let demand = demands.get(&resource);
            let before = self.is_available(&resource, demand);
            if let Some(instances) = self.0.get_mut(&resource) {
                instances.retain(|(_, host), _| host != node);
            }
            if before && !self.is_available(&resource, demand) {
                changes.push(AvailabilityChange { resource, is_available: false });
            }
        }
        changes
    }

    /// Restores the instances of a returning node. Returns the resources that became available.
    pub fn restore_node(&mut self, node: &NodeState, demands: &Demands) -> Vec<AvailabilityChange> {
        let before = self.clone();
        self.replay_node_history(node);
        self.changes_since(&before, demands)
    }

    /// The changes of availability since `before`.
    pub fn changes_since(&self, before: &Self, demands: &Demands) -> Vec<AvailabilityChange> {
        let mut names: Vec<&Text> = self.0.keys().chain(before.0.keys()).collect();
        names.sort_unstable();
        names.dedup();
        let change = |resource: &Text| {
            let demand = demands.get(resource);
            let is_available = self.is_available(resource, demand);
            let differs = is_available != before.is_available(resource, demand);
            differs.then(|| AvailabilityChange { resource: resource.clone(), is_available })
        };
        names.into_iter().filter_map(change).collect()
    }

    /// Whether a resource has an active instance in the role that its demand requires.
    pub fn is_available(&self, resource: &Text, demand: Option<&Demand>) -> bool {
        let needs_promotion = demand.is_some_and(|it| it.needs_promotion);
        let mut roles = self.0.get(resource).into_iter().flat_map(BTreeMap::values);
        roles.any(|role| !needs_promotion || *role == Role::Promoted)
    }
}
