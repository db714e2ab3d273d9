//! Remote and guest nodes and their connection resources.

use std::sync::Arc;

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::resource::Resource;
use rota_cib::validate::closed::is_remote;
use rota_ids::OpKind;
use rustc_hash::FxHashMap;

use crate::model::{
    Cand, Discover, EnrolledConnection, Kind, Nid, NodeSort, OpConf, PrimConf, Rid, World,
};
use crate::read::resources::{self, Instance, Maker, New};
use crate::values::{Pairs, get};

/// Adds a node that is not configured. By default it is no candidate for existing resources.
pub(crate) fn add_node(world: &mut World<'_>, name: Text, sort: NodeSort) -> Nid {
    let nid = world.nodes.next_id();
    let mut node = crate::read::nodes::new(name.clone(), name.clone(), sort);
    let state = world.cib.status.nodes.iter().find(|s| s.uname == name || s.id == name);
    crate::read::nodes::attributes(&mut node, world.cib, None, state, &world.values);
    world.nodes.push(node);
    world.node_by_name.insert(name.clone(), nid);
    world.node_by_id.insert(name, nid);
    for rsc in world.rscs.iter_mut() {
        rsc.candidates.all_mut().push(Cand::ABSENT);
    }
    nid
}

/// The connection of a remote node that connects itself. It gets no row and no actions.
pub(crate) fn of_enrolled<'a>(
    maker: &Maker<'_, 'a>,
    resource: &'a Resource,
) -> Option<EnrolledConnection> {
    let Resource::Primitive(primitive) = resource else { return None };
    let world = &*maker.world;
    let node = *world.node_by_name.get(&primitive.id)?;
    (is_remote(primitive) && world.nodes[node].connects_itself()).then(|| {
        let agent = Some(("ocf", Some("pacemaker"), "remote"));
        let own = maker.said(&primitive.meta, None, &Pairs::new(), agent);
        let role = get(&own, "target-role");
        let is_disabled =
            role.is_some_and(|role| role.eq_ignore_ascii_case(Role::Stopped.as_str()));
        let meta =
            resources::meta(maker.with_defaults(own, agent), &world.opts, false, true, false);
        let is_managed = meta.managed && !meta.maintenance;
        EnrolledConnection { node, gateway: None, is_disabled, is_managed }
    })
}

/// A node whose connection is unmanaged is in maintenance. One whose connection is disabled or deleted
/// is shut down.
pub(crate) fn follow_connections(world: &mut World<'_>) {
    if !world.nodes.iter().any(|node| node.connects_itself()) {
        return;
    }
    let states = world.cib.status.nodes.iter();
    let gateways: FxHashMap<_, _> = states.map(|it| (&it.uname, it.gateway())).collect();
    let mut is_wanted = world.nodes.map(|node| !node.connects_itself());
    for connection in &mut world.connections {
        let node = &mut world.nodes[connection.node];
        connection.gateway = gateways.get(&node.name).copied().flatten().cloned();
        node.maintenance |= !connection.is_managed;
        is_wanted[connection.node] = !connection.is_disabled || !connection.is_managed;
    }
    for (nid, node) in world.nodes.each_mut() {
        node.found.shutdown |= !is_wanted[nid] && node.found.is_sound();
    }
}

/// Ties remote and guest nodes to their connections.
pub(crate) fn connect(world: &mut World<'_>) {
    close_replicas(world);
    for rid in world.rscs.ids() {
        let is_connection = world.conf(rid).is_some_and(PrimConf::is_connection);
        if is_connection
            && let Some(&nid) = world.node_by_name.get(&world.rscs[rid].id)
            && world.nodes[nid].is_remote()
        {
            world.nodes[nid].connection = Some(rid);
            world.rscs[rid].serves = Some(nid);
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
        let connection = guest_connection(world, rid, &name);
        world.nodes[nid].connection = Some(connection);
        world.nodes[nid].container = Some(rid);
        world.rscs[connection].serves = Some(nid);
    }
    // A container named by a meta attribute.
    for rid in world.rscs.ids() {
        let Some(name) = get(&world.rscs[rid].meta.pairs, "container").cloned() else { continue };
        if world.rscs[rid].container.is_none()
            && let Some(&container) = world.by_id.get(&name)
            && container != rid
        {
            world.rscs[rid].container = Some(container);
            world.rscs[container].fillers.push(rid);
            world.implied.push((rid, container));
        }
    }
}

/// Reserves each replica's guest node for its own bundled instance.
fn close_replicas(world: &mut World<'_>) {
    let inside: Vec<(Nid, Option<Rid>)> = world
        .rscs
        .iter()
        .filter_map(|r| r.bundle_conf())
        .flat_map(|b| b.replicas.iter().filter_map(|r| r.node.map(|n| (n, r.child))))
        .collect();
    for (nid, child) in inside {
        for (rid, rsc) in world.rscs.each_mut() {
            if Some(rid) != child {
                rsc.candidates[nid] = Cand { discover: Discover::Never, ..Cand::ABSENT };
            }
        }
    }
}

/// Creates a guest's connection from the meta attributes of its container.
fn guest_connection(world: &mut World<'_>, container: Rid, name: &Text) -> Rid {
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
    world.values.collect(&defaults, None, &crate::values::Context::default(), &mut pairs);
    let made =
        Connection { params, meta: pairs, start_timeout: &start_timeout, container, bundle: None };
    connection(world, name, made)
}

/// The definition of an implicit connection resource.
pub(crate) struct Connection<'c> {
    /// Parameters that the connection gets.
    pub params: Pairs,
    /// Its meta attributes.
    pub meta: Pairs,
    /// How long it may take to connect.
    pub start_timeout: &'c str,
    /// The guest's container resource.
    pub container: Rid,
    /// The parent bundle; `None` for an ordinary guest, whose connection is a top-level resource.
    pub bundle: Option<Rid>,
}

/// Makes the connection to a node of that name.
pub(crate) fn connection(world: &mut World<'_>, name: &Text, made: Connection<'_>) -> Rid {
    let op = |kind: OpKind, interval: u32, timeout: &str| OpConf {
        name: kind.into(),
        interval_ms: interval,
        role: None,
        enabled: true,
        options: vec![("timeout".into(), timeout.into())],
        source: None,
        ambiguous: false,
    };
    world.prims.push(PrimConf {
        class: "ocf".into(),
        provider: Some("pacemaker".into()),
        agent: "remote".into(),
        params: Vec::new(),
        utilization: Vec::new(),
        ops: vec![op(OpKind::Monitor, 30_000, "30s"), op(OpKind::Start, 0, made.start_timeout)],
        fixed_params: made.params,
        params_by_node: false,
        everywhere: Default::default(),
    });
    let prim = world.prims.len() - 1;
    let meta = resources::meta(made.meta, &world.opts, false, true, false);
    let new = New {
        id: name,
        kind: Kind::Primitive,
        prim: Some(prim),
        parent: made.bundle,
        meta: Arc::new(meta),
    };
    let rid = resources::add(world, new, Instance::default());
    world.rscs[rid].container = Some(made.container);
    world.rscs[made.container].fillers.push(rid);
    if made.bundle.is_none() {
        world.top.push(rid);
    }
    rid
}
