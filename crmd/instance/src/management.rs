//! What the cluster manages and where, as the scheduler has last found it.
//!
//! The DC logs this record, because applying an entry may not call the scheduler. Its differences show where a
//! maintenance has ended, whichever setting or rule had caused it.

use std::collections::{BTreeMap, BTreeSet};

use rota_types::Text;
use serde::{Deserialize, Serialize};

/// What administrators may change by hand, and which services of the hosts belong to the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Management {
    /// The primitives that are unmanaged or in maintenance.
    pub unmanaged: BTreeSet<Text>,
    /// The names of the nodes in maintenance.
    pub maintenance_nodes: BTreeSet<Text>,
    /// The primitives whose service systemd could start too, and the nodes on which they are probed.
    pub services: BTreeMap<Text, (HostService, NodeSelection)>,
}

/// How a primitive runs its service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HostService {
    /// Through this systemd unit.
    Unit(Text),
    /// Through this agent of Rota's own, in place of a packaged unit.
    OwnAgent(Text),
}

/// A set of node names. With thousands of remote nodes, one of the two forms is usually short.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeSelection {
    /// These nodes.
    Only(BTreeSet<Text>),
    /// All other nodes.
    Except(BTreeSet<Text>),
}

/// The services that belong to the cluster on one host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitGuards {
    /// The units that only the cluster may start, and whether that is lifted because they are unmanaged.
    pub units: BTreeMap<Text, bool>,
    /// The agents of Rota's own that are in use.
    pub own_agents: BTreeSet<Text>,
}

impl Management {
    /// Whether nothing is recorded.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether `next` manages a resource or node again.
    pub fn is_resumed_by(&self, next: &Self) -> bool {
        !self.unmanaged.is_subset(&next.unmanaged)
            || !self.maintenance_nodes.is_subset(&next.maintenance_nodes)
    }

    /// The services that belong to the cluster on a node.
    pub fn guards_on(&self, node: &str) -> UnitGuards {
        let mut guards = UnitGuards::default();
        for (resource, (service, _)) in self.services.iter().filter(|(_, it)| it.1.contains(node)) {
            match service {
                HostService::Unit(unit) => {
                    *guards.units.entry(unit.clone()).or_default() |=
                        self.unmanaged.contains(resource) || self.maintenance_nodes.contains(node);
                }
                HostService::OwnAgent(agent) => drop(guards.own_agents.insert(agent.clone())),
            }
        }
        guards
    }
}

impl NodeSelection {
    /// The shorter form of the nodes that are marked as selected.
    pub fn new<'n>(nodes: impl Iterator<Item = (&'n Text, bool)>) -> Self {
        let (selected, others): (Vec<_>, Vec<_>) = nodes.partition(|(_, is_selected)| *is_selected);
        let names =
            |nodes: Vec<(&Text, bool)>| nodes.into_iter().map(|(name, _)| name.clone()).collect();
        if selected.len() < others.len() {
            Self::Only(names(selected))
        } else {
            Self::Except(names(others))
        }
    }

    fn contains(&self, node: &str) -> bool {
        match self {
            Self::Only(nodes) => nodes.contains(node),
            Self::Except(nodes) => !nodes.contains(node),
        }
    }
}

impl HostService {
    /// The units with which distributions run the service of one of Rota's own agents.
    pub fn packaged_units(agent: &str) -> impl Iterator<Item = &'static str> {
        const UNITS: [(&str, &str); 5] = [
            ("cinder-volume", "cinder-volume.service"),
            ("cinder-volume", "openstack-cinder-volume.service"),
            ("galera", "mariadb.service"),
            ("haproxy", "haproxy.service"),
            ("rabbitmq", "rabbitmq-server.service"),
        ];
        UNITS.into_iter().filter(move |(name, _)| *name == agent).map(|(_, unit)| unit)
    }
}
