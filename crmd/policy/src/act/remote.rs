//! Orders actions on remote and guest nodes relative to their connections.

use crate::act::actions::{Actions, Aid, Verb, blank, edge};
use crate::assign::Assignment;
use crate::model::{Nid, NodeSort, Rid};

/// Orders all actions of one kind before all of another.
pub(crate) fn pairwise(
    acts: &mut Actions,
    first: Rid,
    a: Verb,
    then: Rid,
    b: Verb,
    kind: edge::Effects,
) {
    for x in acts.all(first, a) {
        for y in acts.all(then, b) {
            acts.order(x, y, kind);
        }
    }
}

/// The starts of a resource, or an unrunnable placeholder if it has none.
fn starts_or_never(acts: &mut Actions, rid: Rid) -> Vec<Aid> {
    let found = acts.all(rid, Verb::Start);
    if !found.is_empty() {
        return found;
    }
    let mut never = blank(Some(rid), Verb::Start, None);
    never.runnable = false;
    vec![acts.add(never)]
}

/// When a remote or guest node is reachable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reach {
    /// The connection is up.
    Now,
    /// After the connection has started.
    Later,
    /// Never: fencing the node stops its resources.
    Gone,
}

fn reach(world: &Assignment<'_>, nid: Nid, connection: Rid) -> Reach {
    let rsc = &world.rscs[connection];
    // A guest is reachable while its host is online. A remote node may be reached from another host later.
    let guest = world.nodes[nid].sort == NodeSort::Guest;
    let stands =
        |&host: &Nid| world.presence[host].online && (guest || !world.presence[host].unclean);
    if world.presence[nid].remote_reset || rsc.has_failed() {
        Reach::Gone
    } else if rsc.is_active()
        && rsc.running_on.iter().any(stands)
        // A partly migrated connection is unusable.
        && rsc.migration_source.is_none()
    {
        Reach::Now
    } else {
        Reach::Later
    }
}

/// Orders connections after their containers, and actions on remote and guest nodes after their connections.
pub(crate) fn order(world: &Assignment<'_>, acts: &mut Actions) {
    for rid in world.rscs.ids() {
        let rsc = &world.rscs[rid];
        if let Some(container) = rsc.container
            && rsc.serves.is_none()
            && !world.in_bundle(rid)
        {
            let forces = edge::NEEDS | edge::FORCES;
            pairwise(acts, container, Verb::Start, rid, Verb::Start, forces);
            pairwise(acts, rid, Verb::Stop, container, Verb::Stop, edge::WANTS);
        }
    }
    for nid in world.nodes.ids() {
        if let Some(connection) = world.nodes[nid].connection {
            if let Some(container) = world.nodes[nid].container {
                with_container(world, acts, connection, container);
            }
            behind(world, acts, nid, connection);
            beyond(world, acts, nid, connection);
        }
    }
}

/// Starts a guest's connection after its container, and stops it before.
fn with_container(world: &Assignment<'_>, acts: &mut Actions, connection: Rid, container: Rid) {
    // For a blocked container, report the colocation as the reason.
    let with = if world.rscs[container].is_blocked() { edge::TOGETHER } else { edge::ORDER };
    for start in starts_or_never(acts, container) {
        for then in acts.all(connection, Verb::Start) {
            acts.order(start, then, edge::NEEDS | edge::FORCES | with);
        }
    }
    pairwise(acts, connection, Verb::Stop, container, Verb::Stop, edge::WANTS);
    if !world.in_bundle(connection) {
        return;
    }
    // The connection cannot be probed before the container runs.
    let idle = world.rscs[container].running_on.is_empty()
        && !acts.all(container, Verb::Start).iter().any(|&s| !acts.acts[s].optional);
    for probe in acts.all(connection, Verb::Monitor) {
        if !acts.acts[probe].extra.as_ref().is_some_and(|e| e.probe) {
            continue;
        }
        acts.acts[probe].runnable &= !idle;
        for start in acts.all(container, Verb::Start) {
            if acts.acts[start].node.is_some() {
                acts.order(start, probe, edge::NEEDS | edge::QUIET);
            }
        }
    }
}

/// Delays the stop of a resource that moves to a remote or guest node until the connection is up. Also stops the
/// connection to a fenced node after the fencing.
fn beyond(world: &Assignment<'_>, acts: &mut Actions, nid: Nid, connection: Rid) {
    let starts = acts.all(connection, Verb::Start);
    for aid in acts.of_node.get(&nid).cloned().unwrap_or_default() {
        let Some(rid) = acts.acts[aid].rid.filter(|_| acts.acts[aid].verb == Verb::Start) else {
            continue;
        };
        for stop in acts.all(rid, Verb::Stop) {
            let elsewhere = acts.acts[stop].node.is_some_and(|n| n != nid);
            for &start in starts.iter().filter(|_| elsewhere) {
                acts.order(start, stop, edge::ORDER);
            }
        }
    }
    if world.nodes[nid].sort == NodeSort::Remote
        && let Some(&fence) = acts.fences.get(&nid)
    {
        for stop in acts.all(connection, Verb::Stop) {
            acts.order(fence, stop, edge::ORDER);
        }
    }
}

/// Orders the actions on one remote or guest node relative to its connection.
fn behind(world: &Assignment<'_>, acts: &mut Actions, nid: Nid, connection: Rid) {
    let guest = world.nodes[nid].sort == NodeSort::Guest;
    let real = acts.all(connection, Verb::Start);
    let starts = starts_or_never(acts, connection);
    let stops = acts.all(connection, Verb::Stop);
    let reach = reach(world, nid, connection);
    for aid in acts.of_node.get(&nid).cloned().unwrap_or_default() {
        // Reconnecting to a remote node restarts nothing on it. A restarted guest needs its resources restarted.
        let up = match (guest, acts.acts[aid].verb) {
            (true, Verb::Start | Verb::Promote | Verb::MigrateFrom) => {
                Some(edge::NEEDS | edge::FORCES | edge::SAME_REASON)
            }
            (false, Verb::Start | Verb::Promote | Verb::MigrateFrom) => Some(edge::NEEDS),
            (_, Verb::Monitor) if acts.acts[aid].interval > 0 => {
                Some(edge::NEEDS | edge::FORCES | edge::QUIET)
            }
            (_, Verb::Monitor | Verb::Delete | Verb::ClearFailures) => {
                Some(edge::NEEDS | edge::QUIET)
            }
            (_, Verb::Cancel | Verb::Notify) => {
                (reach != Reach::Now).then_some(edge::NEEDS | edge::QUIET)
            }
            (_, Verb::Stop | Verb::Demote) => {
                (reach == Reach::Later).then_some(edge::NEEDS | edge::QUIET)
            }
            (_, _) => None,
        };
        // Actions that use the old connection run before it stops.
        let down = match (reach, acts.acts[aid].verb) {
            (Reach::Now, Verb::Stop | Verb::Demote) => Some(edge::WANTS | edge::QUIET),
            (Reach::Now, Verb::Cancel) => Some(edge::ORDER),
            (Reach::Now, Verb::Monitor) if real.is_empty() => Some(edge::ORDER),
            (Reach::Now | Reach::Later | Reach::Gone, _) => None,
        };
        // A monitor may still run on a remote node before its connection stops permanently.
        let last_look = !guest && acts.acts[aid].verb == Verb::Monitor;
        for &start in if last_look { &real } else { &starts } {
            if let Some(kind) = up {
                acts.order(start, aid, kind);
            }
        }
        for &stop in &stops {
            if let Some(kind) = down {
                acts.order(aid, stop, kind);
            }
        }
    }
}
