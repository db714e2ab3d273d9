//! Configured nodes and their states become [`Node`]s.

mod attributes;
mod state;

use std::cmp::Ordering;

use rota_cib::node::NodeKind;
use rota_cib::resource::{CloneChild, Primitive, Resource};
use rota_cib::status::NodeState;
use rota_cib::{Cib, Text};
use rustc_hash::FxHashMap;

use crate::model::{Nid, Node, NodeSort, Presence, Properties, Table};
use crate::values::{Context, Pairs, Values};

pub(crate) use self::attributes::attributes;
use self::state::settle;

/// Compares names without regard to case, numbers in them by their value.
pub(crate) fn by_name(a: &str, b: &str) -> Ordering {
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

/// All nodes, sorted by name.
pub(crate) fn unpack<'a>(cib: &'a Cib, opts: &Properties, values: &Values<'a>) -> Table<Nid, Node> {
    let mut nodes: Vec<Node> = Vec::new();
    for conf in &cib.config.nodes {
        let sort = match conf.kind {
            Some(NodeKind::Remote) => NodeSort::Remote,
            Some(NodeKind::Ping) => NodeSort::Ping,
            Some(NodeKind::Member) | None => NodeSort::Member,
        };
        let mut node = new(conf.id.clone(), conf.uname.clone(), sort);
        if sort == NodeSort::Member {
            node.found.unclean = opts.fencing && opts.startup_fencing;
            node.unseen = true;
        }
        node.base_score = conf.score.map_or(0, rota_cib::Score::value);
        nodes.push(node);
    }
    add_remote(&mut nodes, cib, opts, values);
    nodes.sort_by(|a, b| by_name(&a.name, &b.name));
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
        attributes(node, cib, conf, state, values);
        settle(node, state, opts, values);
    }
    nodes.into_iter().collect()
}

/// Adds the remote, guest and bundle nodes that resources define.
fn add_remote<'a>(nodes: &mut Vec<Node>, cib: &'a Cib, opts: &Properties, values: &Values<'a>) {
    let mut places: FxHashMap<Text, usize> =
        nodes.iter().enumerate().rev().map(|(at, node)| (node.name.clone(), at)).collect();
    for (name, guest) in remote_names(cib, values) {
        let at = *places.entry(name.clone()).or_insert(nodes.len());
        if let Some(node) = nodes.get_mut(at) {
            // Configured as a node as well: keep its attributes.
            if guest {
                node.sort = NodeSort::Guest;
            } else {
                node.sort = NodeSort::Remote;
            }
            node.found.unclean = false;
        } else {
            let sort = if guest { NodeSort::Guest } else { NodeSort::Remote };
            let mut node = new(name.clone(), name, sort);
            // A remote node is unseen until its connection is assigned or its state is found.
            node.unseen = !guest;
            node.found.unclean = !guest && opts.fencing && opts.startup_fencing;
            nodes.push(node);
        }
    }
    for name in bundle_names(cib) {
        match nodes.iter_mut().find(|node| node.name == name) {
            Some(node) => {
                node.sort = NodeSort::Guest;
                node.found.unclean = false;
                node.from_bundle = cib
                    .status
                    .nodes
                    .iter()
                    .any(|state| state.uname == name && state.is_enrolled_remote());
            }
            None => {
                let mut node = new(name.clone(), name, NodeSort::Guest);
                node.from_bundle = true;
                nodes.push(node);
            }
        }
    }
}

/// A node of which nothing is known.
pub(crate) fn new(id: Text, name: Text, sort: NodeSort) -> Node {
    Node {
        id,
        name,
        sort,
        found: Presence::default(),
        pending: false,
        unseen: false,
        standby: false,
        standby_by_failure: false,
        maintenance: false,
        shutdown_at: None,
        expected_up: false,
        attributes: FxHashMap::default(),
        transient: FxHashMap::default(),
        capacity: Vec::new(),
        base_score: 0,
        health: 0,
        discovery: true,
        is_witness: false,
        connection: None,
        container: None,
        from_bundle: false,
        is_enrolled: false,
        remote_was_fenced: false,
        running: Vec::new(),
    }
}

/// The names of the remote nodes (`false`) and guest nodes (`true`) that resources define.
fn remote_names<'a>(cib: &'a Cib, values: &Values<'a>) -> Vec<(Text, bool)> {
    let mut found = Vec::new();
    let mut look = |p: &'a Primitive| {
        let is_remote =
            p.agent.as_deref() == Some("remote") && p.provider.as_deref() == Some("pacemaker");
        if is_remote {
            found.push((p.id.clone(), false));
        } else if !p.meta.is_empty() {
            let mut pairs = Pairs::new();
            let sets: Vec<_> = p.meta.iter().collect();
            values.collect(&sets, None, &Context::default(), &mut pairs);
            if let Some(name) = crate::values::get(&pairs, "remote-node") {
                found.push((name.clone(), true));
            }
        }
    };
    for resource in &cib.config.resources {
        match resource {
            Resource::Primitive(p) => look(p),
            Resource::Group(g) => g.members.iter().for_each(&mut look),
            Resource::Clone(c) => match &c.child {
                CloneChild::Primitive(p) => look(p),
                CloneChild::Group(g) => g.members.iter().for_each(&mut look),
            },
            Resource::Bundle(_) => {}
        }
    }
    found
}

/// The guest node names of all bundle replicas.
fn bundle_names(cib: &Cib) -> Vec<Text> {
    let mut found = Vec::new();
    for resource in &cib.config.resources {
        let Resource::Bundle(bundle) = resource else { continue };
        if bundle.primitive.is_some() {
            for n in 0..crate::read::bundle::replica_count(bundle) {
                found.push(smol_str::format_smolstr!("{}-{n}", bundle.id));
            }
        }
    }
    found
}
