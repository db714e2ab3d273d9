//! The basic keys of a spec. Programs construct and destructure these types, so they cannot gain
//! fields; new keys go into [`Document`] and [`DatabaseTable`].

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{Agents, Bmc, DatabaseTable, Document, Hosts, Kind, Pdu, Placed, Role, Service};

/// The hosts, addresses and services of a [`Document`].
#[derive(Debug, Deserialize)]
#[serde(from = "Document")]
pub struct Spec {
    /// The cluster's name.
    pub name: Placed,
    /// Whose agents run the services.
    pub agents: Agents,
    /// The selected parts of OpenStack.
    pub openstack: Vec<Service>,
    /// Networks by name.
    pub networks: BTreeMap<String, Placed>,
    /// Virtual IPs by name.
    pub vips: BTreeMap<String, Placed>,
    /// Hosts by role.
    pub hosts: BTreeMap<Role, Hosts>,
    /// The agent and account for the hosts' BMCs.
    pub bmc: Bmc,
    /// The PDU that fences a host whose BMC does not answer.
    pub pdu: Option<Pdu>,
    /// The database.
    pub database: Database,
    /// The systemd unit of a service, by the service's name in Debian.
    pub units: BTreeMap<String, Placed>,
}

impl From<Document> for Spec {
    fn from(document: Document) -> Self {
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
    /// How it survives the loss of a host.
    pub kind: Kind,
    /// The data disk of `shared` and `drbd`.
    pub device: Option<Placed>,
    /// The password of the user `replication`.
    pub password: Option<String>,
}

impl From<DatabaseTable> for Database {
    fn from(table: DatabaseTable) -> Self {
        Self { kind: table.kind, device: table.device, password: table.password }
    }
}
