//! Applies fencing requests, job results and fencing confirmations.

use std::collections::BTreeSet;

use rota_cib::change::Change;
use rota_fencing::lifecycle::{ManualFenceRequest, NodeEvent};
use rota_fencing::{FenceCause, HistoryEntry, Proof, Verdict};
use rota_types::{BootId, Incarnation, NodeId, NodeName, Text, WallTime, strip_instance_suffix};

use super::changes::change_cib_all;
use super::membership;
use crate::cib;
use crate::protocol::watchdog::{ArmedDevice, WatchdogReport};
use crate::state::fencing_history::FencingHistory;
use crate::state::instances::{HostEvent, Instances};
use crate::state::lifecycle::Lifecycle;
use crate::state::notifications::Notifications;
use crate::state::roster::Directory;
use crate::state::{ApplyError, ClusterState, StateChange, evacuations};

pub(super) fn record_job(
    state: &mut ClusterState,
    job: &HistoryEntry,
    cause: Option<&FenceCause>,
    at: WallTime,
) {
    if let Some(node) = state.node_named(&job.target).map(|node| node.id) {
        Lifecycle::new(state).apply_job(node, job, at);
    }
    FencingHistory::new(state).record_job(job, cause, at);
}

pub(super) fn add_request(
    state: &mut ClusterState,
    target: &NodeName,
    mut request: ManualFenceRequest,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    if state.node_named(target).is_none() {
        return Err(ApplyError::UnknownNode { node: target.clone() });
    }
    // Fill in the target's incarnation, which a requester that has just started does not know yet.
    request.incarnation = request.incarnation.or_else(|| state.member_incarnation(target));
    apply_node_event(state, target, NodeEvent::Requested(&request), at);
    state_changes.push(StateChange::FenceRequested(target.clone()));
    Ok(())
}

/// Cancels a manual request. Fencing that the scheduler needs continues.
pub(super) fn cancel_request(
    state: &mut ClusterState,
    target: &NodeName,
    user: &Text,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    if state.watchdog_of(target).is_some_and(|armed| armed.is_reset_pending) {
        return Err(ApplyError::WatchdogResetPending { target: target.clone() });
    }
    let Some(request) = state.fence_request(target).cloned() else {
        return Err(ApplyError::NoFenceRequest { target: target.clone() });
    };
    apply_node_event(state, target, NodeEvent::Cancelled, at);
    FencingHistory::new(state).record_cancellation(target, &request, user, at);
    state_changes.push(StateChange::FencingCancelled);
    Ok(())
}

/// Applies a lifecycle event to the named node, and ignores it if the node is unknown.
fn apply_node_event(state: &mut ClusterState, name: &NodeName, event: NodeEvent<'_>, at: WallTime) {
    if let Some(node) = state.node_named(name).map(|node| node.id) {
        Lifecycle::new(state).apply(node, event, at);
    }
}

/// Applies a watchdog change, unless the node gets no leases: other nodes are then waiting for its timeout.
pub(super) fn update_watchdog(
    state: &mut ClusterState,
    node: NodeId,
    boot: BootId,
    change: &WatchdogReport,
) {
    if state.may_feed_watchdog(node, boot) {
        state.watchdogs.apply(node, boot, change, state.view.id);
    }
}

/// Like [`update_watchdog`], for an armed watchdog whose driver is known.
pub(super) fn arm_watchdog(
    state: &mut ClusterState,
    node: NodeId,
    boot: BootId,
    device: ArmedDevice,
) {
    if state.may_feed_watchdog(node, boot) {
        state.watchdogs.apply(node, boot, &WatchdogReport::Armed(device.timeout_s), state.view.id);
        state.watchdogs.armed.entry(node).and_modify(|armed| armed.driver = Some(device.driver));
    }
}

pub(super) fn apply_verdict(
    state: &mut ClusterState,
    verdict: &Verdict,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let target = &verdict.target;
    let Some(node) = state.node_named(target).map(|member| member.id) else {
        return Err(ApplyError::UnknownFenceTarget { target: target.clone() });
    };
    state.watchdogs.check_verdict(node, state.node_state(node), verdict)?;
    let present = state.incarnation_of(node);
    let Some(incarnation) = verdict.incarnation else {
        return apply_fencing_without_incarnation(state, node, verdict, at, state_changes);
    };
    // A manual confirmation can be outdated. If the incarnation has returned, deleting its history would start its
    // resources a second time.
    let is_manual = matches!(verdict.proof, Proof::Administrator { .. });
    let unclean = state.node_state(node).lost().or_else(|| state.departed_with_resources(node));
    // An unreachable member also counts as unclean if a copy of it runs on another machine.
    let copy = verdict.in_place_of;
    let is_displaced = |incarnation: &Incarnation| {
        copy.is_some_and(|new| new.boot.is_other_machine(incarnation.boot))
    };
    let unclean = unclean.or(present.filter(is_displaced));
    if is_manual && unclean.is_none_or(|unclean| unclean.boot != incarnation.boot) {
        return Err(ApplyError::NotUnclean { target: target.clone() });
    }
    if is_earlier_boot(state, node, incarnation) {
        let is_same_boot = |request: &ManualFenceRequest| {
            request.incarnation.map(|old| old.boot) == Some(incarnation.boot)
        };
        if state.fence_request(target).is_some_and(is_same_boot) {
            Lifecycle::new(state).apply(node, NodeEvent::Answered(verdict), at);
        }
        return Ok(());
    }
    // The end of an old boot does not affect a node that has rejoined in a new one.
    if present.is_none_or(|now| now.boot == incarnation.boot) {
        attribute_fencing_to_failed_stops(state, target, at);
        Notifications::new(state).remove_node(target);
        Lifecycle::new(state).apply(node, NodeEvent::Fenced(incarnation), at);
        Instances::new(state).on_host_event(node, HostEvent::PoweredOff);
        membership::mark_down(state, node, target, at)?;
        evacuations::record_fencing(state, node);
    } else {
        Lifecycle::new(state).apply(node, NodeEvent::Fenced(incarnation), at);
    }
    Lifecycle::new(state).apply(node, NodeEvent::Answered(verdict), at);
    FencingHistory::new(state).record_confirmation(verdict, at);
    state_changes.push(StateChange::Ended { node: target.clone(), proof: verdict.proof.clone() });
    Ok(())
}

/// Whether the node has a later boot that is a member, is lost, or has left resources running. A partition can delay a
/// fencing confirmation, which must then not unblock recovery from the later boot.
fn is_earlier_boot(state: &ClusterState, node: NodeId, incarnation: Incarnation) -> bool {
    let newer = state.node_state(node).lost().or_else(|| state.incarnation_of(node));
    let left = state.departed_with_resources(node);
    newer.or(left).is_some_and(|newer| newer.boot != incarnation.boot)
}

/// Applies a fencing confirmation that names no incarnation. It does not end an incarnation that began later, for
/// example while the confirmation waited for quorum.
fn apply_fencing_without_incarnation(
    state: &mut ClusterState,
    node: NodeId,
    verdict: &Verdict,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let target = &verdict.target;
    if state.fence_request(target).is_some_and(|request| request.incarnation.is_none()) {
        Lifecycle::new(state).apply(node, NodeEvent::Answered(verdict), at);
    }
    if state.incarnation_of(node).is_none() && !state.is_lost(node) {
        change_cib_all(state, cib::mark_node_down(node, target), at)?;
        evacuations::record_fencing(state, node);
        state_changes
            .push(StateChange::Ended { node: target.clone(), proof: verdict.proof.clone() });
    }
    Ok(())
}

/// Attributes a node's fencing to the resources that failed to stop there. Call it before the node's history is
/// deleted.
pub(crate) fn attribute_fencing_to_failed_stops(
    state: &mut ClusterState,
    node: &NodeName,
    at: WallTime,
) {
    let exemptions = state.fencing_exemptions();
    state.fencing_costs.record_fencing(node, &state.cib, &exemptions, at);
}

pub(crate) fn reset_cost_on_cleanup(state: &mut ClusterState, change: &Change) {
    state.fencing_costs.on_cleanup(change, Directory::new(&state.roster, &state.remotes));
}

/// Resets the fencing limit of resources that were just deleted or created. An orphan keeps its limit while it may be
/// active, because its stop can still fail on every node.
pub(super) fn reset_cost_on_deletion(state: &mut ClusterState, configured_before: &BTreeSet<Text>) {
    let configured = state.fencing_costs.configured_resources(&state.cib);
    for resource in configured.symmetric_difference(configured_before) {
        let is_active = state
            .all_nodes()
            .flat_map(|node| state.services_on(node.id))
            .any(|instance| strip_instance_suffix(instance) == resource);
        if !is_active {
            state.fencing_costs.remove(resource);
        }
    }
}
