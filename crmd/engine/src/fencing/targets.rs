//! Which incarnation a fencing targets, and whether that incarnation is alive.

use std::collections::BTreeSet;

use rota_fencing::Request;
use rota_types::{Incarnation, NodeName};

use crate::context::Context;
use crate::peers::Peers;
use crate::state::ClusterState;

/// The incarnation of `target` that a fencing would apply to, according to the Raft log.
pub(super) fn logged_incarnation(target: &NodeName, state: &ClusterState) -> Option<Incarnation> {
    let id = state.node_named(target)?.id;
    let current = state.node_state(id).lost().or_else(|| state.incarnation_of(id));
    current.or_else(|| state.departed_with_resources(id))
}

/// The nodes, including this one, that send heartbeats from the boot that fencing would target.
pub(super) fn alive_in_logged_boot(cx: &Context) -> BTreeSet<NodeName> {
    let alive = cx.peers.heartbeat_senders().chain([(cx.config.me, cx.config.incarnation)]);
    alive
        .filter_map(|(id, incarnation)| Some((cx.state.name_of(id)?, incarnation.boot)))
        .filter(|(name, boot)| {
            logged_incarnation(name, &cx.state).is_none_or(|it| it.boot == *boot)
        })
        .map(|(name, _)| name.clone())
        .collect()
}

/// Whether a member sends heartbeats, or a remote node has a session.
pub(super) fn is_up(target: &NodeName, state: &ClusterState, peers: &Peers) -> bool {
    match state.remote_named(target) {
        Some(remote) => state.is_online(remote.node.id),
        None => state.node_named(target).is_some_and(|member| peers.sends_heartbeats(member.id)),
    }
}

/// Returns a live incarnation of the target from a later boot, which proves that the requested boot has ended.
///
/// Boot IDs have no order, and this node's last heartbeat from the target may be older than the request. A heartbeat
/// therefore proves a reboot only relative to the latest boot in the Raft log.
pub(super) fn later_boot(request: &Request, cx: &Context) -> Option<Incarnation> {
    let state = &cx.state;
    let node = state.node_named(&request.target)?.id;
    let is_own = node == cx.config.me;
    let alive =
        if is_own { cx.config.incarnation } else { cx.peers.heartbeat_incarnation(node)? };
    let Some(requested) = request.incarnation else { return Some(alive) };
    // An absent node's boot is unknown, so only its join shows what it runs.
    if state.is_absent(node) {
        return None;
    }
    let is_logged =
        logged_incarnation(&request.target, state).is_some_and(|it| it.boot == requested.boot);
    let is_later = !state.has_boot_ended(node, alive.boot)
        && (is_logged || state.has_boot_ended(node, requested.boot));
    (alive.boot.is_reboot_of(requested.boot) && (is_own || is_later)).then_some(alive)
}
