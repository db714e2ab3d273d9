//! Node entries and node states in the CIB.

use rota_cib::Cib;
use rota_cib::change::{
    Change, ConfigSection, Configure, Edit, InsertPosition, Item, NewValue, NodeUpdate,
};
use rota_cib::node::Node as NodeEntry;
use rota_cib::status::NodeState;
use rota_types::{NodeId, NodeName, WallTime};

use super::{node_uuid, set_attribute, witness_attributes};

/// The values of a node state's `in_ccm`, `crmd`, `join` and `expected` attributes, in that order.
pub(super) type MembershipFields = [&'static str; 4];

pub(super) const MEMBER: MembershipFields = ["true", "online", "member", "member"];

pub(super) const LOST: MembershipFields = ["false", "offline", "down", "member"];

pub(super) const CLEANLY_DOWN: MembershipFields = ["false", "offline", "down", "down"];

/// Adds a node. It has never run a resource, so it needs no `startup-fencing`. A witness starts in standby.
pub fn add_node(id: NodeId, name: &NodeName, is_witness: bool) -> Vec<Change> {
    let node = NodeEntry {
        id: node_uuid(id),
        uname: name.0.clone(),
        attributes: is_witness.then(|| witness_attributes(id)).into_iter().collect(),
        ..NodeEntry::default()
    };
    let edit = Edit::Put { item: Box::new(Item::Node(node)), place: InsertPosition::Same };
    vec![forced_change(vec![edit]), node_state_change(id, name, CLEANLY_DOWN)]
}

/// Removes a node.
pub fn remove_node(id: NodeId) -> Vec<Change> {
    let id = node_uuid(id);
    let edit = Edit::Remove { list: ConfigSection::Nodes, id: id.clone() };
    vec![Change::NodeGone { node: id }, forced_change(vec![edit])]
}

/// Wraps `edits` in a forced change, so that errors elsewhere in the configuration cannot block them.
pub(super) fn forced_change(edits: Vec<Edit>) -> Change {
    Change::Configure(Configure { edits, force: true, ..Configure::default() })
}

/// Marks a node as a member. Its history and transient attributes are cleared unless `keeps_history`.
pub fn mark_node_joined(id: NodeId, name: &NodeName, keeps_history: bool) -> Vec<Change> {
    let mut changes = Vec::new();
    if !keeps_history {
        changes.push(clear_node_status(id));
    }
    // A join cancels an earlier shutdown request.
    changes.push(set_attribute(node_uuid(id), "shutdown".into(), NewValue::Unset));
    changes.push(node_state_change(id, name, MEMBER));
    changes
}

/// Marks a node as lost. It is unclean (an expected member that is offline) unless `is_confirmed_down`.
pub fn mark_node_lost(id: NodeId, name: &NodeName, is_confirmed_down: bool) -> Vec<Change> {
    if is_confirmed_down {
        return mark_node_down(id, name);
    }
    vec![node_state_change(id, name, LOST)]
}

/// Marks a node as cleanly down, with no active resources.
pub fn mark_node_down(id: NodeId, name: &NodeName) -> Vec<Change> {
    vec![clear_node_status(id), node_state_change(id, name, CLEANLY_DOWN)]
}

pub(super) fn node_state_change(
    id: NodeId,
    name: &NodeName,
    [in_ccm, crmd, join, expected]: MembershipFields,
) -> Change {
    Change::NodeState(NodeUpdate {
        id: node_uuid(id),
        uname: Some(name.0.clone()),
        in_ccm: Some(in_ccm.into()),
        crmd: Some(crmd.into()),
        join: Some(join.into()),
        expected: Some(expected.into()),
        other: Vec::new(),
    })
}

pub(crate) fn clear_node_status(id: NodeId) -> Change {
    Change::ClearTransient { node: node_uuid(id), attributes: true, history: true }
}

/// Requests the shutdown of a node.
pub fn request_shutdown(node: NodeId, at: WallTime) -> Change {
    set_attribute(node_uuid(node), "shutdown".into(), NewValue::Set(at.0.to_string().into()))
}

/// Whether a change is [`request_shutdown`] of this node.
pub fn is_shutdown_request(change: &Change, node: NodeId) -> bool {
    matches!(change, Change::SetAttribute(request) if request.name == "shutdown" && request.node == node_uuid(node))
}

/// Whether the CIB has a shutdown request for a node.
pub fn has_shutdown_request(cib: &Cib, node: NodeId) -> bool {
    let own = cib.status.node(&node_uuid(node)).into_iter();
    let mut request = own.flat_map(|state| &state.attributes).filter_map(|set| set.get("shutdown"));
    request.any(|at| at != "0")
}

/// [`super::node_attribute`] by node id, which needs no search through all nodes.
pub fn node_attribute_by_id<'c>(
    cib: &'c Cib,
    node: NodeId,
    name: &str,
) -> Option<&'c rota_cib::Text> {
    let (id, entries) = (node_uuid(node), &cib.config.nodes);
    let transient = cib.status.node(&id).map(|state| &state.attributes);
    let permanent =
        rota_cib::node::position_by_id(entries, &id, |it| &it.id).map(|at| &entries[at].attributes);
    transient.into_iter().chain(permanent).flatten().find_map(|set| set.get(name))
}

pub(super) fn set_membership_fields(
    state: &mut NodeState,
    [in_ccm, crmd, join, expected]: MembershipFields,
) {
    state.in_ccm = Some(in_ccm.into());
    state.crmd = Some(crmd.into());
    state.join = Some(join.into());
    state.expected = Some(expected.into());
}
