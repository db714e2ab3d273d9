//! Derives the record of what the cluster manages from a scheduler run.

use rota_instance::management::{HostService, Management, NodeSelection};

use crate::assign::Assignment;
use crate::limits::resource_limits;
use crate::model::ResourceIdx;
use crate::schedule::probe::is_discovery_enabled;

pub(crate) fn read(world: &Assignment<'_>) -> Management {
    let maintenance_nodes =
        world.nodes.ids().filter(|&nid| world.nodes[nid].is_maintenance_configured);
    let mut management = Management {
        maintenance_nodes: maintenance_nodes.map(|nid| world.nodes[nid].name.clone()).collect(),
        ..Management::default()
    };
    for (rid, rsc) in world.rscs.enumerate().filter(|(_, it)| it.is_primitive() && !it.orphan) {
        // Fence devices and connections have no service that could be changed by hand.
        if world.is_fence_device(rid) || rsc.remote_node.is_some() {
            continue;
        }
        if !rsc.meta.managed || rsc.maintenance || may_move_by_hand(world, rid) {
            management.unmanaged.insert(rsc.conf_id.clone());
        }
        if let Some(service) = host_service(world, rid) {
            let entry = management.services.entry(rsc.conf_id.clone());
            entry.or_insert_with(|| (service, probed_nodes(world, rid)));
        }
    }
    management
}

/// Whether an instance runs on a node in maintenance, and it matters to other nodes where it runs or is promoted.
fn may_move_by_hand(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    world.rscs[rid].running_on.iter().any(|&nid| world.nodes[nid].is_maintenance_configured) && {
        let limits = resource_limits(world, rid, &[]);
        limits.active_max.is_some() || limits.promoted_max > 0
    }
}

fn host_service(world: &Assignment<'_>, rid: ResourceIdx) -> Option<HostService> {
    let conf = world.conf(rid)?;
    match (conf.class.as_str(), conf.provider.as_deref()) {
        ("systemd", _) => Some(HostService::Unit(conf.agent.clone())),
        ("ocf", Some("rota")) if HostService::packaged_units(&conf.agent).next().is_some() => {
            Some(HostService::OwnAgent(conf.agent.clone()))
        }
        _ => None,
    }
}

/// Where a resource is never probed, its unit is the host's own business.
fn probed_nodes(world: &Assignment<'_>, rid: ResourceIdx) -> NodeSelection {
    let nodes = world.nodes.enumerate();
    NodeSelection::new(nodes.map(|(nid, node)| (&node.name, is_discovery_enabled(world, rid, nid))))
}
