//! The services of the compute hosts, and the notifier that has their instances evacuated.

use super::openstack::{create_clone, create_singleton};
use super::{BLOCK_ON_FAILURE, CommandBuilder};
use crate::placement::ServiceTier;

/// Adds the services. None is ordered with the control plane, whose recovery must not wait for a compute host.
pub(super) fn add_compute_services(builder: &mut CommandBuilder<'_>) {
    let site = builder.placement.site;
    if builder.placement.remote_nodes(builder.cluster).is_empty() {
        return;
    }
    for unit in &site.compute_units {
        let is_also_on_members = site.units.iter().any(|other| other.name == unit.name);
        let id = format!("{}{}", if is_also_on_members { "compute-" } else { "" }, unit.name);
        let clone = create_clone(builder, &id, &[unit]);
        builder.push_command(&format!(
            "constraint location {clone} rule resource-discovery=never score=-INFINITY #kind ne remote"
        ));
        builder.resource_ids.push(clone.clone());
        builder.openstack_ids.push(clone);
    }
    if site.cloud.has_masakari {
        let agent = format!(
            "systemd:rota-masakari-notifier op monitor interval=10s timeout=60s op stop timeout=100s \
             {BLOCK_ON_FAILURE}"
        );
        create_singleton(builder, "masakari-notifier", &agent, ServiceTier::Api);
        builder.openstack_ids.push("masakari-notifier".to_owned());
    }
}
