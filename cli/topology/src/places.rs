//! Assigns jobs to hosts and clusters, which is the only difference between the topologies.

use crate::catalog::{ENTRIES, Entry};
use crate::mistake::{Found, Mistake};
use crate::site::{Host, Site, Unit};
use crate::spec::{Kind, Role};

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
pub enum Job {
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

impl Job {
    /// In the order in which their services are started.
    pub const ALL: [Self; 6] =
        [Self::Balancer, Self::Database, Self::Queue, Self::Api, Self::Network, Self::Volume];

    /// The role of the hosts dedicated to this job.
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

/// A cluster with its jobs.
#[derive(Debug)]
pub struct Part<'a> {
    /// Its name.
    pub name: String,
    /// Its members.
    pub members: Vec<&'a Host>,
    /// The jobs that the cluster runs.
    pub jobs: Vec<Job>,
}

/// The assignment of jobs to hosts and clusters.
#[derive(Debug)]
pub struct Places<'a> {
    /// The validated spec.
    pub site: &'a Site,
    topology: Topology,
    clusters: Vec<Part<'a>>,
}

impl<'a> Places<'a> {
    /// Assigns the site's jobs.
    ///
    /// # Errors
    /// If the hosts cannot form a valid cluster. The error names the line of one of them.
    pub fn new(topology: Topology, site: &'a Site) -> Result<Self, Mistake> {
        let mut places = Self { site, topology, clusters: Vec::new() };
        for job in Job::ALL.into_iter().filter(|job| is_wanted(*job, site)) {
            let role = places.role(job);
            let name = match topology {
                Topology::Segregated => format!("{}-{}", site.name, role_name(role)),
                Topology::Collapsed | Topology::Mixed => site.name.clone(),
            };
            let at = places.clusters.iter().position(|part| part.name == name);
            let at = at.unwrap_or_else(|| {
                places.clusters.push(Part { name, members: Vec::new(), jobs: Vec::new() });
                places.clusters.len() - 1
            });
            let part = &mut places.clusters[at];
            part.jobs.push(job);
            if !part.members.iter().any(|host| host.role == role) {
                part.members.extend(site.hosts_for(role));
                part.members.sort_by_key(|host| host.role);
            }
        }
        places.clusters.iter().try_for_each(|part| places.check(part))?;
        Ok(places)
    }

    /// The clusters.
    pub fn clusters(&self) -> &[Part<'a>] {
        &self.clusters
    }

    /// The remote nodes of a cluster. They belong to the one that runs the APIs.
    pub(crate) fn remotes(&self, part: &Part<'_>) -> Vec<&'a Host> {
        let has_some = self.site.settings.has_remotes && part.jobs.contains(&Job::Api);
        self.site.hosts_for(Role::Compute).filter(|_| has_some).collect()
    }

    /// The role whose hosts do a job.
    pub fn role(&self, job: Job) -> Role {
        let own = job.role();
        let has_own = self.site.hosts_for(own).next().is_some();
        if self.topology == Topology::Collapsed || !has_own { Role::Control } else { own }
    }

    /// The hosts that do a job.
    pub fn hosts(&self, job: Job) -> Vec<&'a Host> {
        self.site.hosts_for(self.role(job)).collect()
    }

    /// The role that a job must be bound to, if not all members of its cluster do it.
    pub fn bound_to(&self, job: Job, part: &Part<'_>) -> Option<Role> {
        let role = self.role(job);
        part.members.iter().any(|host| host.role != role).then_some(role)
    }

    /// The built-in services of the selected parts of OpenStack, by their unit names in Debian.
    /// [`Self::services`] also reflects `[units]` and `[services]`.
    pub fn units(&self) -> impl Iterator<Item = &'static Entry> {
        ENTRIES.iter().filter(|entry| self.site.openstack.contains(&entry.service))
    }

    /// The services of OpenStack, and the additional ones.
    pub fn services(&self) -> impl Iterator<Item = &'a Unit> + use<'a> {
        self.site.units.iter()
    }

    /// Whether a host does a job.
    pub(crate) fn does(&self, host: &Host, job: Job) -> bool {
        host.role == self.role(job) && is_wanted(job, self.site)
    }

    /// Whatever decides by majority needs three hosts, and every member needs a fence device.
    fn check(&self, part: &Part<'_>) -> Result<(), Mistake> {
        let count = part.members.len();
        if count < MEMBERS_MIN {
            let last = part.members.last().map_or(Role::Control, |host| host.role);
            let wrong = format!("the cluster '{}' would have {count} members", part.name);
            let instead = "a cluster needs at least 3 members: add hosts, or remove the line so that the \
             control hosts do its work";
            return Err(self.refused(last, wrong, instead));
        }
        for job in part.jobs.iter().filter(|job| self.has_votes(**job)) {
            let count = self.hosts(*job).len();
            if count < MEMBERS_MIN {
                let role = self.role(*job);
                let wrong = format!("{count} {} hosts are too few for a majority", role_name(role));
                let instead = "use at least 3 hosts, or remove the line so that the control hosts do its \
                     work";
                return Err(self.refused(role, wrong, instead));
            }
        }
        part.members.iter().chain(&self.remotes(part)).try_for_each(|host| self.check_fencing(host))
    }

    fn check_fencing(&self, host: &Host) -> Result<(), Mistake> {
        if host.bmc.is_none() {
            let kind = if host.role == Role::Compute { "remote node" } else { "member" };
            let wrong = format!("{} is a {kind} but has no BMC", host.name);
            let instead = "add 'bmcs = …' to the host's line: a lost host's services are recovered only after \
             the host has been fenced";
            return Err(self.refused(host.role, wrong, instead));
        }
        if self.site.pdu.is_some() && host.outlet.is_none() {
            let wrong = format!("there is a [pdu], and {} has no outlet on it", host.name);
            return Err(self.refused(
                host.role,
                wrong,
                "add 'outlets = \"[1-3]\"' to the host's line",
            ));
        }
        Ok(())
    }

    /// Whether the job's service has a quorum of its own.
    pub(crate) fn has_votes(&self, job: Job) -> bool {
        let copies_decide = matches!(self.site.database.kind, Kind::Galera | Kind::Drbd);
        job == Job::Queue || job == Job::Database && copies_decide
    }

    fn refused(&self, role: Role, wrong: String, instead: &str) -> Mistake {
        let at = self.site.lines.get(&role).map_or(0..0, toml::Spanned::span);
        Found::at(at, wrong, instead).in_text(&self.site.text)
    }

    /// Notes for the operator on endpoints, remote nodes and non-members.
    pub fn notes(&self) -> Vec<String> {
        let names = |hosts: Vec<&Host>| {
            hosts.iter().map(|host| host.name.as_str()).collect::<Vec<_>>().join(", ")
        };
        let remotes: Vec<&Host> =
            self.clusters.iter().flat_map(|part| self.remotes(part)).collect();
        let is_member = |host: &&Host| {
            remotes.contains(host) || self.clusters.iter().any(|part| part.members.contains(host))
        };
        let outside: Vec<&Host> = self.site.hosts.iter().filter(|host| !is_member(host)).collect();
        let database = self.site.database_vips();
        let database: Vec<String> = database.iter().map(|vip| vip.address.to_string()).collect();
        let mut notes = vec![
            format!("database: {}, port 3306", database.join(" or ")),
            format!("transport_url: {}, port 5672", names(self.hosts(Job::Queue))),
            format!("memcached_servers: {}, port 11211", names(self.hosts(Job::Api))),
        ];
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

/// The smallest group whose majority survives the loss of a host.
const MEMBERS_MIN: usize = 3;

/// Whether the site has any service of this job.
fn is_wanted(job: Job, site: &Site) -> bool {
    match job {
        Job::Balancer | Job::Database | Job::Queue | Job::Api => true,
        Job::Network | Job::Volume => site.units.iter().any(|unit| unit.job == job),
    }
}

/// What a role is called in the spec, in clusters' names and as an attribute of nodes.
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
