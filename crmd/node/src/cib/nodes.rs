//! Node entries and node states in the CIB.

use rota_cib::Cib;
use rota_cib::change::{Change, Configure, Edit, Item, List, NewValue, NodeUpdate, Place};
use rota_cib::node::Node as NodeEntry;
use rota_cib::status::NodeState;
use rota_ids::{NodeId, NodeName, WallTime};

use super::{set_attribute, standby, uuid};

/// in_ccm, crmd, join, expected.
pub(super) type Words = [&'static str; 4];

pub(super) const MEMBER: Words = ["true", "online", "member", "member"];

pub(super) const LOST: Words = ["false", "offline", "down", "member"];

pub(super) const GONE: Words = ["false", "offline", "down", "down"];

/// Adds a node. It has never run a resource, so it needs no `startup-fencing`. A witness starts in standby.
pub fn node_enrolled(id: NodeId, name: &NodeName, is_witness: bool) -> Vec<Change> {
    let node = NodeEntry {
        id: uuid(id),
        uname: name.0.clone(),
        attributes: is_witness.then(|| standby(id)).into_iter().collect(),
        ..NodeEntry::default()
    };
    let edit = Edit::Put { item: Box::new(Item::Node(node)), place: Place::Same };
    vec![configure(vec![edit]), node_state(id, name, GONE)]
}

/// Removes a node.
pub fn node_removed(id: NodeId) -> Vec<Change> {
    let id = uuid(id);
    let edit = Edit::Remove { list: List::Nodes, id: id.clone() };
    vec![Change::NodeGone { node: id }, configure(vec![edit])]
}

/// Forces the edits, so that errors elsewhere in the configuration cannot block them.
pub(super) fn configure(edits: Vec<Edit>) -> Change {
    Change::Configure(Configure { edits, force: true, ..Configure::default() })
}

/// Marks a node as a member. Its history and transient attributes are cleared unless `past_holds`.
pub fn node_joined(id: NodeId, name: &NodeName, past_holds: bool) -> Vec<Change> {
    let mut changes = Vec::new();
    if !past_holds {
        changes.push(forget_everything(id));
    }
    // A join cancels an earlier shutdown request.
    changes.push(set_attribute(uuid(id), "shutdown".into(), NewValue::Unset));
    changes.push(node_state(id, name, MEMBER));
    changes
}

/// Marks a node as lost. It is unclean (an expected member that is offline) unless `is_proven`.
pub fn node_lost(id: NodeId, name: &NodeName, is_proven: bool) -> Vec<Change> {
    if is_proven {
        return node_ended(id, name);
    }
    vec![node_state(id, name, LOST)]
}

/// Marks a node as cleanly down, with no active resources.
pub fn node_ended(id: NodeId, name: &NodeName) -> Vec<Change> {
    vec![forget_everything(id), node_state(id, name, GONE)]
}

pub(super) fn node_state(
    id: NodeId,
    name: &NodeName,
    [in_ccm, crmd, join, expected]: Words,
) -> Change {
    Change::NodeState(NodeUpdate {
        id: uuid(id),
        uname: Some(name.0.clone()),
        in_ccm: Some(in_ccm.into()),
        crmd: Some(crmd.into()),
        join: Some(join.into()),
        expected: Some(expected.into()),
        other: Vec::new(),
    })
}

pub(super) fn forget_everything(id: NodeId) -> Change {
    Change::ClearTransient { node: uuid(id), attributes: true, history: true }
}

/// Requests the shutdown of a node.
pub fn wants_to_leave(node: NodeId, at: WallTime) -> Change {
    set_attribute(uuid(node), "shutdown".into(), NewValue::Set(at.0.to_string().into()))
}

/// Whether a change is [`wants_to_leave`] of this node.
pub fn is_wish_to_leave(change: &Change, node: NodeId) -> bool {
    matches!(change, Change::SetAttribute(asked) if asked.name == "shutdown" && asked.node == uuid(node))
}

/// Whether the CIB has a shutdown request for a node.
pub fn is_asked_to_leave(cib: &Cib, node: NodeId) -> bool {
    let own = cib.status.node(&uuid(node)).into_iter();
    let mut asked = own.flat_map(|state| &state.attributes).filter_map(|set| set.get("shutdown"));
    asked.any(|at| at != "0")
}

/// [`super::node_attribute`] by node id, which needs no search through all nodes.
pub fn attribute_of<'c>(cib: &'c Cib, node: NodeId, name: &str) -> Option<&'c rota_cib::Text> {
    let (id, entries) = (uuid(node), &cib.config.nodes);
    let transient = cib.status.node(&id).map(|state| &state.attributes);
    let permanent =
        rota_cib::node::position(entries, &id, |it| &it.id).map(|at| &entries[at].attributes);
    transient.into_iter().chain(permanent).flatten().find_map(|set| set.get(name))
}

pub(super) fn set_words(state: &mut NodeState, [in_ccm, crmd, join, expected]: Words) {
    state.in_ccm = Some(in_ccm.into());
    state.crmd = Some(crmd.into());
    state.join = Some(join.into());
    state.expected = Some(expected.into());
}
