//! Fencing, unfencing and shutdown actions, and their orderings.

mod delay;
mod implied_stops;
mod manual_confirmation;
mod shutdown;
mod unfence;

use rota_execution::transition::FenceAction;
use smol_str::format_smolstr;

use crate::assign::Assignment;
use crate::model::{NodeIdx, NodeType};
use crate::schedule::actions::{
    ActionDetails, ActionIdx, ActionKind, ActionReason, Actions, edge, new_action,
};

pub(crate) use self::delay::priority_delay_s;
pub use self::delay::{PriorityFencing, priority_fencing};
use self::implied_stops::{imply_stops, order_starts_after_fencing};
pub(crate) use self::manual_confirmation::defer_stops_until_fenced;
use self::shutdown::create_shutdowns;
pub(crate) use self::unfence::provides_unfencing;
use self::unfence::schedule_unfencing;

/// Creates the fencing, unfencing and shutdown actions.
pub(crate) fn schedule_fencing(world: &Assignment<'_>, acts: &mut Actions) {
    fence_guests(world, acts);
    let mut fences: Vec<(NodeIdx, ActionIdx)> = Vec::new();
    // Defer fencing while all resources are unmanaged.
    let any_managed = world.rscs.iter().any(|rsc| rsc.is_managed());
    for nid in world.nodes.ids().filter(|_| any_managed) {
        let node = &world.nodes[nid];
        if node.kind == NodeType::Guest
            || !world.presence[nid].unclean
            || node.kind == NodeType::Ping
        {
            continue;
        }
        if !world.is_fenceable(nid) {
            continue;
        }
        if node.kind == NodeType::Remote && node.remote_was_fenced && !world.presence[nid].online {
            continue;
        }
        let aid = create_fence_action(world, acts, nid);
        fences.push((nid, aid));
    }
    for &(nid, aid) in &fences {
        imply_stops(world, acts, nid, aid);
        order_starts_after_fencing(world, acts, nid, aid);
    }
    schedule_unfencing(world, acts);
    order_connection_cleanups(world, acts, &fences);
    fence_dc_last(world, acts, &fences);
    if !world.props.concurrent_fencing {
        serialize_fencing(world, acts, &fences);
    }
    create_shutdowns(world, acts, &fences);
}

/// The configured fencing action: off or reboot.
fn fence_action(world: &Assignment<'_>) -> FenceAction {
    if world.props.fencing_action_off { FenceAction::Off } else { FenceAction::Reboot }
}

fn create_fence_action(world: &Assignment<'_>, acts: &mut Actions, nid: NodeIdx) -> ActionIdx {
    if let Some(&aid) = acts.fence_by_node.get(&nid) {
        return aid;
    }
    let mut act = new_action(None, ActionKind::Fence, Some(nid));
    act.optional = false;
    let reason = world.presence[nid].fence_reason.as_deref().unwrap_or("node is unclean");
    act.reason = Some(ActionReason::Described(reason.into()));
    act.details = Some(Box::new(ActionDetails {
        fence: Some(fence_action(world)),
        ..ActionDetails::default()
    }));
    let aid = acts.add(act);
    acts.fence_by_node.insert(nid, aid);
    aid
}

/// Fences guest nodes by stopping their containers.
fn fence_guests(world: &Assignment<'_>, acts: &mut Actions) {
    for nid in world.nodes.ids() {
        if world.nodes[nid].kind != NodeType::Guest || !world.presence[nid].remote_reset {
            continue;
        }
        let Some(container) = world.nodes[nid].container else { continue };
        let action = fence_action(world);
        let name = world.nodes[nid].name.clone();
        let mut stop = None;
        for aid in acts.find_all(container, ActionKind::Stop) {
            if !acts.acts[aid].optional {
                stop = Some(aid);
            }
        }
        let restarted =
            acts.find_all(container, ActionKind::Start).iter().any(|&a| !acts.acts[a].optional);
        // The guest's state is unknown if its host is unclean and cannot be fenced.
        let is_unfenceable = |nid: NodeIdx| world.presence[nid].unclean && !world.is_fenceable(nid);
        if stop.and_then(|s| acts.acts[s].node).is_some_and(is_unfenceable) {
            continue;
        }
        let action = if stop.is_some() && !restarted { FenceAction::Off } else { action };
        let mut act = new_action(None, ActionKind::Fence, Some(nid));
        act.name = format_smolstr!("stonith-{name}-{}", action.as_str());
        act.pseudo = true;
        act.optional = false;
        act.reason = Some(ActionReason::Described("guest is unclean".into()));
        act.details =
            Some(Box::new(ActionDetails { fence: Some(action), ..ActionDetails::default() }));
        let aid = acts.add(act);
        acts.fence_by_node.insert(nid, aid);
        if let Some(stop) = stop {
            acts.order(stop, aid, edge::BLOCKS_THEN | edge::IMPLIES_THEN | edge::NO_REASON);
            if let Some(host) = acts.acts[stop].node
                && let Some(&fence) = acts.fence_by_node.get(&host)
            {
                acts.order(fence, aid, edge::ORDER);
            }
        }
        imply_stops(world, acts, nid, aid);
        order_starts_after_fencing(world, acts, nid, aid);
    }
}

/// Remote nodes, with reasons, whose connection failed or was lost with its host and cannot be recovered. Only fencing
/// can stop their resources.
pub(crate) fn unrecoverable_remotes(world: &Assignment<'_>) -> Vec<(NodeIdx, &'static str)> {
    let nodes = world.nodes.ids().filter(|_| !world.options.alone);
    nodes.filter_map(|nid| Some((nid, unrecoverable_reason(world, nid)?))).collect()
}

fn unrecoverable_reason(world: &Assignment<'_>, nid: NodeIdx) -> Option<&'static str> {
    let node = &world.nodes[nid];
    let (NodeType::Remote, Some(connection)) = (node.kind, node.connection) else { return None };
    let (rsc, choice) = (&world.rscs[connection], &world.placement[connection]);
    if (choice.assigned.is_some() && choice.will_run()) || world.presence[nid].unclean {
        return None;
    }
    if rsc.has_failed() && rsc.is_managed() {
        return Some("the connection is unrecoverable");
    }
    let is_lost = |&host: &NodeIdx| world.presence[host].unclean;
    if rsc.running_on.is_empty() || !rsc.running_on.iter().all(is_lost) {
        return None;
    }
    if !node.running.is_empty() {
        return Some("resources are active but connection is unrecoverable");
    }
    let mut states = world.cib.status.nodes.iter();
    let known = states.any(|s| (s.id == node.id || s.uname == node.name) && s.history_id.is_some());
    (!known).then_some("resources are in unknown state and connection is unrecoverable")
}

/// Clears a connection's failures only after its remote node is fenced.
fn order_connection_cleanups(
    world: &Assignment<'_>,
    acts: &mut Actions,
    fences: &[(NodeIdx, ActionIdx)],
) {
    for &(nid, fence) in fences {
        let Some(connection) = world.nodes[nid].connection else { continue };
        if world.rscs[connection].reconnect_interval_s == 0 {
            continue;
        }
        for clear in acts.find_all(connection, ActionKind::ClearFailures) {
            acts.order(fence, clear, edge::ORDER);
        }
    }
}

/// Fences the DC last, so that the other fencing actions complete.
fn fence_dc_last(world: &Assignment<'_>, acts: &mut Actions, fences: &[(NodeIdx, ActionIdx)]) {
    let Some(&(_, dc)) = fences.iter().find(|(n, _)| Some(*n) == world.dc) else { return };
    for &(nid, aid) in fences {
        if Some(nid) != world.dc && world.nodes[nid].kind == NodeType::Member {
            acts.order(aid, dc, edge::ORDER);
        }
    }
}

/// Serializes fencing in creation order, with the DC last (`concurrent-fencing=false`).
fn serialize_fencing(world: &Assignment<'_>, acts: &mut Actions, fences: &[(NodeIdx, ActionIdx)]) {
    let mut order: Vec<(bool, ActionIdx)> =
        fences.iter().map(|&(nid, aid)| (Some(nid) == world.dc, aid)).collect();
    order.sort_unstable();
    for pair in order.windows(2) {
        acts.order(pair[0].1, pair[1].1, edge::ORDER);
    }
}
