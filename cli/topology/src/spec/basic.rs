//! The basic keys of a spec. Programs construct and destructure these types, so they cannot gain
//! fields; new keys go into [`SpecDocument`] and [`DatabaseTable`].

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{
    AgentProvider, Bmc, DatabaseKind, DatabaseTable, Hosts, Pdu, Role, Service, SpannedString,
    SpecDocument,
};

/// The hosts, addresses and services of a [`SpecDocument`].
#[derive(Debug, Deserialize)]
#[serde(from = "SpecDocument")]
pub struct Spec {
    /// The cluster's name.
    pub name: SpannedString,
    /// Whether the services use upstream resource agents or Rota's.
    pub agents: AgentProvider,
    /// The selected parts of OpenStack.
    pub openstack: Vec<Service>,
    /// Networks by name.
    pub networks: BTreeMap<String, SpannedString>,
    /// Virtual IPs by name.
    pub vips: BTreeMap<String, SpannedString>,
    /// Hosts by role.
    pub hosts: BTreeMap<Role, Hosts>,
    /// The agent and account for the hosts' BMCs.
    pub bmc: Bmc,
    /// The PDU that fences a host whose BMC does not answer.
    pub pdu: Option<Pdu>,
    /// The database.
    pub database: Database,
    /// The systemd unit of a service, by the service's name in Debian.
    pub units: BTreeMap<String, SpannedString>,
}

impl From<SpecDocument> for Spec {
    fn from(document: SpecDocument) -> Self {
        Self {
            name: document.name,
            agents: document.agents,
            openstack: document.openstack,
            networks: document.networks,
            vips: document.vips,
            hosts: document.hosts,
            bmc: document.bmc,
            pdu: document.pdu,
            database: document.database.into(),
            units: document.units,
        }
    }
}

/// A [`DatabaseTable`] without Galera's options.
#[derive(Debug, Default, Deserialize)]
#[serde(from = "DatabaseTable")]
pub struct Database {
    /// How the database survives the loss of a host.
    pub kind: DatabaseKind,
    /// The data disk, for the database kinds `shared` and `drbd`.
    pub device: Option<SpannedString>,
    /// The password of the user `replication`.
    pub password: Option<String>,
}

impl From<DatabaseTable> for Database {
    fn from(table: DatabaseTable) -> Self {
        Self { kind: table.kind, device: table.device, password: table.password }
    }
}
