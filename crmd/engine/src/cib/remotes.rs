//! Remote and guest nodes in the CIB.

use rota_cib::change::{Change, ConfigSection, Edit, InsertPosition, Item, NewValue, NodeUpdate};
use rota_cib::node::{Node as NodeEntry, NodeKind};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::remote::{ENROLLED_ATTRIBUTE, GATEWAY_ATTRIBUTE, NETWORK_ATTRIBUTE};
use rota_cib::resource::Resource;
use rota_cib::status::NodeState;
use rota_cib::{Cib, Text};
use rota_types::{NodeId, NodeName};

use super::nodes::{CLEANLY_DOWN, MembershipFields, forced_change, node_state_change};
use super::{node_uuid, set_attribute};

/// The state of an unreachable remote node that is not being fenced yet: pending, so the scheduler does not act on it.
const SUSPENDED: MembershipFields = ["true", "online", "pending", "member"];

/// Adds remote nodes. An existing node entry keeps its attributes.
pub fn add_remotes(cib: &Cib, nodes: &[(NodeId, NodeName)]) -> Vec<Change> {
    let configured: std::collections::BTreeMap<&Text, &NodeEntry> =
        cib.config.nodes.iter().map(|entry| (&entry.uname, entry)).collect();
    let (mut edits, mut states) = (Vec::new(), Vec::new());
    for (id, name) in nodes {
        let before = configured.get(&name.0).copied();
        edits.extend(
            before.map(|it| Edit::Remove { list: ConfigSection::Nodes, id: it.id.clone() }),
        );
        let entry = NodeEntry {
            id: node_uuid(*id),
            uname: name.0.clone(),
            kind: Some(NodeKind::Remote),
            ..before.cloned().unwrap_or_default()
        };
        edits.push(Edit::Put { item: Box::new(Item::Node(entry)), place: InsertPosition::Same });
        states.extend(before.map(|it| Change::NodeGone { node: it.id.clone() }));
        let marks =
            ["remote_node", ENROLLED_ATTRIBUTE].map(|name| (name.into(), Some("true".into())));
        states.extend([
            node_state_change(*id, name, CLEANLY_DOWN),
            update_extra_attributes(*id, marks.into()),
        ]);
    }
    [forced_change(edits)].into_iter().chain(states).collect()
}

/// Removes remote nodes.
pub fn remove_remotes(nodes: &[NodeId]) -> Vec<Change> {
    let edits =
        nodes.iter().map(|id| Edit::Remove { list: ConfigSection::Nodes, id: node_uuid(*id) });
    let states = nodes.iter().map(|id| Change::NodeGone { node: node_uuid(*id) });
    states.chain([forced_change(edits.collect())]).collect()
}

/// Marks a remote node as unreachable while its fencing is withheld.
pub fn mark_remote_suspended(id: NodeId, name: &NodeName) -> Change {
    node_state_change(id, name, SUSPENDED)
}

/// Sets the transient attributes of `from` on a node.
pub(crate) fn copy_attributes(from: &NodeState, to: NodeId) -> Vec<Change> {
    let pairs = from.attributes.iter().flat_map(|set| &set.pairs);
    pairs
        .filter_map(|it| {
            Some(set_attribute(node_uuid(to), it.name.clone()?, NewValue::Set(it.value.clone()?)))
        })
        .collect()
}

/// Defines a guest again in the scheduler's input.
pub(crate) fn define_guest(cib: &mut Cib, guest: &NodeName, parent: &Text) {
    let mut primitives = cib.config.resources.iter_mut().flat_map(Resource::primitives_mut);
    let Some(parent) = primitives.find(|it| it.id == *parent) else { return };
    if parent.meta.iter().all(|set| set.get("remote-node").is_none()) {
        let pair = NvPair {
            name: Some("remote-node".into()),
            value: Some(guest.0.clone()),
            ..NvPair::default()
        };
        parent.meta.push(NvSet { pairs: vec![pair], ..NvSet::default() });
    }
}

/// Records the member that a remote node is connected to.
pub fn set_remote_gateway(id: NodeId, gateway: Option<&NodeName>) -> Change {
    update_extra_attributes(
        id,
        vec![(GATEWAY_ATTRIBUTE.into(), gateway.map(|name| name.0.clone()))],
    )
}

/// Records whether one of a remote node's networks is up.
pub fn set_remote_network(id: NodeId, network: &str, is_up: bool) -> Change {
    let value = NewValue::Set(if is_up { "up" } else { "down" }.into());
    set_attribute(node_uuid(id), format!("{NETWORK_ATTRIBUTE}{network}").into(), value)
}

fn update_extra_attributes(id: NodeId, attributes: Vec<(Text, Option<Text>)>) -> Change {
    Change::NodeState(NodeUpdate { id: node_uuid(id), other: attributes, ..NodeUpdate::default() })
}
