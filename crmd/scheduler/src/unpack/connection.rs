//! Remote and guest nodes and their connection resources.

use std::sync::Arc;

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::options::{MAINTENANCE, REMOTE_TRUSTED};
use rota_cib::resource::Resource;
use rota_cib::validate::unsupported::is_remote;
use rota_cib::zone::Zone;
use rota_types::{OpKind, WallTime};
use rustc_hash::FxHashMap;

use crate::model::{
    Discovery, NativeRemoteConnection, NodeIdx, NodeScore, NodeType, OpConf, PrimitiveConf,
    ResourceIdx, ResourceKind, WorkingSet,
};
use crate::nvset_resolver::{NvPairs, get};
use crate::unpack::resources::{self, CloneFlags, NewResource, ResourceBuilder};

/// Adds a node that is not in the configuration. It is not a placement candidate for existing resources.
pub(crate) fn add_node(world: &mut WorkingSet<'_>, name: Text, kind: NodeType) -> NodeIdx {
    let nid = world.nodes.next_id();
    let mut node = crate::unpack::nodes::new_node(name.clone(), name.clone(), kind);
    let state = world.cib.status.nodes.iter().find(|s| s.uname == name || s.id == name);
    crate::unpack::nodes::unpack_attributes(&mut node, world.cib, None, state, &world.resolver);
    world.nodes.push(node);
    world.node_by_name.insert(name.clone(), nid);
    world.node_by_id.insert(name, nid);
    for rsc in world.rscs.iter_mut() {
        rsc.candidates.all_mut().push(NodeScore::NOT_CANDIDATE);
    }
    nid
}

/// Unpacks `resource` if it is the connection of a Rota remote node. Such a node connects by itself, so its connection
/// is not in the resource table and gets no actions.
pub(crate) fn native_connection<'a>(
    builder: &ResourceBuilder<'_, 'a>,
    resource: &'a Resource,
) -> Option<NativeRemoteConnection> {
    let Resource::Primitive(primitive) = resource else { return None };
    let world = &*builder.world;
    let node = *world.node_by_name.get(&primitive.id)?;
    (is_remote(primitive) && world.nodes[node].is_native_remote_host()).then(|| {
        let agent = Some(("ocf", Some("pacemaker"), "remote"));
        let own = builder.explicit_meta(&primitive.meta, None, &NvPairs::new(), agent);
        let role = get(&own, "target-role");
        let is_disabled =
            role.is_some_and(|role| role.eq_ignore_ascii_case(Role::Stopped.as_str()));
        let pairs = builder.with_defaults(own, agent);
        let is_managed =
            resources::is_managed(&pairs, &world.props) && !MAINTENANCE.get_or_default(&pairs);
        let is_trusted = REMOTE_TRUSTED.get_or_default(&pairs);
        NativeRemoteConnection { node, gateway: None, is_disabled, is_managed, is_trusted }
    })
}

/// Puts a Rota remote node in maintenance if its connection resource is unmanaged, and shuts it down if that resource
/// is disabled or deleted, or if the cluster is stopping.
pub(crate) fn apply_connection_states(world: &mut WorkingSet<'_>, zone: &Zone) {
    if !world.nodes.iter().any(|node| node.is_native_remote_host()) {
        return;
    }
    world.is_cluster_stopping =
        crate::lifecycle::is_cluster_stopping(world.cib, WallTime(world.now), zone);
    let states = world.cib.status.nodes.iter();
    let gateways: FxHashMap<_, _> = states.map(|it| (&it.uname, it.gateway())).collect();
    let mut is_enabled = world.nodes.map(|node| !node.is_native_remote_host());
    for connection in &mut world.connections {
        let node = &mut world.nodes[connection.node];
        connection.gateway = gateways.get(&node.name).copied().flatten().cloned();
        node.maintenance |= !connection.is_managed;
        node.is_maintenance_configured |= !connection.is_managed;
        is_enabled[connection.node] =
            !(world.is_cluster_stopping || connection.is_disabled && connection.is_managed);
    }
    for (nid, node) in world.nodes.enumerate_mut() {
        node.status.shutdown |= !is_enabled[nid] && node.status.is_online_clean();
    }
}

/// Links remote and guest nodes to their connection resources, creating the implicit connections of guests.
pub(crate) fn link_connections(world: &mut WorkingSet<'_>) {
    reserve_replica_nodes(world);
    for rid in world.rscs.ids() {
        let is_connection = world.conf(rid).is_some_and(PrimitiveConf::is_connection);
        if is_connection
            && let Some(&nid) = world.node_by_name.get(&world.rscs[rid].id)
            && world.nodes[nid].is_remote()
        {
            world.nodes[nid].connection = Some(rid);
            world.rscs[rid].remote_node = Some(nid);
            if let Some(container) = world.rscs[rid].container {
                world.nodes[nid].container = Some(container);
            }
        }
    }
    for rid in world.rscs.ids() {
        let Some(name) = get(&world.rscs[rid].meta.pairs, "remote-node").cloned() else {
            continue;
        };
        if !world.rscs[rid].is_primitive() {
            continue;
        }
        let Some(&nid) = world.node_by_name.get(&name) else { continue };
        if world.nodes[nid].connection.is_some() {
            continue;
        }
        let connection = add_guest_connection(world, rid, &name);
        world.nodes[nid].connection = Some(connection);
        world.nodes[nid].container = Some(rid);
        world.rscs[connection].remote_node = Some(nid);
    }
    // Link each resource to the container that its `container` meta attribute names.
    for rid in world.rscs.ids() {
        let Some(name) = get(&world.rscs[rid].meta.pairs, "container").cloned() else { continue };
        if world.rscs[rid].container.is_none()
            && let Some(&container) = world.rsc_by_id.get(&name)
            && container != rid
        {
            world.rscs[rid].container = Some(container);
            world.rscs[container].contained.push(rid);
            world.implicit_colocations.push((rid, container));
        }
    }
}

/// Reserves each replica's guest node for its own bundled instance.
fn reserve_replica_nodes(world: &mut WorkingSet<'_>) {
    let inside: Vec<(NodeIdx, Option<ResourceIdx>)> = world
        .rscs
        .iter()
        .filter_map(|r| r.bundle_conf())
        .flat_map(|b| b.replicas.iter().filter_map(|r| r.node.map(|n| (n, r.child))))
        .collect();
    for (nid, child) in inside {
        for (rid, rsc) in world.rscs.enumerate_mut() {
            if Some(rid) != child {
                rsc.candidates[nid] =
                    NodeScore { discovery: Discovery::Never, ..NodeScore::NOT_CANDIDATE };
            }
        }
    }
}

/// Creates a guest's connection from the meta attributes of its container.
fn add_guest_connection(
    world: &mut WorkingSet<'_>,
    container: ResourceIdx,
    name: &Text,
) -> ResourceIdx {
    let meta = Arc::clone(&world.rscs[container].meta);
    let value = |n: &str| get(&meta.pairs, n).cloned();
    let mut params = Vec::new();
    if let Some(addr) = value("remote-addr") {
        params.push(("addr".into(), addr));
    }
    if let Some(port) = value("remote-port") {
        params.push(("port".into(), port));
    }
    let start_timeout = value("remote-connect-timeout").unwrap_or_else(|| "60s".into());
    let mut pairs = Vec::new();
    if let Some(allow) = value("remote-allow-migrate") {
        pairs.push(("allow-migrate".into(), allow));
    }
    if let Some(managed) = value("is-managed") {
        pairs.push(("is-managed".into(), managed));
    }
    let defaults: Vec<_> = world.cib.config.rsc_defaults.iter().collect();
    world.resolver.resolve_into(
        &defaults,
        None,
        &crate::nvset_resolver::RuleInputs::default(),
        &mut pairs,
    );
    let spec = ConnectionSpec {
        params,
        meta: pairs,
        start_timeout: &start_timeout,
        container,
        bundle: None,
    };
    add_connection(world, name, spec)
}

/// The definition of an implicit connection resource.
pub(crate) struct ConnectionSpec<'c> {
    /// The connection resource's parameters.
    pub params: NvPairs,
    /// The connection resource's meta attributes.
    pub meta: NvPairs,
    /// The timeout of the connection resource's start operation.
    pub start_timeout: &'c str,
    /// The guest's container resource.
    pub container: ResourceIdx,
    /// The parent bundle; `None` for an ordinary guest, whose connection is a top-level resource.
    pub bundle: Option<ResourceIdx>,
}

/// Creates the implicit connection resource for the guest node `name`.
pub(crate) fn add_connection(
    world: &mut WorkingSet<'_>,
    name: &Text,
    spec: ConnectionSpec<'_>,
) -> ResourceIdx {
    let op = |kind: OpKind, interval: u32, timeout: &str| OpConf {
        name: kind.into(),
        interval_ms: interval,
        role: None,
        enabled: true,
        sets_on_fail: false,
        options: vec![("timeout".into(), timeout.into())],
        source: None,
        is_duplicate: false,
    };
    world.primitives.push(PrimitiveConf {
        class: "ocf".into(),
        provider: Some("pacemaker".into()),
        agent: "remote".into(),
        params: Vec::new(),
        utilization: Vec::new(),
        ops: vec![op(OpKind::Monitor, 30_000, "30s"), op(OpKind::Start, 0, spec.start_timeout)],
        implicit_params: spec.params,
        params_depend_on_node: false,
        param_cache: Default::default(),
    });
    let prim = world.primitives.len() - 1;
    let meta = resources::parse_meta(spec.meta, &world.props, false, true, false);
    let new = NewResource {
        id: name,
        kind: ResourceKind::Primitive,
        primitive_index: Some(prim),
        parent: spec.bundle,
        meta: Arc::new(meta),
    };
    let rid = resources::add_resource(world, new, CloneFlags::default());
    world.rscs[rid].container = Some(spec.container);
    world.rscs[spec.container].contained.push(rid);
    if spec.bundle.is_none() {
        world.top_level.push(rid);
    }
    rid
}
