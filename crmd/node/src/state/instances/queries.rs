//! Questions about instances. Below feature level 31 the legacy rules answer them.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::resource::Resource;
use rota_cib::status::ResourceHistory;
use rota_ids::{NodeId, NodeName, Text, leaf};
use rota_instance::RoleSet;

use crate::state::ClusterState;
use crate::table::{Key, Role, Table};
use crate::{cib, legacy};

impl ClusterState {
    /// The instance table; none below feature level 31.
    pub fn table(&self) -> Option<&Table> {
        self.instances.as_deref()
    }

    /// The services that may still run on nodes that have left the cluster.
    pub fn left_running(&self) -> BTreeMap<NodeName, Vec<ResourceHistory>> {
        let Some(table) = self.table() else { return self.legacy.left_running() };
        let on = |node| {
            let left: Vec<_> =
                table.services_on(node).map(|(key, row)| table.at_worst(key, row)).collect();
            Some((self.name_of(node).filter(|_| !left.is_empty())?.clone(), left))
        };
        table.departed_nodes().filter_map(on).collect()
    }

    /// The instances that may be active and are due a probe, whatever `resource-discovery` says.
    pub fn doubted(&self) -> BTreeSet<(Text, NodeName)> {
        let rows = self.table().into_iter().flat_map(Table::rows);
        let due = rows.filter(|(_, row)| row.probe_due.is_some() && row.may_be_active());
        let due =
            due.filter_map(|(key, _)| Some((key.name.clone(), self.name_of(key.node)?.clone())));
        due.chain(self.legacy_doubted()).collect()
    }

    /// The instances that a migration may deliver to a node at any moment.
    pub fn migrating_to(&self, node: &NodeName) -> BTreeSet<Text> {
        let rows = self.table().zip(self.node_named(node)).into_iter();
        let rows = rows.flat_map(|(table, member)| table.rows_on(member.id));
        let receiving = rows.filter(|(_, row)| row.is_receiving()).map(|(key, _)| &key.name);
        receiving.chain(self.legacy_migrating_to(node)).cloned().collect()
    }

    pub(crate) fn unprobed_on(&self, node: NodeId) -> impl Iterator<Item = &Text> {
        let rows = self.table().into_iter().flat_map(move |table| table.rows_on(node));
        let due = rows.filter(|(_, row)| row.probe_due.is_some() && row.may_be_active());
        due.map(|(key, _)| &key.name)
    }

    /// The members whose daemon has yet to register its executor.
    pub(crate) fn unregistered(&self) -> impl Iterator<Item = NodeId> {
        self.view.members.iter().filter_map(|(&node, &daemon)| {
            let table = self.table()?;
            (table.accepts(node, daemon) && !table.is_registered(node, daemon)).then_some(node)
        })
    }

    /// The services that may be active on a node.
    pub(crate) fn services_on(&self, node: NodeId) -> Vec<&Text> {
        match (self.table(), self.name_of(node)) {
            (Some(table), _) => table.services_on(node).map(|(key, _)| &key.name).collect(),
            (None, Some(name)) => {
                self.legacy_services_on(name).map(|history| &history.id).collect()
            }
            (None, None) => Vec::new(),
        }
    }

    /// Whether an instance is promoted, and a monitor has reported since.
    pub(crate) fn is_promotion_confirmed(&self, node: &NodeName, name: &Text) -> bool {
        let Some(table) = self.table() else { return legacy::has_settled(&self.cib, node, name) };
        let Some(member) = self.node_named(node) else { return false };
        let key = Key { node: member.id, name: name.clone() };
        table.get(&key).is_some_and(|row| row.possible() == RoleSet::only(Role::Promoted))
            && !table.records(&key).awaits_promoted_monitor
    }

    /// Whether the promoted instance on this node keeps a healthy replica from taking over.
    pub(in crate::state) fn blocks_takeover(&self, node: NodeId, resource: &str) -> bool {
        let Some(table) = self.table() else {
            return legacy::is_awaited(&self.cib, node, resource);
        };
        let (config, resource) = (&self.cib.config, leaf(resource));
        let healthy = |role| {
            let others = table
                .rows_of(resource)
                .filter(|(key, _)| key.node != node && table.is_present(key.node));
            others.filter(move |(_, row)| row.settled == RoleSet::only(role)).map(|(key, _)| key)
        };
        let is_eligible = |key: &Key| {
            let mut states = self.cib.status.nodes.iter().filter(|it| it.id == cib::uuid(key.node));
            states.any(|state| cib::may_be_chosen(&self.cib, state, &key.name))
        };
        let Some(Resource::Clone(clone)) = config.resource_holding(resource) else { return false };
        table.rows_of(resource).any(|(key, row)| key.node == node && row.presumed == Role::Promoted)
            && healthy(Role::Promoted).count() < cib::promoted_max(config, clone)
            && healthy(Role::Started).any(is_eligible)
    }
}
