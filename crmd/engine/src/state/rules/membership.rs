//! Applies committed membership changes to the cluster state.

use std::sync::Arc;

use rota_fencing::Proof;
use rota_fencing::lifecycle::{NodeEvent, NodeState};
use rota_membership::{View, ViewChange};
use rota_types::{Incarnation, NodeId, NodeName, WallTime};

use super::changes::change_cib_all;
use super::{fencing, node_list, sole_member, tickets};
use crate::cib;
use crate::state::instances::{HostEvent, Instances};
use crate::state::lifecycle::Lifecycle;
use crate::state::links::Links;
use crate::state::notifications::Notifications;
use crate::state::{ApplyError, ClusterState, StateChange, release_0_4};

pub(super) fn apply(
    state: &mut ClusterState,
    view: &View,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let change = install(state, &without_stale_members(state, view), at, state_changes)?;
    tickets::on_membership(state, &change, at, state_changes)?;
    state_changes.push(StateChange::View(change.clone()));
    release_0_4::forget_announced_levels(state, &change);
    let passed = Links::new(state).on_membership();
    node_list::commit_link_change(state, passed, state_changes);
    Ok(())
}

/// Drops removed nodes and ended incarnations from a proposed membership. Otherwise later memberships would wait for
/// the removed nodes, and the ended incarnations would be fenced again.
fn without_stale_members(state: &ClusterState, view: &View) -> View {
    let mut view = view.clone();
    view.members.retain(|node, incarnation| {
        // After a clean shutdown, a node returns with a later start ID.
        let has_ended =
            |ended: Incarnation| ended.boot == incarnation.boot && ended.start >= incarnation.start;
        state.roster.contains_key(node)
            && !state.last_ended_incarnation(*node).is_some_and(has_ended)
    });
    view
}

/// Installs a membership. A new node starts with an empty history, a lost one is unclean, and a new boot proves
/// that the previous incarnation has ended.
pub(crate) fn install(
    state: &mut ClusterState,
    view: &View,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<ViewChange, ApplyError> {
    if view.id <= state.view.id {
        return Err(ApplyError::OutdatedMembership);
    }
    let change = state.view.diff(view);
    if let Some((node, _)) = change
        .joined
        .iter()
        .find(|(node, incarnation)| state.is_on_other_hardware(*node, *incarnation))
    {
        return Err(ApplyError::DifferentHardware { node: *node });
    }
    if change.joined.iter().any(|(node, it)| sole_member::has_rebooted(state, *node, *it)) {
        sole_member::on_reboot(state, at)?;
    }
    Lifecycle::new(state).set_membership(view);
    for (node, incarnation) in &change.lost {
        let Some(name) = state.name_of(*node).cloned() else { continue };
        let has_ended = state.has_boot_ended(*node, incarnation.boot);
        Lifecycle::new(state).apply(*node, NodeEvent::Lost(*incarnation), at);
        Instances::new(state).on_host_event(*node, HostEvent::Lost);
        // A node that returns in the same incarnation needs the notifications that it missed, or a replica would
        // keep following the old primary.
        if has_ended {
            Notifications::new(state).remove_node(&name);
        }
        // A lost witness needs no fencing.
        let is_idle = has_ended || state.is_idle_witness(*node);
        change_cib_all(state, cib::mark_node_lost(*node, &name, is_idle), at)?;
        if is_idle {
            Instances::new(state).on_host_event(*node, HostEvent::Departed);
        }
    }
    for (node, incarnation) in &change.left {
        let Some(name) = state.name_of(*node).cloned() else { continue };
        Lifecycle::new(state).apply(*node, NodeEvent::Left(*incarnation), at);
        Notifications::new(state).remove_node(&name);
        Instances::new(state).on_host_event(*node, HostEvent::Departed);
        change_cib_all(state, cib::mark_node_down(*node, &name), at)?;
    }
    for (node, incarnation) in &change.joined {
        join(state, *node, *incarnation, at, state_changes)?;
    }
    for (node, incarnation) in &change.restarted {
        Instances::new(state).on_host_event(*node, HostEvent::Joined(incarnation.boot));
        let Some(name) = state.name_of(*node).cloned() else { continue };
        Lifecycle::new(state).apply(*node, NodeEvent::Restarted(*incarnation), at);
        change_cib_all(state, cib::mark_node_joined(*node, &name, true), at)?;
    }
    let unclean = state.lost_nodes().collect();
    state.watchdogs.on_membership(view, &unclean);
    Ok(change)
}

/// Makes a node unclean that had left gracefully, and is absent after a cold start.
pub(super) fn expire_departure(
    state: &mut ClusterState,
    node: NodeId,
    incarnation: Incarnation,
    at: WallTime,
) -> Result<(), ApplyError> {
    let name = state.name_of(node).filter(|_| matches!(state.node_state(node), NodeState::Left(_)));
    let Some(name) = name.cloned() else { return Ok(()) };
    Lifecycle::new(state).apply(node, NodeEvent::Lost(incarnation), at);
    change_cib_all(state, cib::mark_node_lost(node, &name, false), at)
}

/// Applies the join of an incarnation.
pub(super) fn join(
    state: &mut ClusterState,
    node: NodeId,
    incarnation: Incarnation,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let Some(name) = state.name_of(node).cloned() else { return Ok(()) };
    let lost = state.node_state(node).lost().filter(|_| !state.is_absent(node));
    let returned = lost.is_some_and(|old| old.boot == incarnation.boot);
    let was_unknown = state.is_unknown(node);
    Lifecycle::new(state).apply(node, NodeEvent::Joined(incarnation), at);
    if !returned {
        Notifications::new(state).remove_node(&name);
    }
    if lost.is_some() && !returned {
        fencing::attribute_fencing_to_failed_stops(state, &name, at);
        let proof = Proof::NewBoot { seen: incarnation };
        state_changes
            .extend((!was_unknown).then(|| StateChange::Ended { node: name.clone(), proof }));
    }
    // Agents read the imported attributes in their first probe.
    let keeps_status = returned || was_unknown;
    change_cib_all(state, cib::mark_node_joined(node, &name, keeps_status), at)?;
    Instances::new(state).on_host_event(node, HostEvent::Joined(incarnation.boot));
    Ok(())
}

/// Writes into the CIB that a node of any kind has left or was fenced.
pub(crate) fn mark_down(
    state: &mut ClusterState,
    node: NodeId,
    name: &NodeName,
    at: WallTime,
) -> Result<(), ApplyError> {
    let mut changes = cib::mark_node_down(node, name);
    if state.remote(node).is_some() {
        Arc::make_mut(&mut state.remotes).clear_networks(node)?;
        changes.push(cib::set_remote_gateway(node, None));
    }
    change_cib_all(state, changes, at)
}
