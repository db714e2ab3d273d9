//! Unpacks the configured nodes and their states into [`Node`]s.

mod attributes;
mod state;

use std::cmp::Ordering;

use rota_cib::node::NodeKind;
use rota_cib::resource::{CloneChild, Primitive, Resource};
use rota_cib::status::NodeState;
use rota_cib::{Cib, Text};
use rustc_hash::FxHashMap;

use crate::model::{GuestSession, Node, NodeAvailability, NodeIdx, NodeType, Properties, Table};
use crate::nvset_resolver::{NvPairs, NvSetResolver, RuleInputs};

pub(crate) use self::attributes::unpack_attributes;
use self::state::unpack_state;

/// Compares names case-insensitively, and the numbers within them by value (`node2` before `node10`).
pub(crate) fn compare_names(a: &str, b: &str) -> Ordering {
    let (mut x, mut y) = (a.bytes().peekable(), b.bytes().peekable());
    loop {
        match (x.peek().copied(), y.peek().copied()) {
            (None, None) => return Ordering::Equal,
            (None, Some(_)) => return Ordering::Less,
            (Some(_), None) => return Ordering::Greater,
            (Some(c), Some(d)) if c.is_ascii_digit() && d.is_ascii_digit() => {
                let take = |bytes: &mut std::iter::Peekable<std::str::Bytes<'_>>| {
                    let mut value: u128 = 0;
                    while let Some(digit) = bytes.peek().filter(|b| b.is_ascii_digit()) {
                        value = value.saturating_mul(10).saturating_add(u128::from(digit - b'0'));
                        bytes.next();
                    }
                    value
                };
                match take(&mut x).cmp(&take(&mut y)) {
                    Ordering::Equal => {}
                    other => return other,
                }
            }
            (Some(c), Some(d)) => {
                match c.to_ascii_lowercase().cmp(&d.to_ascii_lowercase()) {
                    Ordering::Equal => {}
                    other => return other,
                }
                x.next();
                y.next();
            }
        }
    }
}

/// Unpacks all nodes, sorted by name.
pub(crate) fn unpack<'a>(
    cib: &'a Cib,
    opts: &Properties,
    values: &NvSetResolver<'a>,
) -> Table<NodeIdx, Node> {
    let mut nodes: Vec<Node> = Vec::new();
    for conf in &cib.config.nodes {
        let kind = match conf.kind {
            Some(NodeKind::Remote) => NodeType::Remote,
            Some(NodeKind::Ping) => NodeType::Ping,
            Some(NodeKind::Member) | None => NodeType::Member,
        };
        let mut node = new_node(conf.id.clone(), conf.uname.clone(), kind);
        if kind == NodeType::Member {
            node.status.unclean = opts.fencing_enabled && opts.startup_fencing;
            node.unseen = true;
        }
        node.base_score = conf.score.map_or(0, rota_cib::Score::value);
        nodes.push(node);
    }
    add_remote_nodes(&mut nodes, cib, opts, values);
    nodes.sort_by(|a, b| compare_names(&a.name, &b.name));
    let states: FxHashMap<&str, &NodeState> =
        cib.status.nodes.iter().map(|state| (state.id.as_str(), state)).collect();
    let by_uname: FxHashMap<&str, &NodeState> =
        cib.status.nodes.iter().map(|state| (state.uname.as_str(), state)).collect();
    let confs: FxHashMap<&str, &rota_cib::node::Node> =
        cib.config.nodes.iter().map(|conf| (conf.uname.as_str(), conf)).collect();
    for node in &mut nodes {
        let conf = confs.get(node.name.as_str()).copied();
        let state =
            states.get(node.id.as_str()).or_else(|| by_uname.get(node.name.as_str())).copied();
        unpack_attributes(node, cib, conf, state, values);
        unpack_state(node, state, opts, values);
    }
    nodes.into_iter().collect()
}

/// Adds the remote, guest and bundle nodes that resources define.
fn add_remote_nodes<'a>(
    nodes: &mut Vec<Node>,
    cib: &'a Cib,
    opts: &Properties,
    values: &NvSetResolver<'a>,
) {
    let mut index_by_name: FxHashMap<Text, usize> =
        nodes.iter().enumerate().rev().map(|(at, node)| (node.name.clone(), at)).collect();
    for (name, guest) in remote_names(cib, values) {
        let at = *index_by_name.entry(name.clone()).or_insert(nodes.len());
        if let Some(node) = nodes.get_mut(at) {
            // The node also has a `node` entry, so keep its attributes and change only its type and state.
            if guest {
                node.kind = NodeType::Guest;
            } else {
                node.kind = NodeType::Remote;
            }
            node.status.unclean = false;
        } else {
            let kind = if guest { NodeType::Guest } else { NodeType::Remote };
            let mut node = new_node(name.clone(), name, kind);
            // A remote node is unseen until its connection is assigned or its state is found.
            node.unseen = !guest;
            node.status.unclean = !guest && opts.fencing_enabled && opts.startup_fencing;
            nodes.push(node);
        }
    }
    for name in bundle_node_names(cib) {
        match nodes.iter_mut().find(|node| node.name == name) {
            Some(node) => {
                node.kind = NodeType::Guest;
                node.status.unclean = false;
                node.from_bundle = cib
                    .status
                    .nodes
                    .iter()
                    .any(|state| state.uname == name && state.is_enrolled_remote());
            }
            None => {
                let mut node = new_node(name.clone(), name, NodeType::Guest);
                node.from_bundle = true;
                nodes.push(node);
            }
        }
    }
}

/// Creates a node with default state and no attributes.
pub(crate) fn new_node(id: Text, name: Text, kind: NodeType) -> Node {
    Node {
        id,
        name,
        kind,
        status: NodeAvailability::default(),
        pending: false,
        unseen: false,
        standby: false,
        standby_by_failure: false,
        maintenance: false,
        is_maintenance_configured: false,
        shutdown_at: None,
        expected_up: false,
        attributes: FxHashMap::default(),
        transient_attributes: FxHashMap::default(),
        capacity: Vec::new(),
        base_score: 0,
        health_score: 0,
        discovery_enabled: true,
        is_witness: false,
        connection: None,
        container: None,
        from_bundle: false,
        is_native_remote: false,
        session: GuestSession::Closed,
        remote_was_fenced: false,
        running: Vec::new(),
    }
}

/// The names of the remote nodes (`false`) and guest nodes (`true`) that resources define.
fn remote_names<'a>(cib: &'a Cib, values: &NvSetResolver<'a>) -> Vec<(Text, bool)> {
    let mut found = Vec::new();
    let mut visit = |p: &'a Primitive| {
        let is_remote =
            p.agent.as_deref() == Some("remote") && p.provider.as_deref() == Some("pacemaker");
        if is_remote {
            found.push((p.id.clone(), false));
        } else if !p.meta.is_empty() {
            let mut pairs = NvPairs::new();
            let sets: Vec<_> = p.meta.iter().collect();
            values.resolve_into(&sets, None, &RuleInputs::default(), &mut pairs);
            if let Some(name) = crate::nvset_resolver::get(&pairs, "remote-node") {
                found.push((name.clone(), true));
            }
        }
    };
    for resource in &cib.config.resources {
        match resource {
            Resource::Primitive(p) => visit(p),
            Resource::Group(g) => g.members.iter().for_each(&mut visit),
            Resource::Clone(c) => match &c.child {
                CloneChild::Primitive(p) => visit(p),
                CloneChild::Group(g) => g.members.iter().for_each(&mut visit),
            },
            Resource::Bundle(_) => {}
        }
    }
    found
}

/// The guest node names of all bundle replicas.
fn bundle_node_names(cib: &Cib) -> Vec<Text> {
    let mut found = Vec::new();
    for resource in &cib.config.resources {
        let Resource::Bundle(bundle) = resource else { continue };
        if bundle.primitive.is_some() {
            for n in 0..crate::unpack::bundle::replica_count(bundle) {
                found.push(smol_str::format_smolstr!("{}-{n}", bundle.id));
            }
        }
    }
    found
}
