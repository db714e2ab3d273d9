//! The TOML syntax of a spec. Unknown tables and keys are rejected.

pub(crate) mod cloud;
mod placeholders;
pub(crate) mod release;
mod values;

use std::collections::BTreeMap;

use serde::Deserialize;
use toml::Spanned;

pub use placeholders::{EXAMPLE_PASSWORD, keys_with_example_password};
pub use values::Seconds;

/// A string with its position, for error messages.
pub type SpannedString = Spanned<String>;

/// The complete contents of a topology spec file.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SpecDocument {
    /// The cluster's name.
    pub name: SpannedString,
    /// Whether the services use upstream resource agents or Rota's.
    #[serde(default)]
    pub agents: AgentProvider,
    /// The hosts' distribution. If it is not set, Debian's unit names and paths are used.
    pub distribution: Option<Distribution>,
    /// The selected parts of OpenStack.
    pub openstack: Vec<Service>,
    /// Networks by name, as `10.3.1.0/24`.
    pub networks: BTreeMap<String, SpannedString>,
    /// Virtual IPs by name; several as `10.3.1.[100,200]`.
    #[serde(deserialize_with = "values::table_of_lists")]
    pub vips: BTreeMap<String, SpannedString>,
    /// Hosts by role.
    pub hosts: BTreeMap<Role, Hosts>,
    /// The agent and account for the hosts' BMCs.
    pub bmc: Bmc,
    /// The PDU that fences a host whose BMC does not answer.
    pub pdu: Option<Pdu>,
    /// The database.
    #[serde(default)]
    pub database: DatabaseTable,
    /// Maps a service's Debian name to its systemd unit. An empty unit name omits the service.
    #[serde(default, deserialize_with = "values::unit_names")]
    pub units: BTreeMap<String, SpannedString>,
    /// RabbitMQ's queues.
    #[serde(default)]
    pub queue: QueueSettings,
    /// HAProxy's certificate file, by the name of the VIP.
    #[serde(default)]
    pub tls: BTreeMap<String, SpannedString>,
    /// The passwords of OpenStack's accounts: `database`, `rabbitmq`, or a project's name.
    #[serde(default)]
    pub passwords: BTreeMap<String, SpannedString>,
    /// Neutron's settings.
    pub neutron: Option<Neutron>,
    /// Cinder's settings.
    pub cinder: Option<Cinder>,
    /// The compute hosts' settings.
    #[serde(default)]
    pub compute: ComputeSettings,
    /// Timeouts of all OpenStack services.
    pub timeouts: Option<Spanned<Timeouts>>,
    /// Definitions of custom services and overrides for built-in services, by service name.
    #[serde(default)]
    pub services: BTreeMap<SpannedString, ServiceSettings>,
    /// Text to append to a generated file, by the file's path.
    #[serde(default)]
    pub append: BTreeMap<SpannedString, String>,
    pub(crate) release: Option<release::Release>,
    #[serde(default, rename = "rabbitmq-release")]
    pub(crate) rabbitmq_release: release::RabbitMqRelease,
    #[serde(rename = "tenant-networks")]
    pub(crate) tenant_networks: Option<Spanned<cloud::TenantNetworks>>,
    pub(crate) volumes: Option<cloud::Volumes>,
    pub(crate) masakari: Option<Spanned<cloud::Masakari>>,
    pub(crate) swift: Option<cloud::Swift>,
    #[serde(default)]
    pub(crate) fencing: BTreeMap<Role, Spanned<cloud::FencingAction>>,
    #[serde(default)]
    pub(crate) keys: cloud::Keys,
}

impl SpecDocument {
    /// Whether the cloud has Neutron's Open vSwitch, L3, DHCP and metadata agents.
    pub(crate) fn has_network_agents(&self) -> bool {
        self.openstack.contains(&Service::Neutron)
            && self.neutron.as_ref().is_none_or(|it| *it.backend.get_ref() == NeutronBackend::Ovs)
    }

    pub(crate) fn has_ovn(&self) -> bool {
        self.openstack.contains(&Service::Neutron) && !self.has_network_agents()
    }

    pub(crate) fn is_volume_active_active(&self) -> bool {
        self.volumes
            .as_ref()
            .is_some_and(|it| *it.mode.get_ref() == cloud::VolumeMode::ActiveActive)
    }

    pub(crate) fn manages_computes(&self) -> bool {
        self.compute.managed.as_ref().is_some_and(|managed| *managed.get_ref())
    }

    /// The values of `[timeouts]`.
    pub(crate) fn common_timeouts(&self) -> Timeouts {
        self.timeouts.as_ref().map(|timeouts| *timeouts.get_ref()).unwrap_or_default()
    }
}

/// The hosts' Linux distribution, which determines unit names and paths.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Distribution {
    /// Debian.
    #[default]
    Debian,
    /// Ubuntu.
    Ubuntu,
    /// RHEL and its rebuilds, with RDO's packages.
    Rhel,
}

/// RabbitMQ's queues.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct QueueSettings {
    /// The type of OpenStack's request queues.
    #[serde(rename = "type")]
    pub kind: Option<QueueType>,
}

/// The type of a RabbitMQ queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum QueueType {
    /// An unreplicated queue on one broker.
    Classic,
    /// A replicated, durable queue.
    Quorum,
}

/// The compute hosts' settings.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ComputeSettings {
    /// Whether the compute hosts are remote nodes, which the cluster monitors and fences.
    #[serde(default)]
    pub remote: bool,
    /// Whether the cluster runs the compute hosts' services.
    pub(crate) managed: Option<Spanned<bool>>,
}

/// Neutron's settings.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Neutron {
    /// The ML2 mechanism driver.
    pub backend: Spanned<NeutronBackend>,
}

/// An ML2 mechanism driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NeutronBackend {
    /// Open vSwitch, with L3, DHCP and metadata agents.
    Ovs,
    /// OVN, which needs none of Neutron's L3, DHCP and metadata agents.
    Ovn,
}

/// Cinder's settings.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cinder {
    /// The host name that owns the volumes; by default the spec's `name`.
    pub host: Option<SpannedString>,
    /// The backend sections that get `backend_host`.
    #[serde(default, deserialize_with = "values::optional_list")]
    pub backends: Option<SpannedString>,
}

/// Timeouts; those that are not set have a default.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Timeouts {
    /// The timeout of a start operation.
    pub start: Option<Seconds>,
    /// The timeout of a stop operation.
    pub stop: Option<Seconds>,
    /// The timeout of a monitor operation.
    pub monitor: Option<Seconds>,
    /// How long HAProxy lets a request be idle.
    pub request: Option<Seconds>,
    /// How long a stopping API waits for its requests; 0 turns that off.
    pub drain: Option<Seconds>,
    /// How long a moving VIP waits for its requests; 0 turns that off.
    pub vip_drain: Option<Seconds>,
}

/// An additional service, or the settings of a built-in one.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ServiceSettings {
    /// The role of the hosts that run a custom service.
    pub role: Option<Spanned<Role>>,
    /// The HTTP port that HAProxy balances.
    pub port: Option<Spanned<u16>>,
    /// Whether the port is on all VIPs, and not only the internal ones.
    pub public: Option<bool>,
    /// The path of HAProxy's health check.
    pub check: Option<SpannedString>,
    /// Overrides `[timeouts]`.
    #[serde(default)]
    pub timeouts: Timeouts,
    /// Additional lines for the service's section in `haproxy.cfg`.
    #[serde(default)]
    pub haproxy: Vec<SpannedString>,
}

/// Selects upstream resource agents or Rota's own for the services.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AgentProvider {
    /// The agents of the resource-agents package, and the services' own systemd units.
    #[default]
    Upstream,
    /// Rota's resource agents (`ocf:rota:*`).
    Rota,
}

/// A part of OpenStack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(missing_docs, reason = "give only their names")]
pub enum Service {
    Keystone,
    Glance,
    Placement,
    Nova,
    Neutron,
    Cinder,
    CinderBackup,
    Manila,
    Heat,
    Horizon,
}

/// A host's role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// Hosts that run the APIs, the schedulers and every service tier that has no dedicated hosts.
    Control,
    /// Hosts that run HAProxy and the virtual IPs.
    Balancer,
    /// Hosts that run the database.
    Database,
    /// Hosts that run RabbitMQ.
    Queue,
    /// Hosts that run Neutron's agents.
    Network,
    /// cinder-volume and the other single-instance services.
    BlockStorage,
    /// Swift's proxies, which HAProxy balances and checks.
    ObjectProxy,
    /// Swift's storage nodes. Swift handles their replication.
    ObjectStorage,
    /// Hosts that run virtual machines.
    Compute,
}

/// The hosts of one role; names and addresses in the same order.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Hosts {
    /// The names as printed by `uname -n`: `ctl[1-3]`.
    #[serde(deserialize_with = "values::list")]
    pub names: SpannedString,
    /// The addresses that other hosts use: `10.3.1.[11-13]`.
    #[serde(deserialize_with = "values::list")]
    pub addresses: SpannedString,
    /// The BMC addresses.
    #[serde(default, deserialize_with = "values::optional_list")]
    pub bmcs: Option<SpannedString>,
    /// The PDU outlets.
    #[serde(default, deserialize_with = "values::optional_list")]
    pub outlets: Option<SpannedString>,
    /// The outlets of the hosts' second power supplies.
    #[serde(default, rename = "second-outlets", deserialize_with = "values::optional_list")]
    pub second_outlets: Option<SpannedString>,
}

/// The agent and account for the hosts' BMCs (iDRAC, iLO or any IPMI BMC).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Bmc {
    /// The fence agent.
    #[serde(default = "ipmi")]
    pub agent: SpannedString,
    /// The login name.
    #[serde(deserialize_with = "values::line")]
    pub username: String,
    /// The login password.
    #[serde(deserialize_with = "values::line")]
    pub password: String,
    /// More parameters of the agent.
    #[serde(default, deserialize_with = "values::options")]
    pub options: BTreeMap<String, String>,
}

fn ipmi() -> SpannedString {
    Spanned::new(0..0, "fence_rota_ipmi".to_owned())
}

/// A switched PDU.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pdu {
    /// The fence agent.
    pub agent: SpannedString,
    /// The PDU's address.
    #[serde(deserialize_with = "values::line")]
    pub address: String,
    /// The address of the PDU that has the second outlets, if that is another one.
    #[serde(default, rename = "second-address", deserialize_with = "values::optional_line")]
    pub second_address: Option<SpannedString>,
    /// The login name.
    #[serde(deserialize_with = "values::line")]
    pub username: String,
    /// The login password.
    #[serde(deserialize_with = "values::line")]
    pub password: String,
    /// More parameters of the agent.
    #[serde(default, deserialize_with = "values::options")]
    pub options: BTreeMap<String, String>,
}

/// The table `[database]`.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct DatabaseTable {
    /// How the database survives the loss of a host.
    #[serde(default)]
    pub kind: DatabaseKind,
    /// The data disk: for `shared`, the disk that all database hosts see; for `drbd`, each host's local disk.
    pub device: Option<SpannedString>,
    /// `replication`: the password of the user `replication`.
    pub password: Option<String>,
    /// `galera`: how a node receives a full copy of the data.
    pub sst: Option<Spanned<SstMethod>>,
    /// `galera`: additional `wsrep_provider_options`.
    #[serde(default, deserialize_with = "values::placed_options")]
    pub provider_options: Option<Spanned<BTreeMap<String, String>>>,
}

/// Galera's method of state snapshot transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SstMethod {
    /// Transfers with rsync, which blocks the donor node.
    Rsync,
    /// Transfers with mariabackup, which keeps the donor node in service.
    Mariabackup,
}

/// How the database survives the loss of a host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DatabaseKind {
    /// Each host has all data and takes writes.
    #[default]
    Galera,
    /// A primary with replicas.
    Replication,
    /// A shared disk, mounted on one host at a time.
    Shared,
    /// A DRBD-replicated disk, mounted on one host at a time.
    Drbd,
}
