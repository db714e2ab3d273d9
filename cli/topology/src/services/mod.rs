//! A cluster's commands: fencing first, then the services in start order.

mod database;
mod fencing;
mod openstack;
mod order;
mod traffic;

use crate::command::Command;
use crate::places::{Job, Part, Places, role_name};
use crate::spec::Agents;

/// The node attribute that holds a member's role.
const ROLE: &str = "host-role";

/// The tag that holds all services made from a spec.
pub const TAG: &str = "topology";

/// The tag of the services that need a bootstrapped database: OpenStack's and the additional ones.
pub const OPENSTACK_TAG: &str = "topology-openstack";

/// Expires failures, so that a failed start is retried after its dependencies have come up.
const AGAIN: &str = "failure-timeout=60s";

/// The commands that configure an empty cluster.
pub fn commands(places: &Places<'_>, part: &Part<'_>) -> Vec<Command> {
    let mut orders = Orders {
        places,
        part,
        commands: Vec::new(),
        stages: Vec::new(),
        all: Vec::new(),
        openstack: Vec::new(),
    };
    orders.roles();
    for host in places.remotes(part) {
        orders.give(&format!(
            "resource create {} ocf:pacemaker:remote server={}",
            host.name, host.address
        ));
    }
    fencing::add(&mut orders);
    for job in &part.jobs {
        match job {
            Job::Balancer => traffic::add(&mut orders),
            Job::Database => database::add(&mut orders),
            Job::Queue => openstack::add_queue(&mut orders),
            Job::Api => openstack::add_cache(&mut orders),
            Job::Network | Job::Volume => {}
        }
    }
    openstack::add(&mut orders);
    order::add(&mut orders);
    let tag = Command::new(&format!("tag create {TAG} {}", orders.all.join(" ")));
    orders.commands.push(tag);
    if !orders.openstack.is_empty() {
        orders.give(&format!("tag create {OPENSTACK_TAG} {}", orders.openstack.join(" ")));
    }
    orders.commands
}

/// Collects the commands of one cluster.
struct Orders<'a> {
    places: &'a Places<'a>,
    part: &'a Part<'a>,
    commands: Vec<Command>,
    /// The start stage of each ordered resource.
    stages: Vec<(order::Stage, String)>,
    /// All services.
    all: Vec<String>,
    /// The members of [`OPENSTACK_TAG`].
    openstack: Vec<String>,
}

impl Orders<'_> {
    fn give(&mut self, words: &str) {
        self.commands.push(Command::new(words));
    }

    /// Registers a resource and restricts it to the hosts of its job.
    fn place(&mut self, id: &str, job: Job) {
        self.all.push(id.to_owned());
        if let Some(role) = self.places.bound_to(job, self.part) {
            // Exclusive discovery skips probes on other nodes, where the agent may not be installed.
            self.give(&format!(
                "constraint location {id} rule resource-discovery=exclusive score=0 {ROLE} eq {}",
                role_name(role)
            ));
        } else if !self.places.remotes(self.part).is_empty() {
            self.give(&format!("constraint location {id} rule resource-discovery=never score=-INFINITY #kind ne cluster"));
        }
    }

    fn roles(&mut self) {
        let is_bound = |job: &Job| self.places.bound_to(*job, self.part).is_some();
        if !self.part.jobs.iter().any(is_bound) {
            return;
        }
        for host in &self.part.members {
            self.give(&format!("node attribute {} {ROLE}={}", host.name, role_name(host.role)));
        }
    }

    fn is_own(&self) -> bool {
        self.places.site.agents == Agents::Rota
    }
}
