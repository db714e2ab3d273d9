//! The enabled services of a cluster, and the nodes that provide each.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::constraint::Role;
use rota_ids::{OpKind, Text};
use rota_policy::status_tree::{Instance, ResourceStatus, StatusTree};

/// The services by resource ID. All instances of a clone or bundle are one service.
pub(crate) type Services = BTreeMap<Text, Service>;

#[derive(Default)]
pub(crate) struct Service {
    /// The nodes on which an instance is recorded as active, in any role or condition.
    pub locations: BTreeSet<Text>,
    /// The online nodes with a working instance in the required role.
    pub providers: BTreeSet<Text>,
    pub needs_promotion: bool,
}

impl Service {
    pub fn is_available(&self) -> bool {
        !self.providers.is_empty()
    }
}

/// Collects the enabled services. Instances on the `absent` nodes provide nothing.
pub(crate) fn collect(tree: &StatusTree, absent: &BTreeSet<&str>) -> Services {
    let mut services = Services::new();
    let instances = tree.resources.iter().flat_map(instances_by_service);
    for (id, instance) in instances.filter(|(_, instance)| is_enabled_service(instance)) {
        let service = services.entry(id.clone()).or_default();
        service.needs_promotion =
            instance.promotable && instance.target_role != Some(Role::Unpromoted);
        service.locations.extend(instance.nodes.iter().cloned());
        if is_working(instance) && (!service.needs_promotion || instance.role == Role::Promoted) {
            let present = instance.nodes.iter().filter(|node| !absent.contains(node.as_str()));
            service.providers.extend(present.cloned());
        }
    }
    services
}

fn instances_by_service(resource: &ResourceStatus) -> Vec<(&Text, &Instance)> {
    let ResourceStatus::Bundle(bundle) = resource else {
        return resource.instances().into_iter().map(|it| (&it.id, it)).collect();
    };
    let replicas = bundle.replicas.iter().map(|replica| match &replica.child {
        Some(child) => (&child.id, child),
        None => (&bundle.whole.id, &replica.container),
    });
    replicas.collect()
}

fn is_enabled_service(instance: &Instance) -> bool {
    let is_infrastructure =
        instance.agent.starts_with("stonith:") || instance.agent == "ocf:pacemaker:remote";
    !(is_infrastructure || instance.orphan || instance.is_disabled())
}

fn is_working(instance: &Instance) -> bool {
    let role_changes = [OpKind::Start, OpKind::Stop, OpKind::Promote, OpKind::Demote];
    let is_changing = instance
        .pending
        .as_ref()
        .is_some_and(|(task, _)| role_changes.map(Text::from).contains(task));
    !(instance.failed || instance.on_lost_guest || is_changing)
}
