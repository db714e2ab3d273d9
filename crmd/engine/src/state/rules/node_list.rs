//! Adds and removes full nodes, and changes their addresses.

use std::net::SocketAddr;
use std::sync::Arc;

use rota_types::{NodeId, NodeName, WallTime};

use super::changes::change_cib_all;
use crate::cib;
use crate::protocol::entry::Member;
use crate::protocol::keys::KeySet;
use crate::protocol::links::LinkTrial;
use crate::protocol::quorum_device::QuorumDevice;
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
    if state.quorum_device().is_some() {
        return Err(ApplyError::JoinWithQuorumDevice);
    }
    let links = Links::new(state).assign_addresses(addresses)?;
    let id = Enrollment::new(state).allocate_id(name, is_witness)?;
    Credentials::new(state).consume_token(token);
    let member = Member { id, name: name.clone(), links };
    enroll(state, member.clone(), at)?;
    Ok(member)
}

/// Adds a node whose ID is allocated to the roster and to the CIB.
pub(crate) fn enroll(
    state: &mut ClusterState,
    member: Member,
    at: WallTime,
) -> Result<(), ApplyError> {
    change_cib_all(state, cib::add_node(member.id, &member.name, state.is_witness(member.id)), at)?;
    Enrollment::new(state).insert(member);
    Ok(())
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
    state.check_removable(node)?;
    Lifecycle::new(state).remove_node(node);
    let member = Enrollment::new(state).remove(node)?;
    state.watchdogs.remove_node(node);
    state.promotion_holds.remove(&node);
    Attributes::new(state).remove_node(node, &member.name);
    Instances::new(state).on_host_event(node, HostEvent::PoweredOff);
    Deduplication::new(state).remove_node(node);
    change_cib_all(state, cib::remove_node(member.id), at)?;
    Credentials::new(state).on_node_removed(member.name, keys, at);
    state_changes.push(StateChange::Roster);
    Ok(())
}

/// Adds the tie-breaker of a pair, or removes it.
pub(super) fn set_quorum_device(
    state: &mut ClusterState,
    device: Option<&QuorumDevice>,
) -> Result<(), ApplyError> {
    match device {
        Some(device) => state.check_new_quorum_device(device.nodes)?,
        None if state.quorum_device.is_none() => return Err(ApplyError::NoQuorumDevice),
        None => {}
    }
    state.quorum_device = device.cloned().map(Arc::new);
    Ok(())
}

impl ClusterState {
    /// Fails unless the cluster consists of these two nodes, both are members, and they have no tie-breaker.
    pub(crate) fn check_new_quorum_device(&self, nodes: [NodeId; 2]) -> Result<(), ApplyError> {
        if self.quorum_device.is_some() {
            Err(ApplyError::QuorumDeviceExists)
        } else if !self.roster.keys().eq(&nodes) || !self.witnesses.is_empty() {
            Err(ApplyError::QuorumDeviceNeedsPair)
        } else if !self.view.members.keys().eq(&nodes) {
            Err(ApplyError::QuorumDeviceNeedsBothNodes)
        } else {
            Ok(())
        }
    }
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
