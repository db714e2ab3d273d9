//! Translates the CIB IDs of remote nodes between the cluster and its clients.
//!
//! The cluster stores a number, which is never reused. Clients get the node's name, as from Pacemaker, because they
//! take any node with a numeric ID for a member.

use std::collections::BTreeMap;

use rota_cib::change::{Change, ConfigSection, Edit, InsertPosition, Item};
use rota_cib::node::{Node, NodeKind};
use rota_cib::query::{node_uuid, parse_node_uuid};
use rota_cib::{Cib, Config, Text};
use rota_engine::state::ClusterState;
use rota_types::NodeName;

/// The ID that clients see, by stored ID.
pub struct ShownIds(BTreeMap<Text, Text>);

impl ShownIds {
    pub fn new(nodes: &[Node]) -> Self {
        Self(nodes.iter().filter_map(shown_id).collect())
    }

    pub fn apply(&self, cib: &mut Cib) {
        let states = cib.status.nodes.iter_mut().map(|it| &mut it.id);
        self.translate(ids_in_config(&mut cib.config).into_iter().chain(states));
    }

    /// Translates a recorded change and its inverse. They also name the nodes that have since been removed.
    pub fn apply_to_history(&mut self, edits: [&mut Vec<Edit>; 2]) {
        for edit in edits.iter().flat_map(|it| it.iter()) {
            if let Edit::Put { item, .. } = edit
                && let Item::Node(node) = &**item
            {
                self.0.extend(shown_id(node));
            }
        }
        self.translate(edits.into_iter().flatten().flat_map(ids_in_edit));
    }

    fn translate<'i>(&self, ids: impl Iterator<Item = &'i mut Text>) {
        for id in ids {
            if let Some(shown) = self.0.get(id) {
                id.clone_from(shown);
            }
        }
    }
}

/// A guest with a numeric name keeps its stored ID, because the name could be a member's ID.
fn shown_id(node: &Node) -> Option<(Text, Text)> {
    let is_translated = node.kind == Some(NodeKind::Remote)
        && parse_node_uuid(&node.id).is_some()
        && parse_node_uuid(&node.uname).is_none();
    is_translated.then(|| (node.id.clone(), node.uname.clone()))
}

/// Translates a client's change. Stored IDs are accepted too.
pub fn to_stored(change: &mut Change, state: &ClusterState) {
    let ids = match change {
        Change::Configure(request) => request.edits.iter_mut().flat_map(ids_in_edit).collect(),
        Change::ReplaceConfig(request) => ids_in_config(&mut request.config),
        Change::NodeState(update) => vec![&mut update.id],
        Change::NodeGone { node } | Change::ClearTransient { node, .. } => vec![node],
        Change::RecordOperation(recorded) => vec![&mut recorded.node],
        Change::ForgetOperations { node, .. } => node.iter_mut().collect(),
        Change::SetAttribute(request) => vec![&mut request.node],
        Change::RaiseAdminEpoch(_) | Change::Leader { .. } | Change::Ticket { .. } => Vec::new(),
    };
    for id in ids.into_iter().filter(|id| parse_node_uuid(id).is_none()) {
        if let Some(remote) = state.remote_named(&NodeName(id.clone())) {
            *id = node_uuid(remote.node.id);
        }
    }
}

fn ids_in_config(config: &mut Config) -> Vec<&mut Text> {
    config.nodes.iter_mut().map(|it| &mut it.id).collect()
}

fn ids_in_edit(edit: &mut Edit) -> Vec<&mut Text> {
    match edit {
        Edit::Put { item, place } => match (&mut **item, place) {
            (Item::Node(node), InsertPosition::After(previous)) => vec![&mut node.id, previous],
            (Item::Node(node), _) => vec![&mut node.id],
            _ => Vec::new(),
        },
        Edit::Remove { list: ConfigSection::Nodes, id } => vec![id],
        Edit::ReplaceAll(config) => ids_in_config(config),
        Edit::Remove { .. } | Edit::SetProperties { .. } => Vec::new(),
    }
}
