//! Adds and removes full nodes, and changes their addresses.

use std::net::SocketAddr;

use rota_ids::{NodeId, NodeName, WallTime};

use super::changes::change_cib_all;
use crate::cib;
use crate::protocol::entry::Member;
use crate::protocol::keys::KeySet;
use crate::protocol::links::LinkTrial;
use crate::state::attributes::Attributes;
use crate::state::credentials::Credentials;
use crate::state::deduplication::Deduplication;
use crate::state::instances::{HostEvent, Instances};
use crate::state::lifecycle::Lifecycle;
use crate::state::links::Links;
use crate::state::roster::Enrollment;
use crate::state::{ApplyError, ClusterState, StateChange};

pub(super) fn add_node(
    state: &mut ClusterState,
    token: &[u8; 32],
    (name, is_witness): (&NodeName, bool),
    addresses: &[SocketAddr],
    at: WallTime,
) -> Result<Member, ApplyError> {
    Credentials::new(state).check_token(token, at)?;
    let links = Links::new(state).assign_addresses(addresses)?;
    let id = Enrollment::new(state).allocate_id(name, is_witness)?;
    Credentials::new(state).consume_token(token);
    change_cib_all(state, cib::add_node(id, name, is_witness), at)?;
    let member = Member { id, name: name.clone(), links };
    Enrollment::new(state).insert(member.clone());
    Ok(member)
}

pub(crate) fn remove_node(
    state: &mut ClusterState,
    node: NodeId,
    keys: Option<&KeySet>,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    if keys.is_some() {
        Credentials::new(state).check_rotation_limit()?;
    }
    let may_run = state.is_lost(node) && !state.is_idle_witness(node);
    if state.view.members.contains_key(&node) || may_run {
        return Err(ApplyError::NodeNotDown);
    }
    if let Some(left) =
        state.name_of(node).and_then(|name| state.resources_left_running().remove(name))
    {
        // Refuse the removal, or the cluster would forget these resources and start them a second time.
        let resources = left.into_iter().map(|history| history.id).collect();
        return Err(ApplyError::ResourcesLeftRunning { resources });
    }
    Lifecycle::new(state).remove_node(node);
    let member = Enrollment::new(state).remove(node)?;
    state.watchdogs.remove_node(node);
    Attributes::new(state).remove_node(node, &member.name);
    Instances::new(state).on_host_event(node, HostEvent::PoweredOff);
    Deduplication::new(state).remove_node(node);
    change_cib_all(state, cib::remove_node(member.id), at)?;
    Credentials::new(state).on_node_removed(member.name, keys, at);
    state_changes.push(StateChange::Roster);
    Ok(())
}

pub(crate) fn commit_link_change(
    state: &mut ClusterState,
    passed: Option<LinkTrial>,
    state_changes: &mut Vec<StateChange>,
) {
    if let Some(trial) = passed {
        Enrollment::new(state).set_link_addresses(&trial);
        state_changes.push(StateChange::Roster);
    }
}
