//! Unpacks the permanent and transient attributes and the capacity of nodes.

use rota_cib::status::NodeState;
use rota_cib::value::lenient_integer;
use rota_cib::{Cib, Text};

use crate::model::{Node, NodeType};
use crate::nvset_resolver::{NvPairs, NvSetResolver, RuleInputs};

/// Unpacks a node's permanent and transient attributes and its capacity.
pub(crate) fn unpack_attributes<'a>(
    node: &mut Node,
    cib: &'a Cib,
    conf: Option<&'a rota_cib::node::Node>,
    state: Option<&'a NodeState>,
    values: &NvSetResolver<'a>,
) {
    let mut pairs = NvPairs::new();
    let context = RuleInputs::default();
    if let Some(conf) = conf {
        let sets: Vec<_> = conf.attributes.iter().collect();
        values.resolve_into(&sets, None, &context, &mut pairs);
        let mut capacity = NvPairs::new();
        let sets: Vec<_> = conf.utilization.iter().collect();
        values.resolve_into(&sets, None, &context, &mut capacity);
        node.capacity = capacity
            .into_iter()
            .map(|(name, value)| (name, lenient_integer(&value).unwrap_or(0)))
            .collect();
    }
    if let Some(state) = state {
        let mut more = NvPairs::new();
        let sets: Vec<_> = state.utilization.iter().collect();
        values.resolve_into(&sets, None, &context, &mut more);
        for (name, value) in more {
            let value = lenient_integer(&value).unwrap_or(0);
            match node.capacity.iter_mut().find(|(n, _)| *n == name) {
                Some(slot) => slot.1 = value,
                None => node.capacity.push((name, value)),
            }
        }
        let mut transient = NvPairs::new();
        let sets: Vec<_> = state.attributes.iter().collect();
        values.resolve_into(&sets, None, &context, &mut transient);
        for (name, value) in transient {
            node.transient_attributes.insert(name.clone(), value.clone());
        }
    }
    for (name, value) in pairs {
        node.attributes.insert(name, value);
    }
    for (name, value) in &node.transient_attributes {
        node.attributes.insert(name.clone(), value.clone());
    }
    add_built_in_attributes(node, cib);
}

/// Adds the built-in attributes that every node has, such as `#uname` and `#kind`.
fn add_built_in_attributes(node: &mut Node, cib: &Cib) {
    node.attributes.reserve(6);
    node.attributes.insert("#uname".into(), node.name.clone());
    node.attributes.insert("#id".into(), node.id.clone());
    node.attributes.insert(
        "#kind".into(),
        match node.kind {
            NodeType::Member | NodeType::Ping => "cluster".into(),
            NodeType::Remote => "remote".into(),
            NodeType::Guest => "container".into(),
        },
    );
    let is_dc = cib.header.dc_uuid.as_ref() == Some(&node.id);
    node.attributes.insert("#is_dc".into(), if is_dc { "true".into() } else { "false".into() });
    let site = node.attributes.get("site-name").cloned();
    let cluster = cluster_name(cib);
    if let Some(site) = site.or_else(|| cluster.clone()) {
        node.attributes.insert("#site-name".into(), site);
    }
    if let Some(cluster) = cluster {
        node.attributes.insert("#cluster-name".into(), cluster);
    }
}

pub(super) fn cluster_name(cib: &Cib) -> Option<Text> {
    cib.config.properties.iter().find_map(|set| set.get("cluster-name")).cloned()
}
