//! Creates a bundle's resources. Each replica has a container and, as configured, a virtual IP, a connection and an
//! instance of the bundled resource.

use std::sync::Arc;

use rota_cib::resource::{Bundle, Primitive};
use rota_cib::value::lenient_integer;
use rota_cib::{Text, options};
use rota_types::OpKind;

use super::container_params::{container_params, control_port, promoted_count, replica_count};
use crate::model::{
    BundleConf, CloneConf, Discovery, NodeIdx, NodeScore, NodeType, OpConf, PrimitiveConf, Replica,
    ResourceIdx, ResourceKind, WorkingSet,
};
use crate::nvset_resolver::{NvPairs, boolean, get};
use crate::unpack::connection::{ConnectionSpec, add_connection, add_node};
use crate::unpack::resources::{
    self, CloneFlags, InheritedAttributes, NewResource, ResourceBuilder,
};

/// What all replicas of a bundle have in common.
struct ReplicaTemplate<'a> {
    /// The bundle's configuration.
    bundle: &'a Bundle,
    /// The bundle's index.
    rid: ResourceIdx,
    /// The bundle's meta attributes, which each replica's resources inherit.
    meta: NvPairs,
    /// The implicit clone of the bundled resource.
    clone: Option<ResourceIdx>,
    /// The address of each replica.
    addresses: Vec<Option<Text>>,
}

/// Creates a bundle and the resources of its replicas: a container each and, as configured, a virtual IP, a connection
/// and an instance of the bundled resource.
pub(crate) fn unpack<'a>(builder: &mut ResourceBuilder<'_, 'a>, bundle: &'a Bundle) -> ResourceIdx {
    let value = |name: &str| get(&bundle.container, name);
    let number =
        |name: &str| value(name).and_then(|v| lenient_integer(v)).map(|n| n.max(0) as usize);
    let explicit_meta = builder.explicit_meta(&bundle.meta, None, &Vec::new(), None);
    let pairs = builder.with_defaults(explicit_meta.clone(), None);
    let promoted_max = promoted_count(bundle);
    let max = replica_count(bundle);
    let per_host = number("replicas-per-host").unwrap_or(1).max(1);
    let promotable = options::PROMOTABLE.get_or_default(&pairs);
    let promoted_max = if promotable {
        promoted_max.max(options::PROMOTED_MAX.get_or_default(&pairs).value().max(0) as usize)
    } else {
        promoted_max
    };
    let meta =
        Arc::new(resources::parse_meta(pairs.clone(), &builder.world.props, false, false, false));
    let conf = BundleConf {
        replicas: Vec::new(),
        per_host,
        max,
        promoted_max,
        clone: None,
        image: value("image").cloned().unwrap_or_default(),
    };
    let new = NewResource {
        id: &bundle.id,
        kind: ResourceKind::Bundle(Box::new(conf)),
        primitive_index: None,
        parent: None,
        meta: Arc::clone(&meta),
    };
    let rid = resources::add_resource(builder.world, new, CloneFlags::default());
    let clone = bundle.primitive.as_ref().map(|p| {
        add_bundled_clone(builder, bundle, p, rid, explicit_meta, (max, per_host, promoted_max))
    });
    let template = ReplicaTemplate {
        bundle,
        rid,
        meta: pairs,
        clone,
        addresses: replica_addresses(bundle, max),
    };
    let created: Vec<Replica> =
        (0..max).map(|n| add_replica(builder.world, &template, n)).collect();
    if let ResourceKind::Bundle(conf) = &mut builder.world.rscs[rid].kind {
        conf.replicas = created.clone();
        conf.clone = clone;
    }
    let children = &mut builder.world.rscs[rid].children;
    for r in &created {
        children.extend([r.ip, Some(r.container), r.remote].into_iter().flatten());
    }
    children.extend(clone);
    rid
}

/// Consecutive addresses from `ip-range-start`, one per replica.
fn replica_addresses(bundle: &Bundle, max: usize) -> Vec<Option<Text>> {
    let first = bundle.network.as_ref().and_then(|n| get(&n.attributes, "ip-range-start"));
    let Some(first) = first else { return vec![None; max] };
    let Ok(first) = first.parse::<std::net::IpAddr>() else { return vec![None; max] };
    (0..max)
        .map(|n| {
            let text = match first {
                std::net::IpAddr::V4(ip) => {
                    std::net::Ipv4Addr::from(u32::from(ip).wrapping_add(n as u32)).to_string()
                }
                std::net::IpAddr::V6(ip) => {
                    std::net::Ipv6Addr::from(u128::from(ip).wrapping_add(n as u128)).to_string()
                }
            };
            Some(text.into())
        })
        .collect()
}

/// Creates the clone of the bundled primitive, with one instance per replica.
fn add_bundled_clone<'a>(
    builder: &mut ResourceBuilder<'_, 'a>,
    bundle: &'a Bundle,
    p: &'a Primitive,
    parent: ResourceIdx,
    mut explicit_meta: NvPairs,
    (max, per_host, promoted_max): (usize, usize, usize),
) -> ResourceIdx {
    let promotable = promoted_max > 0;
    let name: Text = if promoted_count(bundle) > 0 {
        format!("{}-master", bundle.id).into()
    } else {
        format!("{}-clone", bundle.id).into()
    };
    let unique = per_host > 1;
    for (n, v) in [
        ("ordered", "true".to_owned()),
        ("clone-max", max.to_string()),
        ("globally-unique", unique.to_string()),
    ] {
        explicit_meta.retain(|(name, _)| name != n);
        explicit_meta.push((n.into(), v.into()));
    }
    let inner = builder.with_defaults(explicit_meta.clone(), None);
    let conf = CloneConf {
        max,
        node_max: per_host,
        promoted_max,
        promoted_node_max: 1,
        promotable,
        unique,
        unique_requested: false,
        ordered: true,
        interleave: options::INTERLEAVE.get_or_default(&inner),
        min: options::CLONE_MIN.get_or_default(&inner).value().max(0) as usize,
    };
    // The bundled primitive may set `notify` itself.
    let own = p.meta.iter().find_map(|s| s.get("notify")).and_then(|v| boolean(v));
    let notify = options::NOTIFY.get_or_default(&inner) || own.unwrap_or(false);
    let meta = Arc::new(resources::parse_meta(inner, &builder.world.props, false, false, true));
    let new = NewResource {
        id: &name,
        kind: ResourceKind::Clone(Box::new(conf)),
        primitive_index: None,
        parent: Some(parent),
        meta,
    };
    let rid = resources::add_resource(
        builder.world,
        new,
        CloneFlags { instance_number: None, unique, notify, promotable },
    );
    let inherited = InheritedAttributes { meta: explicit_meta, params: Vec::new() };
    let prim = builder.add_primitive_conf(p, &inherited);
    builder.world.clone_by_child_id.insert(p.id.clone(), rid);
    for n in 0..max {
        let instance = CloneFlags { instance_number: Some(n), unique, notify, promotable };
        let child = builder.add_primitive(p, prim, Some(rid), &inherited, instance);
        builder.world.rscs[rid].children.push(child);
    }
    rid
}

/// Creates the resources of replica `n`.
fn add_replica(world: &mut WorkingSet<'_>, template: &ReplicaTemplate<'_>, n: usize) -> Replica {
    let bundle = template.bundle;
    let ipaddr = template.addresses.get(n).cloned().flatten();
    let ip = ipaddr.as_ref().map(|address| add_ip_resource(world, template, address));
    let params = container_params(bundle, n, template.clone.is_some(), &template.addresses);
    let id: Text = format!("{}-{}-{n}", bundle.id, bundle.engine).into();
    let container = add_implicit_primitive(world, template, &id, &bundle.engine, params);
    world.implicit_colocations.extend(ip.map(|ip| (ip, container)));
    let Some(child) = template.clone.map(|clone| world.rscs[clone].children[n]) else {
        return Replica { container, ip, remote: None, child: None, node: None, ipaddr };
    };
    let (nid, remote) = add_guest_node(world, template, n, container);
    let rsc = &mut world.rscs[child];
    rsc.candidates = world.nodes.map(|_| NodeScore::NOT_CANDIDATE).into();
    rsc.candidates[nid] =
        NodeScore { score: 500, is_candidate: true, discovery: Discovery::Exclusive };
    rsc.container = Some(container);
    world.rscs[container].contained.push(child);
    Replica { container, ip, remote: Some(remote), child: Some(child), node: Some(nid), ipaddr }
}

/// Creates a replica's guest node and its connection.
fn add_guest_node(
    world: &mut WorkingSet<'_>,
    template: &ReplicaTemplate<'_>,
    n: usize,
    container: ResourceIdx,
) -> (NodeIdx, ResourceIdx) {
    let name: Text = format!("{}-{n}", template.bundle.id).into();
    let nid = match world.node_by_name.get(&name) {
        Some(&nid) => nid,
        None => add_node(world, name.clone(), NodeType::Guest),
    };
    let address = template.addresses.get(n).cloned().flatten();
    let params = vec![
        ("addr".into(), address.unwrap_or_else(|| "#uname".into())),
        ("port".into(), control_port(template.bundle).into()),
    ];
    let (meta, bundle) = (template.meta.clone(), Some(template.rid));
    let spec = ConnectionSpec { params, meta, start_timeout: "20s", container, bundle };
    let rid = add_connection(world, &name, spec);
    let node = &mut world.nodes[nid];
    node.kind = NodeType::Guest;
    node.status.unclean = false;
    node.container = Some(container);
    node.connection = Some(rid);
    world.rscs[rid].remote_node = Some(nid);
    // Allow the connection on every member, since the container may run on any.
    for (cand, node) in world.rscs[rid].candidates.all_mut().iter_mut().zip(world.nodes.iter()) {
        if node.kind == NodeType::Member && !cand.is_candidate {
            *cand = NodeScore::NEUTRAL;
        }
    }
    (nid, rid)
}

fn add_ip_resource(
    world: &mut WorkingSet<'_>,
    template: &ReplicaTemplate<'_>,
    address: &Text,
) -> ResourceIdx {
    let bundle = template.bundle;
    let network = bundle.network.as_ref();
    let value = |n: &str| network.and_then(|net| get(&net.attributes, n)).cloned();
    let mut params = vec![("ip".into(), address.clone())];
    if let Some(nic) = value("host-interface") {
        params.push(("nic".into(), nic));
    }
    params.push(("cidr_netmask".into(), value("host-netmask").unwrap_or_else(|| "32".into())));
    let id: Text = format!("{}-ip-{}", bundle.id, address.replace(':', ".")).into();
    add_implicit_primitive(world, template, &id, "IPaddr2", params)
}

/// Creates an implicit primitive of a bundle.
fn add_implicit_primitive(
    world: &mut WorkingSet<'_>,
    template: &ReplicaTemplate<'_>,
    id: &Text,
    agent: &str,
    params: NvPairs,
) -> ResourceIdx {
    let (provider, interval_ms) = ("heartbeat", 60_000);
    let (parent, pairs) = (template.rid, template.meta.clone());
    let mut options = NvPairs::new();
    let context = crate::nvset_resolver::RuleInputs {
        agent: Some(("ocf", Some(provider), agent)),
        operation: Some((OpKind::Monitor.name(), interval_ms)),
        ..crate::nvset_resolver::RuleInputs::default()
    };
    let defaults: Vec<_> = world.cib.config.op_defaults.iter().collect();
    world.resolver.resolve_into(&defaults, None, &context, &mut options);
    world.primitives.push(PrimitiveConf {
        class: "ocf".into(),
        provider: Some(provider.into()),
        agent: agent.into(),
        params: Vec::new(),
        utilization: Vec::new(),
        ops: vec![OpConf {
            name: OpKind::Monitor.into(),
            interval_ms,
            role: None,
            enabled: true,
            sets_on_fail: false,
            options,
            source: None,
            is_duplicate: false,
        }],
        implicit_params: params,
        params_depend_on_node: false,
        param_cache: Default::default(),
    });
    let prim = world.primitives.len() - 1;
    let meta = resources::parse_meta(pairs, &world.props, false, false, false);
    let new = NewResource {
        id,
        kind: ResourceKind::Primitive,
        primitive_index: Some(prim),
        parent: Some(parent),
        meta: Arc::new(meta),
    };
    resources::add_resource(world, new, CloneFlags::default())
}
