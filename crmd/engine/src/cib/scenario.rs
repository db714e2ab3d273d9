//! Edits a copy of the CIB to run the scheduler on a hypothetical situation.

use rota_cib::node::Node as NodeEntry;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::Resource;
use rota_cib::status::{NodeState, OperationRecord, ResourceHistory};
use rota_cib::{Cib, Config};
use rota_instance::{OcfCode, Role};
use rota_types::{NodeName, OpKind, strip_instance_suffix};

use super::nodes::{CLEANLY_DOWN, MEMBER, set_membership_fields};

/// The highest role that a resource is configured to have.
pub fn highest_role(config: &Config, resource: &str) -> Role {
    match config.top_level_resource(strip_instance_suffix(resource)) {
        Some(Resource::Clone(clone)) if config.is_promotable(clone) => Role::Promoted,
        _ => Role::Started,
    }
}

/// A history of one probe that found the resource in this role.
pub fn history_with_probe(role: Role, resource: ResourceHistory) -> ResourceHistory {
    let probe = OperationRecord {
        id: format!("{}_last_0", resource.id).into(),
        key: Some(format!("{}_monitor_0", resource.id).into()),
        operation: OpKind::Monitor.into(),
        rc: OcfCode::for_role(role).number(),
        call_id: 1,
        ..OperationRecord::default()
    };
    ResourceHistory { operations: vec![probe], ..resource }
}

/// Replaces the history of a resource on a node, and adds the node if it is unknown.
pub fn replace_history(cib: &mut Cib, node: &NodeName, resource: ResourceHistory) {
    let (id, uname) = (node.0.clone(), node.0.clone());
    if !cib.config.nodes.iter().any(|entry| entry.uname == node.0) {
        let entry = NodeEntry { id: id.clone(), uname: uname.clone(), ..NodeEntry::default() };
        cib.config.nodes.push(entry);
    }
    let states = &mut cib.status.nodes;
    let at = states.iter().position(|state| state.uname == node.0).unwrap_or_else(|| {
        states.push(NodeState { id, uname, ..NodeState::default() });
        states.len() - 1
    });
    states[at].history.retain(|history| history.id != resource.id);
    states[at].history.push(resource);
}

/// Removes a node's shutdown request. Like Pacemaker's, the scheduler would assume that a lost node with such a request
/// shut down cleanly, but in Rota a node confirms its shutdown explicitly.
pub fn clear_shutdown_request(cib: &mut Cib, node: &NodeName) {
    let state = cib.status.nodes.iter_mut().find(|state| state.uname == node.0);
    for set in state.into_iter().flat_map(|state| &mut state.attributes) {
        set.pairs.retain(|pair| pair.name.as_deref() != Some("shutdown"));
    }
}

/// Removes `no-quorum-policy`, so that the default, `stop`, applies.
pub fn reset_no_quorum_policy(cib: &mut Cib) {
    for set in &mut cib.config.properties {
        set.pairs.retain(|pair| pair.name.as_deref() != Some("no-quorum-policy"));
    }
}

/// Sets `no-quorum-policy=freeze`, so that a run without quorum neither stops nor moves resources for that reason.
pub fn freeze_without_quorum(cib: &mut Cib) {
    reset_no_quorum_policy(cib);
    let (name, value) = (Some("no-quorum-policy".into()), Some("freeze".into()));
    let pairs = vec![NvPair { name, value, ..NvPair::default() }];
    cib.config.properties.push(NvSet { pairs, ..NvSet::default() });
}

/// Marks the other nodes that are not online as cleanly down, so that nothing waits for their fencing.
pub fn mark_offline_nodes_down(cib: &mut Cib, name: &NodeName) {
    for state in &mut cib.status.nodes {
        let is_up = state.uname == name.0
            || !state.is_enrolled_remote() && state.crmd.as_deref() == Some("online");
        set_membership_fields(state, if is_up { MEMBER } else { CLEANLY_DOWN });
    }
}

/// Marks all other nodes as cleanly down, so that nothing waits for their fencing.
pub fn mark_other_nodes_down(cib: &mut Cib, name: &NodeName) {
    for state in &mut cib.status.nodes {
        let fields = if state.uname == name.0 { MEMBER } else { CLEANLY_DOWN };
        set_membership_fields(state, fields);
    }
}
