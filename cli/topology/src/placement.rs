//! Assigns service tiers to hosts and clusters. The topologies differ only in this assignment.

use crate::error::{SpannedError, SpecError};
use crate::site::{Host, ServiceUnit, Site};
use crate::spec::{DatabaseKind, Role, Service};

/// How services are spread over hosts and clusters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topology {
    /// One cluster, whose members run everything.
    Collapsed,
    /// One cluster for each kind of host.
    Segregated,
    /// One cluster, in which each kind of host runs its own services.
    Mixed,
}

impl Topology {
    /// All topologies.
    pub const ALL: [Self; 3] = [Self::Collapsed, Self::Segregated, Self::Mixed];

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Collapsed => "collapsed",
            Self::Segregated => "segregated",
            Self::Mixed => "mixed",
        }
    }
}

/// A group of services that run on the same hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceTier {
    /// VIPs and HAProxy.
    Balancer,
    /// The database.
    Database,
    /// RabbitMQ.
    Queue,
    /// APIs, schedulers and their cache.
    Api,
    /// Neutron's agents.
    Network,
    /// The single-instance volume and share services.
    Volume,
}

impl ServiceTier {
    /// All service tiers, in start order.
    pub const ALL: [Self; 6] =
        [Self::Balancer, Self::Database, Self::Queue, Self::Api, Self::Network, Self::Volume];

    /// The role of the hosts dedicated to this service tier.
    fn role(self) -> Role {
        match self {
            Self::Balancer => Role::Balancer,
            Self::Database => Role::Database,
            Self::Queue => Role::Queue,
            Self::Api => Role::Control,
            Self::Network => Role::Network,
            Self::Volume => Role::BlockStorage,
        }
    }
}

/// A cluster's members and the service tiers that it runs.
#[derive(Debug)]
pub struct ClusterLayout<'a> {
    /// The cluster's name.
    pub name: String,
    /// The hosts that are members of the cluster.
    pub members: Vec<&'a Host>,
    /// The service tiers that the cluster runs.
    pub jobs: Vec<ServiceTier>,
}

/// The assignment of service tiers to hosts and clusters.
#[derive(Debug)]
pub struct Placement<'a> {
    /// The validated spec.
    pub site: &'a Site,
    topology: Topology,
    clusters: Vec<ClusterLayout<'a>>,
}

impl<'a> Placement<'a> {
    /// Assigns the site's service tiers to hosts and clusters according to `topology`.
    ///
    /// # Errors
    /// If the hosts cannot form a valid cluster. The error names the line of one of them.
    pub fn new(topology: Topology, site: &'a Site) -> Result<Self, SpecError> {
        let mut placement = Self { site, topology, clusters: Vec::new() };
        for tier in ServiceTier::ALL.into_iter().filter(|tier| is_tier_used(*tier, site)) {
            let role = placement.role(tier);
            let name = match topology {
                Topology::Segregated => format!("{}-{}", site.name, role_name(role)),
                Topology::Collapsed | Topology::Mixed => site.name.clone(),
            };
            let at = placement.clusters.iter().position(|cluster| cluster.name == name);
            let at = at.unwrap_or_else(|| {
                placement.clusters.push(ClusterLayout {
                    name,
                    members: Vec::new(),
                    jobs: Vec::new(),
                });
                placement.clusters.len() - 1
            });
            let cluster = &mut placement.clusters[at];
            cluster.jobs.push(tier);
            if !cluster.members.iter().any(|host| host.role == role) {
                cluster.members.extend(site.hosts_for(role));
                cluster.members.sort_by_key(|host| host.role);
            }
        }
        placement.clusters.iter().try_for_each(|cluster| placement.validate_cluster(cluster))?;
        Ok(placement)
    }

    /// The clusters.
    pub fn clusters(&self) -> &[ClusterLayout<'a>] {
        &self.clusters
    }

    /// The remote nodes of `cluster`. Only the cluster that runs the APIs has any.
    pub(crate) fn remote_nodes(&self, cluster: &ClusterLayout<'_>) -> Vec<&'a Host> {
        let has_some = self.site.settings.has_remotes && cluster.jobs.contains(&ServiceTier::Api);
        self.site.hosts_for(Role::Compute).filter(|_| has_some).collect()
    }

    /// The role of the hosts that run `tier`.
    pub fn role(&self, tier: ServiceTier) -> Role {
        let own = tier.role();
        let has_own = self.site.hosts_for(own).next().is_some();
        if self.topology == Topology::Collapsed || !has_own { Role::Control } else { own }
    }

    /// The hosts that run `tier`.
    pub fn hosts(&self, tier: ServiceTier) -> Vec<&'a Host> {
        self.site.hosts_for(self.role(tier)).collect()
    }

    /// The host role to which `tier` must be restricted; `None` if all members of `cluster` run the tier.
    pub fn required_role(&self, tier: ServiceTier, cluster: &ClusterLayout<'_>) -> Option<Role> {
        let role = self.role(tier);
        cluster.members.iter().any(|host| host.role != role).then_some(role)
    }

    /// The selected OpenStack services and the custom services that the spec defines.
    pub fn services(&self) -> impl Iterator<Item = &'a ServiceUnit> + use<'a> {
        self.site.units.iter()
    }

    /// Whether `host` runs the services of `tier`.
    pub(crate) fn host_runs(&self, host: &Host, tier: ServiceTier) -> bool {
        host.role == self.role(tier) && is_tier_used(tier, self.site)
    }

    /// Checks that the cluster and each quorum-based service have at least three hosts, and all nodes can be fenced.
    fn validate_cluster(&self, cluster: &ClusterLayout<'_>) -> Result<(), SpecError> {
        let count = cluster.members.len();
        if count < MEMBERS_MIN {
            let last = cluster.members.last().map_or(Role::Control, |host| host.role);
            let problem = format!("the cluster '{}' would have {count} members", cluster.name);
            let remedy = "a cluster needs at least 3 members: add hosts, or remove the line so that the \
             control hosts do its work";
            return Err(self.error_at_role(last, problem, remedy));
        }
        if let Some(surplus) = cluster.members.get(MEMBERS_MAX) {
            let problem = format!("the cluster '{}' would have {count} members", cluster.name);
            return Err(self.error_at_role(
                surplus.role,
                problem,
                "a cluster has at most 64 members: remove hosts",
            ));
        }
        for tier in cluster.jobs.iter().filter(|tier| self.needs_quorum(**tier)) {
            let count = self.hosts(*tier).len();
            if count < MEMBERS_MIN {
                let role = self.role(*tier);
                let problem =
                    format!("{count} {} hosts are too few for a majority", role_name(role));
                let remedy = "use at least 3 hosts, or remove the line so that the control hosts do its \
                     work";
                return Err(self.error_at_role(role, problem, remedy));
            }
        }
        cluster
            .members
            .iter()
            .chain(&self.remote_nodes(cluster))
            .try_for_each(|host| self.check_fencing(host))
    }

    fn check_fencing(&self, host: &Host) -> Result<(), SpecError> {
        if host.bmc.is_none() {
            let kind = if host.role == Role::Compute { "remote node" } else { "member" };
            let problem = format!("{} is a {kind} but has no BMC", host.name);
            let remedy = "add 'bmcs = …' to the host's line: a lost host's services are recovered only after \
             the host has been fenced";
            return Err(self.error_at_role(host.role, problem, remedy));
        }
        if self.site.pdu.is_some() && host.outlet.is_none() {
            let problem = format!("there is a [pdu], and {} has no outlet on it", host.name);
            return Err(self.error_at_role(
                host.role,
                problem,
                "add 'outlets = \"[1-3]\"' to the host's line",
            ));
        }
        Ok(())
    }

    /// Whether the service of `tier` has a quorum of its own (RabbitMQ, Galera, DRBD or etcd).
    pub(crate) fn needs_quorum(&self, tier: ServiceTier) -> bool {
        let copies_decide =
            matches!(self.site.database.kind, DatabaseKind::Galera | DatabaseKind::Drbd);
        let has_etcd = tier == ServiceTier::Api && self.site.cloud.is_volume_active_active;
        has_etcd || tier == ServiceTier::Queue || tier == ServiceTier::Database && copies_decide
    }

    fn error_at_role(&self, role: Role, problem: String, remedy: &str) -> SpecError {
        let at = self.site.role_spans.get(&role).map_or(0..0, toml::Spanned::span);
        SpannedError::new(at, problem, remedy).resolve_line(&self.site.spec_text)
    }

    /// Notes for the operator on endpoints, remote nodes and non-members.
    pub fn notes(&self) -> Vec<String> {
        let names = |hosts: Vec<&Host>| {
            hosts.iter().map(|host| host.name.as_str()).collect::<Vec<_>>().join(", ")
        };
        let remotes: Vec<&Host> =
            self.clusters.iter().flat_map(|cluster| self.remote_nodes(cluster)).collect();
        let is_member = |host: &&Host| {
            remotes.contains(host)
                || self.clusters.iter().any(|cluster| cluster.members.contains(host))
        };
        let outside: Vec<&Host> = self.site.hosts.iter().filter(|host| !is_member(host)).collect();
        let database = self.site.database_vips();
        let database: Vec<String> = database.iter().map(|vip| vip.address.to_string()).collect();
        let mut notes = vec![
            format!("database: {}, port 3306", database.join(" or ")),
            format!("transport_url: {}, port 5672", names(self.hosts(ServiceTier::Queue))),
            format!("memcached_servers: {}, port 11211", names(self.hosts(ServiceTier::Api))),
        ];
        if self.site.openstack.contains(&Service::Nova) {
            notes.push(cell_urls(self.hosts(ServiceTier::Queue).len()));
        }
        if !remotes.is_empty() {
            notes.push(format!(
                "remote nodes, which join with 'rota cluster token --remote NODE': {}",
                names(remotes)
            ));
        }
        if !outside.is_empty() {
            notes.push(format!(
                "not cluster members, because the cluster manages nothing there: {}",
                names(outside)
            ));
        }
        notes
    }
}

/// The templates that make a Nova cell follow the generated settings, instead of storing a copy of them.
fn cell_urls(brokers: usize) -> String {
    let broker = |n| format!("{{username{n}}}:{{password{n}}}@{{hostname{n}}}:{{port{n}}}");
    format!(
        "Nova's cell: --database_connection '{{scheme}}://{{username}}:{{password}}@{{hostname}}/nova' \
         --transport-url '{{scheme}}://{}/'",
        (1..=brokers).map(broker).collect::<Vec<_>>().join(",")
    )
}

/// The minimum number of hosts that keeps a majority after one host fails.
const MEMBERS_MIN: usize = 3;

/// The daemon refuses further joins.
const MEMBERS_MAX: usize = 64;

/// Whether the site has any service in `tier`.
fn is_tier_used(tier: ServiceTier, site: &Site) -> bool {
    match tier {
        ServiceTier::Balancer | ServiceTier::Database | ServiceTier::Queue | ServiceTier::Api => {
            true
        }
        ServiceTier::Network | ServiceTier::Volume => {
            site.units.iter().any(|unit| unit.job == tier)
        }
    }
}

/// The name of a host role, as used in the spec, in cluster names and in node attributes.
pub fn role_name(role: Role) -> &'static str {
    match role {
        Role::Control => "control",
        Role::Balancer => "balancer",
        Role::Database => "database",
        Role::Queue => "queue",
        Role::Network => "network",
        Role::BlockStorage => "block-storage",
        Role::ObjectProxy => "object-proxy",
        Role::ObjectStorage => "object-storage",
        Role::Compute => "compute",
    }
}
