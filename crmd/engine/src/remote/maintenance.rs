//! Which remote nodes are in maintenance, and which of their resources are unmanaged.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::value::parse_bool;
use rota_cib::zone::Zone;
use rota_execution::executor::remote::UnmanagedResources;
use rota_types::{NodeId, Text, WallTime};

use crate::cib;
use crate::state::{ClusterState, RemoteNode};

/// What the configuration exempts from management, as the scheduler interprets it.
#[derive(Default)]
pub struct Maintenance {
    is_cluster_wide: bool,
    unmanaged: BTreeSet<Text>,
}

impl Maintenance {
    pub fn read(state: &ClusterState, now: WallTime, zone: &Zone) -> Self {
        let is_cluster_wide = cib::is_maintenance_mode(&state.cib, now, zone);
        let unmanaged = (!is_cluster_wide && cib::has_management_settings(&state.cib))
            .then(|| rota_scheduler::lifecycle::unmanaged_resources(&state.cib, now, zone));
        Self { is_cluster_wide, unmanaged: unmanaged.unwrap_or_default() }
    }

    /// Whether a rule has turned maintenance mode on or off since [`Self::read`].
    pub fn is_outdated(&self, state: &ClusterState, now: WallTime, zone: &Zone) -> bool {
        self.is_cluster_wide != cib::is_maintenance_mode(&state.cib, now, zone)
    }

    /// Whether a node is in maintenance. A guest also is if its host is.
    pub fn covers(&self, remote: &RemoteNode, state: &ClusterState) -> bool {
        let rows = remote
            .kind
            .parent()
            .into_iter()
            .flat_map(|parent| state.instance_table().rows_of(parent));
        let hosts = rows.filter(|(_, row)| row.may_be_active()).map(|(key, _)| key.node);
        self.is_cluster_wide
            || hosts.chain([remote.node.id]).any(|node| {
                has_flag(state, node, "maintenance")
                    || state.remote(node).is_some_and(|it| self.unmanaged.contains(&it.node.name.0))
            })
    }

    /// Whether an administrator has taken a node out of service, so that its absence is no sign of a wider failure.
    pub fn is_out_of_service(&self, remote: &RemoteNode, state: &ClusterState) -> bool {
        self.covers(remote, state) || has_flag(state, remote.node.id, "standby")
    }

    /// The nodes that have unmanaged resources, with those resources.
    pub fn unmanaged_by_node(&self, state: &ClusterState) -> BTreeMap<NodeId, UnmanagedResources> {
        let rows = self.unmanaged.iter().flat_map(|id| state.instance_table().rows_of(id));
        let mut active: BTreeMap<NodeId, BTreeSet<Text>> = BTreeMap::new();
        for (key, _) in rows.filter(|(_, row)| row.may_be_active()) {
            active.entry(key.node).or_default().insert(key.name.clone());
        }
        let unmanaged = state.remotes().filter_map(|it| {
            Some((
                it.node.id,
                match self.covers(it, state) {
                    true => UnmanagedResources::All,
                    false => UnmanagedResources::Only(active.remove(&it.node.id)?),
                },
            ))
        });
        unmanaged.collect()
    }
}

fn has_flag(state: &ClusterState, node: NodeId, name: &str) -> bool {
    cib::node_attribute_by_id(&state.cib, node, name).is_some_and(|it| parse_bool(it) == Some(true))
}
