//! A cluster's commands: fencing first, then the services in start order.

mod compute;
mod connection_guard;
mod database;
mod fencing;
mod load_balancer;
mod openstack;
mod order;

use crate::command::Command;
use crate::placement::{ClusterLayout, Placement, ServiceTier, role_name};
use crate::spec::AgentProvider;

/// The node attribute that holds a member's role.
const ROLE_ATTRIBUTE: &str = "host-role";

/// The tag that holds all services made from a spec.
pub const TAG: &str = "topology";

/// The tag of the services that need a bootstrapped database: OpenStack services and custom services.
pub const OPENSTACK_TAG: &str = "topology-openstack";

/// Expires failures, so that a failed start is retried after its dependencies have come up.
const FAILURE_TIMEOUT_META: &str = "failure-timeout=60s";

/// For the stop of a helper that holds no data, which is no reason to fence a host.
const BLOCK_ON_FAILURE: &str = "on-fail=block";

/// The commands that configure an empty cluster.
pub fn commands(placement: &Placement<'_>, cluster: &ClusterLayout<'_>) -> Vec<Command> {
    let mut builder = CommandBuilder {
        placement,
        cluster,
        commands: Vec::new(),
        start_stages: Vec::new(),
        resource_ids: Vec::new(),
        openstack_ids: Vec::new(),
    };
    builder.add_role_attributes();
    for host in placement.remote_nodes(cluster) {
        builder.push_command(&format!(
            "resource create {} ocf:pacemaker:remote server={}",
            host.name, host.address
        ));
    }
    fencing::add_fence_devices(&mut builder);
    connection_guard::add_connection_guard(&mut builder);
    for tier in &cluster.jobs {
        match tier {
            ServiceTier::Balancer => load_balancer::add_haproxy_and_vips(&mut builder),
            ServiceTier::Database => database::add_database(&mut builder),
            ServiceTier::Queue => openstack::add_queue(&mut builder),
            ServiceTier::Api => openstack::add_cache(&mut builder),
            ServiceTier::Network | ServiceTier::Volume => {}
        }
    }
    openstack::add_openstack_services(&mut builder);
    order::add_order_constraints(&mut builder);
    compute::add_compute_services(&mut builder);
    let tag = Command::new(&format!("tag create {TAG} {}", builder.resource_ids.join(" ")));
    builder.commands.push(tag);
    if !builder.openstack_ids.is_empty() {
        builder.push_command(&format!(
            "tag create {OPENSTACK_TAG} {}",
            builder.openstack_ids.join(" ")
        ));
    }
    builder.commands
}

/// Collects the commands of one cluster.
struct CommandBuilder<'a> {
    placement: &'a Placement<'a>,
    cluster: &'a ClusterLayout<'a>,
    commands: Vec<Command>,
    /// The start stage of each ordered resource.
    start_stages: Vec<(order::StartStage, String)>,
    /// The resource IDs of all services added so far.
    resource_ids: Vec<String>,
    /// The members of [`OPENSTACK_TAG`].
    openstack_ids: Vec<String>,
}

impl CommandBuilder<'_> {
    fn push_command(&mut self, args: &str) {
        self.commands.push(Command::new(args));
    }

    /// Registers a resource and restricts it to the hosts of its service tier.
    fn place_resource(&mut self, id: &str, tier: ServiceTier) {
        self.resource_ids.push(id.to_owned());
        if let Some(role) = self.placement.required_role(tier, self.cluster) {
            // Exclusive discovery skips probes on other nodes, where the agent may not be installed.
            self.push_command(&format!(
                "constraint location {id} rule resource-discovery=exclusive score=0 {ROLE_ATTRIBUTE} eq {}",
                role_name(role)
            ));
        } else if !self.placement.remote_nodes(self.cluster).is_empty() {
            self.push_command(&format!("constraint location {id} rule resource-discovery=never score=-INFINITY #kind ne cluster"));
        }
    }

    fn add_role_attributes(&mut self) {
        let is_bound =
            |tier: &ServiceTier| self.placement.required_role(*tier, self.cluster).is_some();
        if !self.cluster.jobs.iter().any(is_bound) {
            return;
        }
        for host in &self.cluster.members {
            self.push_command(&format!(
                "node attribute {} {ROLE_ATTRIBUTE}={}",
                host.name,
                role_name(host.role)
            ));
        }
    }

    fn uses_rota_agents(&self) -> bool {
        self.placement.site.agents == AgentProvider::Rota
    }
}
