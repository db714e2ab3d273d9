//! Orders actions on remote and guest nodes relative to their connections.

use crate::assign::Assignment;
use crate::model::{NodeIdx, NodeType, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, edge, new_action};

/// Orders every `first_verb` action of the resource `first` before every `then_verb` action of `then`.
pub(crate) fn order_pairwise(
    acts: &mut Actions,
    first: ResourceIdx,
    first_verb: ActionKind,
    then: ResourceIdx,
    then_verb: ActionKind,
    kind: edge::OrderFlags,
) {
    for x in acts.find_all(first, first_verb) {
        for y in acts.find_all(then, then_verb) {
            acts.order(x, y, kind);
        }
    }
}

/// The starts of a resource, or an unrunnable placeholder if it has none.
fn starts_or_placeholder(acts: &mut Actions, rid: ResourceIdx) -> Vec<ActionIdx> {
    let found = acts.find_all(rid, ActionKind::Start);
    if !found.is_empty() {
        return found;
    }
    let mut placeholder = new_action(Some(rid), ActionKind::Start, None);
    placeholder.runnable = false;
    vec![acts.add(placeholder)]
}

/// When a remote or guest node is reachable during the transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reachability {
    /// The connection is up.
    Connected,
    /// The node is reachable only after its connection has started.
    AfterConnect,
    /// The node is not reachable, so only fencing can stop its resources.
    Unreachable,
}

fn reachability(world: &Assignment<'_>, nid: NodeIdx, connection: ResourceIdx) -> Reachability {
    let rsc = &world.rscs[connection];
    // A guest is reachable while its host is online. A remote node may be reached from another host later.
    let guest = world.nodes[nid].kind == NodeType::Guest;
    let is_usable =
        |&host: &NodeIdx| world.presence[host].online && (guest || !world.presence[host].unclean);
    if world.presence[nid].remote_reset || rsc.has_failed() {
        Reachability::Unreachable
    } else if rsc.is_active()
        && rsc.running_on.iter().any(is_usable)
        // A partly migrated connection is unusable.
        && rsc.migration_source.is_none()
    {
        Reachability::Connected
    } else {
        Reachability::AfterConnect
    }
}

/// Orders connections after their containers, and actions on remote and guest nodes after their connections.
pub(crate) fn order_remote_actions(world: &Assignment<'_>, acts: &mut Actions) {
    for rid in world.rscs.ids() {
        let rsc = &world.rscs[rid];
        if let Some(container) = rsc.container
            && rsc.remote_node.is_none()
            && !world.in_bundle(rid)
        {
            let forces = edge::BLOCKS_THEN | edge::IMPLIES_THEN;
            order_pairwise(acts, container, ActionKind::Start, rid, ActionKind::Start, forces);
            order_pairwise(
                acts,
                rid,
                ActionKind::Stop,
                container,
                ActionKind::Stop,
                edge::IMPLIES_FIRST,
            );
        }
    }
    for nid in world.nodes.ids() {
        if let Some(connection) = world.nodes[nid].connection {
            if let Some(container) = world.nodes[nid].container {
                order_with_container(world, acts, connection, container);
            }
            order_against_connection(world, acts, nid, connection);
            order_moves_to_remote(world, acts, nid, connection);
        }
    }
}

/// Orders a guest's connection to start after its container starts, and to stop before the container stops.
fn order_with_container(
    world: &Assignment<'_>,
    acts: &mut Actions,
    connection: ResourceIdx,
    container: ResourceIdx,
) {
    // For a blocked container, report the colocation as the reason.
    let with = if world.rscs[container].is_blocked() { edge::COLOCATION } else { edge::ORDER };
    for start in starts_or_placeholder(acts, container) {
        for then in acts.find_all(connection, ActionKind::Start) {
            acts.order(start, then, edge::BLOCKS_THEN | edge::IMPLIES_THEN | with);
        }
    }
    order_pairwise(
        acts,
        connection,
        ActionKind::Stop,
        container,
        ActionKind::Stop,
        edge::IMPLIES_FIRST,
    );
    if !world.in_bundle(connection) {
        return;
    }
    // The connection cannot be probed before the container runs.
    let idle = world.rscs[container].running_on.is_empty()
        && !acts.find_all(container, ActionKind::Start).iter().any(|&s| !acts.acts[s].optional);
    for probe in acts.find_all(connection, ActionKind::Monitor) {
        if !acts.acts[probe].details.as_ref().is_some_and(|e| e.is_probe) {
            continue;
        }
        acts.acts[probe].runnable &= !idle;
        for start in acts.find_all(container, ActionKind::Start) {
            if acts.acts[start].node.is_some() {
                acts.order(start, probe, edge::BLOCKS_THEN | edge::NO_REASON);
            }
        }
    }
}

/// Delays the stop of a resource that moves to a remote or guest node until the connection is up. Also stops the
/// connection to a fenced node after the fencing.
fn order_moves_to_remote(
    world: &Assignment<'_>,
    acts: &mut Actions,
    nid: NodeIdx,
    connection: ResourceIdx,
) {
    let starts = acts.find_all(connection, ActionKind::Start);
    for aid in acts.by_node.get(&nid).cloned().unwrap_or_default() {
        let Some(rid) = acts.acts[aid].rid.filter(|_| acts.acts[aid].kind == ActionKind::Start)
        else {
            continue;
        };
        for stop in acts.find_all(rid, ActionKind::Stop) {
            let elsewhere = acts.acts[stop].node.is_some_and(|n| n != nid);
            for &start in starts.iter().filter(|_| elsewhere) {
                acts.order(start, stop, edge::ORDER);
            }
        }
    }
    if world.nodes[nid].kind == NodeType::Remote
        && let Some(&fence) = acts.fence_by_node.get(&nid)
    {
        for stop in acts.find_all(connection, ActionKind::Stop) {
            acts.order(fence, stop, edge::ORDER);
        }
    }
}

/// Orders the actions on one remote or guest node relative to its connection.
fn order_against_connection(
    world: &Assignment<'_>,
    acts: &mut Actions,
    nid: NodeIdx,
    connection: ResourceIdx,
) {
    let guest = world.nodes[nid].kind == NodeType::Guest;
    let real_starts = acts.find_all(connection, ActionKind::Start);
    let starts = starts_or_placeholder(acts, connection);
    let stops = acts.find_all(connection, ActionKind::Stop);
    let reach = reachability(world, nid, connection);
    for aid in acts.by_node.get(&nid).cloned().unwrap_or_default() {
        // Reconnecting to a remote node restarts nothing on it. A restarted guest needs its resources restarted.
        let start_flags =
            match (guest, acts.acts[aid].kind) {
                (true, ActionKind::Start | ActionKind::Promote | ActionKind::MigrateFrom) => {
                    Some(edge::BLOCKS_THEN | edge::IMPLIES_THEN | edge::INHERIT_REASON)
                }
                (false, ActionKind::Start | ActionKind::Promote | ActionKind::MigrateFrom) => {
                    Some(edge::BLOCKS_THEN)
                }
                (_, ActionKind::Monitor) if acts.acts[aid].interval_ms > 0 => {
                    Some(edge::BLOCKS_THEN | edge::IMPLIES_THEN | edge::NO_REASON)
                }
                (_, ActionKind::Monitor | ActionKind::Delete | ActionKind::ClearFailures) => {
                    Some(edge::BLOCKS_THEN | edge::NO_REASON)
                }
                (_, ActionKind::Cancel | ActionKind::Notify) => (reach != Reachability::Connected)
                    .then_some(edge::BLOCKS_THEN | edge::NO_REASON),
                (_, ActionKind::Stop | ActionKind::Demote) => (reach == Reachability::AfterConnect)
                    .then_some(edge::BLOCKS_THEN | edge::NO_REASON),
                (_, _) => None,
            };
        // Actions that use the old connection run before it stops.
        let stop_flags = match (reach, acts.acts[aid].kind) {
            (Reachability::Connected, ActionKind::Stop | ActionKind::Demote) => {
                Some(edge::IMPLIES_FIRST | edge::NO_REASON)
            }
            (Reachability::Connected, ActionKind::Cancel) => Some(edge::ORDER),
            (Reachability::Connected, ActionKind::Monitor) if real_starts.is_empty() => {
                Some(edge::ORDER)
            }
            (
                Reachability::Connected | Reachability::AfterConnect | Reachability::Unreachable,
                _,
            ) => None,
        };
        // A monitor may still run on a remote node before its connection stops permanently.
        let is_remote_monitor = !guest && acts.acts[aid].kind == ActionKind::Monitor;
        for &start in if is_remote_monitor { &real_starts } else { &starts } {
            if let Some(kind) = start_flags {
                acts.order(start, aid, kind);
            }
        }
        for &stop in &stops {
            if let Some(kind) = stop_flags {
                acts.order(aid, stop, kind);
            }
        }
    }
}
