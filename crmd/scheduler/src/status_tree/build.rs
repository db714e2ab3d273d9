//! Builds the status model from the scheduler's tables.

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text};
use rota_types::WallTime;

use super::{
    Bundle, CloneSet, CollectiveInfo, Group, Health, Instance, Node, NodeKind, Replica,
    ResourceStatus, StatusTree,
};
use crate::input::unpack_state;
use crate::model::{
    NativeRemoteConnection, NodeIdx, NodeType, ResourceIdx, ResourceKind, WorkingSet,
};
use crate::options::Options;

/// Builds the status model of a CIB.
pub fn from_cib(cib: &Cib, now: WallTime, options: &Options) -> StatusTree {
    from_working_set(&unpack_state(cib, now, options))
}

/// Builds the status model from an unpacked CIB.
pub(crate) fn from_working_set(world: &WorkingSet<'_>) -> StatusTree {
    let counted: Vec<ResourceIdx> = world
        .rscs
        .ids()
        .filter(|&r| {
            let rsc = &world.rscs[r];
            rsc.is_primitive() && !(rsc.orphan && rsc.running_on.is_empty())
        })
        .collect();
    let disabled = |r: &&ResourceIdx| world.rscs[**r].meta.target_role == Some(Role::Stopped);
    let top_level = world.top_level.iter().filter(|&&rid| is_shown(world, rid));
    let connections =
        world.connections.iter().map(|it| ResourceStatus::Primitive(connection_status(world, it)));
    let disabled_connections = world.connections.iter().filter(|it| it.is_disabled).count();
    StatusTree {
        nodes: world.nodes.ids().map(|nid| node_status(world, nid)).collect(),
        resources: top_level.map(|&rid| resource_status(world, rid)).chain(connections).collect(),
        count: counted.len() + world.connections.len(),
        disabled: counted.iter().filter(disabled).count() + disabled_connections,
        blocked: counted.iter().filter(|&&r| world.rscs[r].is_blocked()).count(),
        maintenance: world.props.maintenance,
        stop_all: world.props.stop_all,
    }
}

/// Whether a resource is shown in the status. An orphan is shown only while it is active or failed.
fn is_shown(world: &WorkingSet<'_>, rid: ResourceIdx) -> bool {
    let rsc = &world.rscs[rid];
    !rsc.orphan || !rsc.running_on.is_empty() || rsc.has_failed()
}

fn node_status(world: &WorkingSet<'_>, nid: NodeIdx) -> Node {
    let node = &world.nodes[nid];
    let health = node.attributes.iter().filter(|(name, _)| name.starts_with("#health"));
    let health = health.map(|(_, value)| match value.as_str() {
        "red" => Health::Red,
        "yellow" => Health::Yellow,
        _ => Health::Green,
    });
    Node {
        name: node.name.clone(),
        id: node.id.clone(),
        sort: match node.kind {
            NodeType::Member => NodeKind::Member,
            NodeType::Remote => NodeKind::Remote,
            NodeType::Guest => NodeKind::Guest,
            NodeType::Ping => NodeKind::Ping,
        },
        // Show an unclean remote host as online until it is fenced, because Masakari evacuates offline hosts.
        online: node.status.online || node.is_native_remote_host() && node.status.unclean,
        pending: node.pending,
        unclean: node.status.unclean,
        standby: node.standby,
        standby_by_failure: node.standby_by_failure,
        maintenance: node.maintenance && !node.is_fencing_withheld(),
        shutdown: node.status.shutdown,
        expected_up: node.expected_up,
        health: health.max().unwrap_or_default(),
        health_counts: world.props.health != crate::model::HealthStrategy::None,
        running: node.running.len(),
        container: node.container.map(|rid| {
            let host = world.rscs[rid].running_on.first();
            (world.rscs[rid].id.clone(), host.map(|&host| world.nodes[host].name.clone()))
        }),
    }
}

fn connection_status(world: &WorkingSet<'_>, connection: &NativeRemoteConnection) -> Instance {
    let id = world.nodes[connection.node].name.clone();
    Instance {
        full_id: id.clone(),
        id,
        numbered: true,
        agent: NativeRemoteConnection::AGENT.into(),
        role: connection.role(),
        target_role: connection.is_disabled.then_some(Role::Stopped),
        promotable: false,
        nodes: connection.gateway.iter().cloned().collect(),
        on_online: connection.gateway.is_some(),
        on_unclean: false,
        on_lost_guest: false,
        pending: None,
        failed: false,
        failure_ignored: false,
        probe_error: None,
        managed: connection.is_managed && !world.props.maintenance,
        maintenance: world.props.maintenance,
        blocked: false,
        orphan: false,
        connects_guest: false,
        locked_to: None,
    }
}

fn collective_info(world: &WorkingSet<'_>, rid: ResourceIdx) -> CollectiveInfo {
    let rsc = &world.rscs[rid];
    CollectiveInfo {
        id: rsc.id.clone(),
        managed: rsc.is_managed(),
        maintenance: rsc.maintenance,
        target_role: rsc.meta.target_role,
    }
}

fn resource_status(world: &WorkingSet<'_>, rid: ResourceIdx) -> ResourceStatus {
    let rsc = &world.rscs[rid];
    match &rsc.kind {
        ResourceKind::Primitive => ResourceStatus::Primitive(instance_status(world, rid)),
        ResourceKind::Group { .. } => ResourceStatus::Group(Group {
            whole: collective_info(world, rid),
            members: rsc.children.iter().map(|&child| instance_status(world, child)).collect(),
        }),
        ResourceKind::Clone(conf) => ResourceStatus::Clone(CloneSet {
            whole: collective_info(world, rid),
            child: rsc.children.first().map(|&c| world.rscs[c].conf_id.clone()).unwrap_or_default(),
            promotable: conf.promotable,
            unique: conf.unique,
            max: conf.max,
            instances: rsc
                .children
                .iter()
                .filter_map(|&child| clone_instance_status(world, child))
                .collect(),
            stopped_on: node_names(world, &stopped_on(world, rid)),
        }),
        ResourceKind::Bundle(conf) => ResourceStatus::Bundle(Bundle {
            whole: collective_info(world, rid),
            kind: conf
                .replicas
                .first()
                .and_then(|replica| world.conf(replica.container))
                .map(|container| container.agent.clone())
                .unwrap_or_default(),
            image: conf.image.clone(),
            unique: conf.per_host > 1,
            replicas: conf.replicas.iter().map(|one| replica_status(world, one)).collect(),
        }),
    }
}

/// The status of a clone instance; `None` for an inactive orphan.
fn clone_instance_status(world: &WorkingSet<'_>, rid: ResourceIdx) -> Option<ResourceStatus> {
    let is_active = world.leaves(rid).iter().any(|&leaf| world.rscs[leaf].is_active());
    (is_active || !world.rscs[rid].orphan).then(|| resource_status(world, rid))
}

fn replica_status(world: &WorkingSet<'_>, replica: &crate::model::Replica) -> Replica {
    Replica {
        address: replica.ipaddr.clone(),
        ip: replica.ip.map(|rid| instance_status(world, rid)),
        child: replica.child.map(|rid| instance_status(world, rid)),
        container: instance_status(world, replica.container),
        remote: replica.remote.map(|rid| instance_status(world, rid)),
    }
}

fn node_names(world: &WorkingSet<'_>, nodes: &[NodeIdx]) -> Vec<Text> {
    nodes.iter().map(|&nid| world.nodes[nid].name.clone()).collect()
}

fn instance_status(world: &WorkingSet<'_>, rid: ResourceIdx) -> Instance {
    let rsc = &world.rscs[rid];
    let agent = world.conf(rid).map(|conf| {
        let provider = conf.provider.as_ref().map(|p| format!("{p}:")).unwrap_or_default();
        format!("{}:{provider}{}", conf.class, conf.agent)
    });
    let only_node = match rsc.running_on.as_slice() {
        [one] => Some(&world.nodes[*one]),
        _ => None,
    };
    let name = |nid: NodeIdx| world.nodes[nid].name.clone();
    Instance {
        id: rsc.conf_id.clone(),
        full_id: rsc.id.clone(),
        numbered: !rsc.anonymous,
        agent: agent.unwrap_or_default().into(),
        role: rsc.role,
        target_role: rsc.meta.target_role,
        promotable: rsc.promotable,
        nodes: node_names(world, &rsc.running_on),
        on_online: only_node.is_some_and(|node| node.status.online),
        on_unclean: only_node.is_some_and(|node| !node.status.online && node.status.unclean),
        on_lost_guest: only_node
            .is_some_and(|node| node.kind == NodeType::Guest && !node.status.online),
        pending: rsc.pending_task.as_ref().map(|(task, nid)| (task.clone(), name(*nid))),
        failed: rsc.has_failed(),
        failure_ignored: rsc.failure_ignored,
        probe_error: rsc.probe_error,
        managed: rsc.is_managed() && (world.props.stop_orphans || !rsc.orphan),
        maintenance: rsc.maintenance || rsc.running_on.iter().any(|&n| world.nodes[n].maintenance),
        blocked: rsc.is_blocked(),
        orphan: rsc.orphan,
        connects_guest: rsc.remote_node.is_some_and(|n| world.nodes[n].kind == NodeType::Guest)
            && rsc.container.is_some()
            && !rsc.orphan,
        locked_to: rsc.lock_node.map(name),
    }
}

/// The nodes on which a clone is shown as stopped: its candidate and banned nodes, or the probed nodes if there are
/// none, minus those with an active instance.
fn stopped_on(world: &WorkingSet<'_>, clone: ResourceIdx) -> Vec<NodeIdx> {
    let mut listed: crate::model::Table<NodeIdx, bool> =
        world.rscs[clone].candidates.iter().map(|c| c.is_candidate).collect();
    for ban in world.constraints.bans.iter().filter(|b| b.rid == clone) {
        listed[ban.nid] = true;
    }
    let leaves = world.leaves(clone);
    if !listed.iter().any(|&is_listed| is_listed) {
        for &nid in leaves.iter().flat_map(|&l| &world.rscs[l].known_on) {
            listed[nid] = true;
        }
    }
    for &nid in leaves.iter().flat_map(|&l| &world.rscs[l].running_on) {
        listed[nid] = false;
    }
    world.nodes.ids().filter(|&n| listed[n] && world.nodes[n].kind != NodeType::Ping).collect()
}
