//! The resources of a bundle: per replica a container, perhaps an address, a connection and an
//! instance of what runs inside.

use std::sync::Arc;

use rota_cib::resource::{Bundle, Primitive};
use rota_cib::value::lenient_integer;
use rota_cib::{Text, options};
use rota_ids::OpKind;

use super::engine::{container_params, control_port, promoted_count, replica_count};
use crate::model::{
    BundleConf, Cand, CloneConf, Discover, Kind, Nid, NodeSort, OpConf, PrimConf, Replica, Rid,
    World,
};
use crate::read::connection::{Connection, add_node, connection};
use crate::read::resources::{self, Inherited, Instance, Maker, New};
use crate::values::{Pairs, boolean, get};

/// What all replicas of a bundle have in common.
struct Shape<'a> {
    /// The bundle's configuration.
    bundle: &'a Bundle,
    /// The bundle's index.
    rid: Rid,
    /// Its meta attributes, which its parts get.
    pairs: Pairs,
    /// The clone of what runs inside.
    clone: Option<Rid>,
    /// The address of each replica.
    addresses: Vec<Option<Text>>,
}

/// Makes the resources of a bundle: per replica a container, perhaps an address, a connection
/// and an instance of what runs inside.
pub(crate) fn unpack<'a>(maker: &mut Maker<'_, 'a>, bundle: &'a Bundle) -> Rid {
    let value = |name: &str| get(&bundle.container, name);
    let number =
        |name: &str| value(name).and_then(|v| lenient_integer(v)).map(|n| n.max(0) as usize);
    let said = maker.said(&bundle.meta, None, &Vec::new(), None);
    let pairs = maker.with_defaults(said.clone(), None);
    let promoted_max = promoted_count(bundle);
    let max = replica_count(bundle);
    let per_host = number("replicas-per-host").unwrap_or(1).max(1);
    let promotable = options::PROMOTABLE.of(&pairs);
    let promoted_max = if promotable {
        promoted_max.max(options::PROMOTED_MAX.of(&pairs).value().max(0) as usize)
    } else {
        promoted_max
    };
    let meta = Arc::new(resources::meta(pairs.clone(), &maker.world.opts, false, false, false));
    let conf = BundleConf {
        replicas: Vec::new(),
        per_host,
        max,
        promoted_max,
        clone: None,
        image: value("image").cloned().unwrap_or_default(),
    };
    let new = New {
        id: &bundle.id,
        kind: Kind::Bundle(Box::new(conf)),
        prim: None,
        parent: None,
        meta: Arc::clone(&meta),
    };
    let rid = resources::add(maker.world, new, Instance::default());
    let clone = bundle
        .primitive
        .as_ref()
        .map(|p| inner_clone(maker, bundle, p, rid, said, (max, per_host, promoted_max)));
    let shape = Shape { bundle, rid, pairs, clone, addresses: addresses(bundle, max) };
    let made: Vec<Replica> = (0..max).map(|n| replica(maker.world, &shape, n)).collect();
    if let Kind::Bundle(conf) = &mut maker.world.rscs[rid].kind {
        conf.replicas = made.clone();
        conf.clone = clone;
    }
    let children = &mut maker.world.rscs[rid].children;
    for r in &made {
        children.extend([r.ip, Some(r.container), r.remote].into_iter().flatten());
    }
    children.extend(clone);
    rid
}

/// Consecutive addresses from `ip-range-start`, one per replica.
fn addresses(bundle: &Bundle, max: usize) -> Vec<Option<Text>> {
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
fn inner_clone<'a>(
    maker: &mut Maker<'_, 'a>,
    bundle: &'a Bundle,
    p: &'a Primitive,
    parent: Rid,
    mut said: Pairs,
    (max, per_host, promoted_max): (usize, usize, usize),
) -> Rid {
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
        said.retain(|(name, _)| name != n);
        said.push((n.into(), v.into()));
    }
    let inner = maker.with_defaults(said.clone(), None);
    let conf = CloneConf {
        max,
        node_max: per_host,
        promoted_max,
        promoted_node_max: 1,
        promotable,
        unique,
        wants_unique: false,
        ordered: true,
        interleave: options::INTERLEAVE.of(&inner),
        min: options::CLONE_MIN.of(&inner).value().max(0) as usize,
    };
    // The bundled primitive may set `notify` itself.
    let own = p.meta.iter().find_map(|s| s.get("notify")).and_then(|v| boolean(v));
    let notify = options::NOTIFY.of(&inner) || own.unwrap_or(false);
    let meta = Arc::new(resources::meta(inner, &maker.world.opts, false, false, true));
    let new = New {
        id: &name,
        kind: Kind::Clone(Box::new(conf)),
        prim: None,
        parent: Some(parent),
        meta,
    };
    let rid =
        resources::add(maker.world, new, Instance { number: None, unique, notify, promotable });
    let inherited = Inherited { meta: said, params: Vec::new() };
    let prim = maker.conf(p, &inherited);
    maker.world.clone_of.insert(p.id.clone(), rid);
    for n in 0..max {
        let instance = Instance { number: Some(n), unique, notify, promotable };
        let child = maker.primitive(p, prim, Some(rid), &inherited, instance);
        maker.world.rscs[rid].children.push(child);
    }
    rid
}

/// Creates the resources of replica `n`.
fn replica(world: &mut World<'_>, shape: &Shape<'_>, n: usize) -> Replica {
    let bundle = shape.bundle;
    let ipaddr = shape.addresses.get(n).cloned().flatten();
    let ip = ipaddr.as_ref().map(|address| address_resource(world, shape, address));
    let params = container_params(bundle, n, shape.clone.is_some(), &shape.addresses);
    let id: Text = format!("{}-{}-{n}", bundle.id, bundle.engine).into();
    let container = implicit(world, shape, &id, &bundle.engine, params);
    world.implied.extend(ip.map(|ip| (ip, container)));
    let Some(child) = shape.clone.map(|clone| world.rscs[clone].children[n]) else {
        return Replica { container, ip, remote: None, child: None, node: None, ipaddr };
    };
    let (nid, remote) = inside(world, shape, n, container);
    let rsc = &mut world.rscs[child];
    rsc.candidates = world.nodes.map(|_| Cand::ABSENT).into();
    rsc.candidates[nid] = Cand { score: 500, present: true, discover: Discover::Exclusive };
    rsc.container = Some(container);
    world.rscs[container].fillers.push(child);
    Replica { container, ip, remote: Some(remote), child: Some(child), node: Some(nid), ipaddr }
}

/// Creates a replica's guest node and its connection.
fn inside(world: &mut World<'_>, shape: &Shape<'_>, n: usize, container: Rid) -> (Nid, Rid) {
    let name: Text = format!("{}-{n}", shape.bundle.id).into();
    let nid = match world.node_by_name.get(&name) {
        Some(&nid) => nid,
        None => add_node(world, name.clone(), NodeSort::Guest),
    };
    let address = shape.addresses.get(n).cloned().flatten();
    let params = vec![
        ("addr".into(), address.unwrap_or_else(|| "#uname".into())),
        ("port".into(), control_port(shape.bundle).into()),
    ];
    let (meta, bundle) = (shape.pairs.clone(), Some(shape.rid));
    let made = Connection { params, meta, start_timeout: "20s", container, bundle };
    let rid = connection(world, &name, made);
    let node = &mut world.nodes[nid];
    node.sort = NodeSort::Guest;
    node.found.unclean = false;
    node.container = Some(container);
    node.connection = Some(rid);
    world.rscs[rid].serves = Some(nid);
    // Allow the connection on every member, since the container may run on any.
    for (cand, node) in world.rscs[rid].candidates.all_mut().iter_mut().zip(world.nodes.iter()) {
        if node.sort == NodeSort::Member && !cand.present {
            *cand = Cand::OPEN;
        }
    }
    (nid, rid)
}

fn address_resource(world: &mut World<'_>, shape: &Shape<'_>, address: &Text) -> Rid {
    let bundle = shape.bundle;
    let network = bundle.network.as_ref();
    let value = |n: &str| network.and_then(|net| get(&net.attributes, n)).cloned();
    let mut params = vec![("ip".into(), address.clone())];
    if let Some(nic) = value("host-interface") {
        params.push(("nic".into(), nic));
    }
    params.push(("cidr_netmask".into(), value("host-netmask").unwrap_or_else(|| "32".into())));
    let id: Text = format!("{}-ip-{}", bundle.id, address.replace(':', ".")).into();
    implicit(world, shape, &id, "IPaddr2", params)
}

/// Creates an implicit primitive of a bundle.
fn implicit(
    world: &mut World<'_>,
    shape: &Shape<'_>,
    id: &Text,
    agent: &str,
    params: Pairs,
) -> Rid {
    let (provider, interval_ms) = ("heartbeat", 60_000);
    let (parent, pairs) = (shape.rid, shape.pairs.clone());
    let mut options = Pairs::new();
    let context = crate::values::Context {
        agent: Some(("ocf", Some(provider), agent)),
        operation: Some((OpKind::Monitor.name(), interval_ms)),
        ..crate::values::Context::default()
    };
    let defaults: Vec<_> = world.cib.config.op_defaults.iter().collect();
    world.values.collect(&defaults, None, &context, &mut options);
    world.prims.push(PrimConf {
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
            options,
            source: None,
            ambiguous: false,
        }],
        fixed_params: params,
        params_by_node: false,
        everywhere: Default::default(),
    });
    let prim = world.prims.len() - 1;
    let meta = resources::meta(pairs, &world.opts, false, false, false);
    let new = New {
        id,
        kind: Kind::Primitive,
        prim: Some(prim),
        parent: Some(parent),
        meta: Arc::new(meta),
    };
    resources::add(world, new, Instance::default())
}
