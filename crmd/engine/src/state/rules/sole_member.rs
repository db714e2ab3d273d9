//! What the only member of a cluster may believe about its remote nodes after a reboot.
//!
//! No other member can tell it that it has booted from an old disk image, so its record of them may be outdated. The
//! nodes that may be running resources become unknown. Those that were offline become unknown only once a node has shown
//! that the log is outdated, because an unknown node that stays away is fenced. If their devices report them as on, they
//! become unknown without being fenced.

use std::sync::Arc;

use rota_cib::remote::Kind;
use rota_execution::executor::remote::Hello;
use rota_types::{Incarnation, NodeId, WallTime};

use super::changes::change_cib_all;
use super::remote_nodes::mark_unknown;
use crate::cib;
use crate::protocol::level::RELEASE_0_5;
use crate::state::{ApplyError, ClusterState, PowerCheck, StateChange};

fn applies(state: &ClusterState) -> bool {
    state.roster.len() == 1 && state.remotes().len() > 0
}

/// Whether a node that is about to join is the only member, and has rebooted.
pub(super) fn has_rebooted(state: &ClusterState, node: NodeId, joining: Incarnation) -> bool {
    let before = state.node_state(node);
    applies(state) && before.live().or(before.ended()).is_some_and(|old| old.boot != joining.boot)
}

/// Forgets the state of the remote nodes that were in use.
pub(super) fn on_reboot(state: &mut ClusterState, at: WallTime) -> Result<(), ApplyError> {
    Arc::make_mut(&mut state.remotes).clear_gateways();
    let in_use =
        state.remotes().filter(|it| it.epoch > 0 && state.node_state(it.node.id).live().is_some());
    let in_use: Vec<NodeId> = in_use.map(|it| it.node.id).collect();
    for node in offline_hosts(state)
        .into_iter()
        .filter(|_| state.feature_level >= RELEASE_0_5)
        .collect::<Vec<_>>()
    {
        Arc::make_mut(&mut state.remotes).set_power_check(node, Some(PowerCheck::Due))?;
    }
    in_use.into_iter().try_for_each(|node| forget(state, node, at))
}

/// Ends the power checks, and forgets the state of the offline hosts that are `powered_on`.
pub(super) fn on_power_checked(
    state: &mut ClusterState,
    powered_on: &[NodeId],
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let due = state.remotes().filter(|it| it.power_check == Some(PowerCheck::Due));
    for node in due.map(|it| it.node.id).collect::<Vec<_>>() {
        let is_on = powered_on.contains(&node) && state.node_state(node).live().is_none();
        Arc::make_mut(&mut state.remotes).set_power_check(node, is_on.then_some(PowerCheck::On))?;
        if is_on {
            forget(state, node, at)?;
        }
    }
    state_changes.push(StateChange::ProbeDue);
    Ok(())
}

fn offline_hosts(state: &ClusterState) -> Vec<NodeId> {
    let hosts = state.remotes().filter(|it| it.kind == Kind::Host && it.epoch > 0);
    hosts.map(|it| it.node.id).filter(|it| state.node_state(*it).live().is_none()).collect()
}

/// Forgets the state of the offline hosts if a node's first request names a session that the log lacks.
pub(super) fn on_session_request(
    state: &mut ClusterState,
    (node, hello): (NodeId, &Hello),
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let is_ahead = state
        .remote(node)
        .is_some_and(|it| it.gateway.is_none() && it.epoch > 0 && hello.epoch > it.epoch);
    if !is_ahead || !applies(state) {
        return Ok(());
    }
    let spared = state.remotes().filter(|it| it.power_check.is_some()).map(|it| it.node.id);
    for node in spared.collect::<Vec<_>>() {
        Arc::make_mut(&mut state.remotes).set_power_check(node, None)?;
    }
    let offline = offline_hosts(state);
    state_changes.extend((!offline.is_empty()).then_some(StateChange::ProbeDue));
    offline.into_iter().try_for_each(|node| forget(state, node, at))
}

/// The node keeps its attributes, because a promoted instance without its score would be demoted.
fn forget(state: &mut ClusterState, node: NodeId, at: WallTime) -> Result<(), ApplyError> {
    let status = state.cib.status.node(&cib::node_uuid(node));
    let attributes = status.map(|it| cib::copy_attributes(it, node)).unwrap_or_default();
    Arc::make_mut(&mut state.remotes).skip_lost_sessions(node)?;
    mark_unknown(state, node, at)?;
    change_cib_all(state, attributes, at)
}
