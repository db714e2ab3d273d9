//! Tracks resource availability from operation results.

use std::collections::BTreeMap;

use rota_cib::resource::Resource;
use rota_cib::status::{CANCELLED, DONE, NodeState, state_of_exit};
use rota_cib::{Cib, Config};
use rota_ids::{NodeName, Text, leaf};
use rota_status::history::Operation;

/// Where instances are active, and whether they are promoted: by resource, then instance and node.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Services(BTreeMap<Text, BTreeMap<(Text, NodeName), Role>>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    Active,
    Promoted,
}

/// A change of a resource's availability.
#[derive(Clone, Debug, PartialEq)]
pub struct Turn {
    /// The resource.
    pub resource: Text,
    /// Whether it is available now.
    pub up: bool,
}

impl Services {
    /// Builds the state from the operation history of the member nodes.
    pub fn of(cib: &Cib, is_member: impl Fn(&str) -> bool) -> Self {
        let mut services = Self::default();
        for node in cib.status.nodes.iter().filter(|node| is_member(&node.uname)) {
            services.read(node);
        }
        services
    }

    fn read(&mut self, node: &NodeState) {
        let name = NodeName::from(node.uname.as_str());
        for history in node.history.iter().filter(|h| h.class.as_deref() != Some("stonith")) {
            let mut operations: Vec<_> = history.operations.iter().collect();
            operations.sort_by_key(|record| record.call_id);
            for record in operations {
                let rc = state_of_exit(record.rc);
                self.ended(&history.id, &name, &record.operation, record.op_status, rc);
            }
        }
    }

    /// Applies an operation's result. Returns the change of availability, if any.
    pub fn operation(&mut self, operation: &Operation, config: &Config) -> Option<Turn> {
        let resource: Text = operation.resource().into();
        let needs_master = is_promotable(config, &resource);
        let before = self.serves(&resource, needs_master);
        let rc = state_of_exit(operation.rc);
        let Operation { instance, node, task, status, .. } = operation;
        self.ended(instance, node, task, *status, rc);
        let up = self.serves(&resource, needs_master);
        (up != before).then_some(Turn { resource, up })
    }

    fn ended(&mut self, instance: &Text, node: &NodeName, task: &str, status: i32, rc: i32) {
        if status == CANCELLED {
            return;
        }
        let went_well = status == DONE && rc == 0;
        let role = match task {
            "monitor" if status == DONE && rc == 0 => Some(Role::Active),
            "monitor" if status == DONE && rc == 8 => Some(Role::Promoted),
            "start" | "migrate_from" | "demote" if went_well => Some(Role::Active),
            "promote" if went_well => Some(Role::Promoted),
            // After any failure, or any stop, the instance counts as unavailable.
            "monitor" | "start" | "migrate_from" | "demote" | "promote" | "stop" => None,
            _ => return,
        };
        let instances = self.0.entry(leaf(instance).into()).or_default();
        let key = (instance.clone(), node.clone());
        match role {
            Some(role) => drop(instances.insert(key, role)),
            None => drop(instances.remove(&key)),
        }
    }

    /// Removes a node's instances. Returns the resources that became unavailable.
    pub fn node_gone(&mut self, node: &NodeName, config: &Config) -> Vec<Turn> {
        let names: Vec<Text> = self.0.keys().cloned().collect();
        let mut turns = Vec::new();
        for resource in names {
            let needs_master = is_promotable(config, &resource);
            let before = self.serves(&resource, needs_master);
            if let Some(instances) = self.0.get_mut(&resource) {
                instances.retain(|(_, place), _| place != node);
            }
            if before && !self.serves(&resource, needs_master) {
                turns.push(Turn { resource, up: false });
            }
        }
        turns
    }

    /// Restores the instances of a returning node. Returns the resources that became available.
    pub fn node_back(&mut self, node: &NodeState, config: &Config) -> Vec<Turn> {
        let before = self.clone();
        self.read(node);
        self.turns_since(&before, config)
    }

    /// The changes of availability since `before`.
    pub fn turns_since(&self, before: &Self, config: &Config) -> Vec<Turn> {
        let mut names: Vec<&Text> = self.0.keys().chain(before.0.keys()).collect();
        names.sort_unstable();
        names.dedup();
        let turn = |resource: &Text| {
            let needs_master = is_promotable(config, resource);
            let up = self.serves(resource, needs_master);
            let differs = up != before.serves(resource, needs_master);
            differs.then(|| Turn { resource: resource.clone(), up })
        };
        names.into_iter().filter_map(turn).collect()
    }

    /// Whether a resource is available.
    pub fn has(&self, resource: &Text, config: &Config) -> bool {
        self.serves(resource, is_promotable(config, resource))
    }

    /// Whether any instance is active, or with `needs_master` promoted.
    fn serves(&self, resource: &Text, needs_master: bool) -> bool {
        let roles = self.0.get(resource).into_iter().flat_map(BTreeMap::values);
        roles.into_iter().any(|role| !needs_master || *role == Role::Promoted)
    }
}

fn is_promotable(config: &Config, resource: &str) -> bool {
    matches!(config.resource_holding(resource), Some(Resource::Clone(clone)) if config.is_promotable(clone))
}
