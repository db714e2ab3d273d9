//! The checks that a client's request passes on this node before it is proposed.

use rota_types::{NodeId, NodeName};
use std::time::Duration;

use crate::cib;
use crate::context::Context;
use crate::limits::CLIENTS_MAX;
use crate::protocol::entry::Entry;
use crate::protocol::level::FLOOR;
use crate::protocol::ticket::requested_grant;
use crate::protocol::timers::Timers;
use crate::replica_health::ReplicaHealth;
use crate::request_error::RequestError;
use crate::state::ApplyError;

/// Fails with the given error from a cluster state check, if there is one.
pub(crate) fn refuse_if(objection: Option<impl Into<ApplyError>>) -> Result<(), RequestError> {
    objection.map_or(Ok(()), |error| Err(error.into().into()))
}

/// Runs the checks that apply to every entry. `is_alone` says that this node applies `no-quorum-policy`.
pub(crate) fn check_entry(
    entry: &Entry,
    is_alone: bool,
    cx: &Context,
    health: &ReplicaHealth,
) -> Result<(), RequestError> {
    if cx.state.feature_level < entry.level() && entry.level() > FLOOR {
        return Err(RequestError::NotFinalized);
    }
    // Fail at once: a stop that waited for this write would time out, and the host would be fenced.
    if is_alone && entry.writes_transient_attribute() {
        return Err(RequestError::TransientWithoutQuorum);
    }
    // Tickets wait for stalled disks: a refused renewal would let one expire, and a revocation applies at once.
    if requested_grant(entry).is_none() {
        health.check_entry(entry, cx)?;
    }
    if !entry.fits_into_log() {
        return Err(RequestError::TooLarge);
    }
    // Disconnected clients go unnoticed, so without quorum the queue would grow without bound.
    if cx.proposals.client_count() >= CLIENTS_MAX {
        return Err(RequestError::TooManyChanges);
    }
    Ok(())
}

/// Refuses to shorten the failure detection time while a member is unreachable and fencing is disabled. The isolated
/// node would keep its resources for the old detection time.
pub(crate) fn check_detection_time(
    time: Option<Duration>,
    cx: &Context,
) -> Result<(), RequestError> {
    let state = &cx.state;

    let new = Timers::configured(time.or(cx.host_detection_time));
    match cx.peers.members_without_heartbeats(state).first().and_then(|node| state.name_of(*node)) {
        Some(name)
            if new.detection() < cx.timers().detection()
                && !cib::schedules_fencing(&state.cib, cx.now.wall, &cx.zone) =>
        {
            Err(RequestError::UnsafeDetectionTime(name.clone()))
        }
        _ => Ok(()),
    }
}

pub(crate) fn check_join(token_digest: &[u8; 32], cx: &Context) -> Result<(), RequestError> {
    let state = &cx.state;
    if !state.has_join_token(token_digest) {
        // This request is unauthenticated, so it goes no further without a valid token.
        Err(RequestError::InvalidToken)
    } else if !cx.is_quorate() {
        Err(RequestError::JoinWithoutQuorum)
    } else if state.roster.len() >= rota_membership::NODES_MAX {
        Err(RequestError::TooManyNodes)
    } else if state.keys.as_ref().is_some_and(|keys| keys.in_use.len() > 1) {
        // A new node would get only the new keys, and could not talk to nodes that still use the old keys.
        Err(RequestError::KeyRotationPending(state.nodes_pending_rotation()))
    } else {
        Ok(())
    }
}

/// Returns the two nodes, if a tie-breaker may be added now.
pub(crate) fn check_quorum_device(cx: &Context) -> Result<[NodeId; 2], RequestError> {
    let nodes: Vec<NodeId> = cx.state.roster.keys().copied().collect();
    let nodes = nodes.try_into().map_err(|_| ApplyError::QuorumDeviceNeedsPair)?;
    cx.state.check_new_quorum_device(nodes)?;
    if !cx.is_quorate() || !cx.replica.members().voters.iter().eq(&nodes) {
        return Err(ApplyError::QuorumDeviceNeedsBothNodes.into());
    }
    Ok(nodes)
}

/// Returns the ID of a node that may be removed. A running node may not, because it would keep its resources.
pub(crate) fn check_removal(node: NodeName, cx: &Context) -> Result<NodeId, RequestError> {
    let id = match cx.state.node_named(&node).map(|member| member.id) {
        None => return Err(RequestError::UnknownNode(node)),
        Some(id) if cx.state.remote(id).is_some() => return Err(RequestError::RemoveRemote(node)),
        Some(id) if cx.peers.is_reachable(id) => return Err(RequestError::RemoveRunning(node)),
        Some(id) => id,
    };
    // A node that returned with an empty store is not a member yet.
    let is_online = |voter: &NodeId| {
        *voter == cx.config.me
            || cx.peers.incarnation_of(*voter).is_some_and(|it| cx.state.is_member(*voter, it))
    };
    let members = cx.replica.members();
    let voters = members.voters.iter().copied().filter(|voter| *voter != id);
    let (online, remaining) = (voters.clone().filter(is_online).count(), voters.count());
    if online * 2 <= remaining {
        return Err(RequestError::RemovalLosesQuorum { node, online, remaining });
    }
    Ok(id)
}
