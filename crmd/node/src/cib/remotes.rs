//! Remote and guest nodes in the CIB.

use rota_cib::change::{Change, Edit, Item, List, NewValue, NodeUpdate, Place};
use rota_cib::node::{Node as NodeEntry, NodeKind};
use rota_cib::remote::{ENROLLED, GATEWAY, NETWORK_ATTRIBUTE};
use rota_cib::{Cib, Text};
use rota_ids::{NodeId, NodeName};

use super::nodes::{GONE, Words, configure, node_state};
use super::{set_attribute, uuid};

/// Unreachable, and not to be fenced yet. The scheduler leaves a pending remote node alone.
const SUSPENDED: Words = ["true", "online", "pending", "member"];

/// Adds remote nodes. An existing node entry keeps its attributes.
pub fn remotes_enrolled(cib: &Cib, nodes: &[(NodeId, NodeName)]) -> Vec<Change> {
    let written: std::collections::BTreeMap<&Text, &NodeEntry> =
        cib.config.nodes.iter().map(|entry| (&entry.uname, entry)).collect();
    let (mut edits, mut states) = (Vec::new(), Vec::new());
    for (id, name) in nodes {
        let before = written.get(&name.0).copied();
        edits.extend(before.map(|it| Edit::Remove { list: List::Nodes, id: it.id.clone() }));
        let entry = NodeEntry {
            id: uuid(*id),
            uname: name.0.clone(),
            kind: Some(NodeKind::Remote),
            ..before.cloned().unwrap_or_default()
        };
        edits.push(Edit::Put { item: Box::new(Item::Node(entry)), place: Place::Same });
        states.extend(before.map(|it| Change::NodeGone { node: it.id.clone() }));
        let marks = ["remote_node", ENROLLED].map(|name| (name.into(), Some("true".into())));
        states.extend([node_state(*id, name, GONE), update_other(*id, marks.into())]);
    }
    [configure(edits)].into_iter().chain(states).collect()
}

/// Removes remote nodes.
pub fn remotes_removed(nodes: &[NodeId]) -> Vec<Change> {
    let edits = nodes.iter().map(|id| Edit::Remove { list: List::Nodes, id: uuid(*id) });
    let states = nodes.iter().map(|id| Change::NodeGone { node: uuid(*id) });
    states.chain([configure(edits.collect())]).collect()
}

/// A remote node is unreachable, and its fencing is withheld.
pub fn remote_suspended(id: NodeId, name: &NodeName) -> Change {
    node_state(id, name, SUSPENDED)
}

/// The member that a remote node is connected to.
pub fn remote_gateway(id: NodeId, gateway: Option<&NodeName>) -> Change {
    update_other(id, vec![(GATEWAY.into(), gateway.map(|name| name.0.clone()))])
}

/// The state of one of a remote node's networks.
pub fn remote_network(id: NodeId, network: &str, is_up: bool) -> Change {
    let value = NewValue::Set(if is_up { "up" } else { "down" }.into());
    set_attribute(uuid(id), format!("{NETWORK_ATTRIBUTE}{network}").into(), value)
}

fn update_other(id: NodeId, other: Vec<(Text, Option<Text>)>) -> Change {
    Change::NodeState(NodeUpdate { id: uuid(id), other, ..NodeUpdate::default() })
}
