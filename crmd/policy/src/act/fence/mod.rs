//! Fencing, unfencing and shutdown actions, and their orderings.

mod delay;
mod implied;
mod leave;
mod unfence;
mod unproven;

use rota_transition::FenceAction;
use smol_str::format_smolstr;

use crate::act::actions::{ActionReason, Actions, Aid, Extra, Verb, blank, edge};
use crate::assign::Assignment;
use crate::model::{Nid, NodeSort};

pub(crate) use self::delay::delay_s;
pub use self::delay::{PriorityFencing, priority_fencing};
use self::implied::{implied, starts_wait};
use self::leave::shutdowns;
pub(crate) use self::unfence::lets_in;
use self::unfence::unfence;
pub(crate) use self::unproven::hold_back;

/// Creates the fencing, unfencing and shutdown actions.
pub(crate) fn run(world: &Assignment<'_>, acts: &mut Actions) {
    guests(world, acts);
    let mut fences: Vec<(Nid, Aid)> = Vec::new();
    // Defer fencing while all resources are unmanaged.
    let any_managed = world.rscs.iter().any(|rsc| rsc.is_managed());
    for nid in world.nodes.ids().filter(|_| any_managed) {
        let node = &world.nodes[nid];
        if node.sort == NodeSort::Guest
            || !world.presence[nid].unclean
            || node.sort == NodeSort::Ping
        {
            continue;
        }
        if !world.is_fenceable(nid) {
            continue;
        }
        if node.sort == NodeSort::Remote && node.remote_was_fenced && !world.presence[nid].online {
            continue;
        }
        let aid = fence(world, acts, nid);
        fences.push((nid, aid));
    }
    for &(nid, aid) in &fences {
        implied(world, acts, nid, aid);
        starts_wait(world, acts, nid, aid);
    }
    unfence(world, acts);
    connections_after(world, acts, &fences);
    dc_last(world, acts, &fences);
    if !world.opts.concurrent_fencing {
        one_by_one(world, acts, &fences);
    }
    shutdowns(world, acts, &fences);
}

/// The configured fencing action: off or reboot.
fn fence_action(world: &Assignment<'_>) -> FenceAction {
    if world.opts.fencing_action_off { FenceAction::Off } else { FenceAction::Reboot }
}

fn fence(world: &Assignment<'_>, acts: &mut Actions, nid: Nid) -> Aid {
    if let Some(&aid) = acts.fences.get(&nid) {
        return aid;
    }
    let mut act = blank(None, Verb::Fence, Some(nid));
    act.optional = false;
    let reason = world.presence[nid].fence_reason.as_deref().unwrap_or("node is unclean");
    act.reason = Some(ActionReason::Described(reason.into()));
    act.extra = Some(Box::new(Extra { fence: Some(fence_action(world)), ..Extra::default() }));
    let aid = acts.add(act);
    acts.fences.insert(nid, aid);
    aid
}

/// Fences guest nodes by stopping their containers.
fn guests(world: &Assignment<'_>, acts: &mut Actions) {
    for nid in world.nodes.ids() {
        if world.nodes[nid].sort != NodeSort::Guest || !world.presence[nid].remote_reset {
            continue;
        }
        let Some(container) = world.nodes[nid].container else { continue };
        let action = fence_action(world);
        let name = world.nodes[nid].name.clone();
        let mut stop = None;
        for aid in acts.all(container, Verb::Stop) {
            if !acts.acts[aid].optional {
                stop = Some(aid);
            }
        }
        let restarted = acts.all(container, Verb::Start).iter().any(|&a| !acts.acts[a].optional);
        // The guest's state is unknown if its host is unclean and cannot be fenced.
        let beyond = |nid: Nid| world.presence[nid].unclean && !world.is_fenceable(nid);
        if stop.and_then(|s| acts.acts[s].node).is_some_and(beyond) {
            continue;
        }
        let action = if stop.is_some() && !restarted { FenceAction::Off } else { action };
        let mut act = blank(None, Verb::Fence, Some(nid));
        act.name = format_smolstr!("stonith-{name}-{}", action.as_str());
        act.pseudo = true;
        act.optional = false;
        act.reason = Some(ActionReason::Described("guest is unclean".into()));
        act.extra = Some(Box::new(Extra { fence: Some(action), ..Extra::default() }));
        let aid = acts.add(act);
        acts.fences.insert(nid, aid);
        if let Some(stop) = stop {
            acts.order(stop, aid, edge::NEEDS | edge::FORCES | edge::QUIET);
            if let Some(host) = acts.acts[stop].node
                && let Some(&fence) = acts.fences.get(&host)
            {
                acts.order(fence, aid, edge::ORDER);
            }
        }
        implied(world, acts, nid, aid);
        starts_wait(world, acts, nid, aid);
    }
}

/// Remote nodes, with reasons, whose connection failed or was lost with its host and cannot be recovered. Only fencing
/// can stop their resources.
pub(crate) fn unrecoverable(world: &Assignment<'_>) -> Vec<(Nid, &'static str)> {
    let nodes = world.nodes.ids().filter(|_| !world.asked.alone);
    nodes.filter_map(|nid| Some((nid, why_unrecoverable(world, nid)?))).collect()
}

fn why_unrecoverable(world: &Assignment<'_>, nid: Nid) -> Option<&'static str> {
    let node = &world.nodes[nid];
    let (NodeSort::Remote, Some(connection)) = (node.sort, node.connection) else { return None };
    let (rsc, choice) = (&world.rscs[connection], &world.choice[connection]);
    if (choice.assigned.is_some() && choice.is_to_run()) || world.presence[nid].unclean {
        return None;
    }
    if rsc.has_failed() && rsc.is_managed() {
        return Some("the connection is unrecoverable");
    }
    let is_lost = |&host: &Nid| world.presence[host].unclean;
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
fn connections_after(world: &Assignment<'_>, acts: &mut Actions, fences: &[(Nid, Aid)]) {
    for &(nid, fence) in fences {
        let Some(connection) = world.nodes[nid].connection else { continue };
        if world.rscs[connection].reconnect_s == 0 {
            continue;
        }
        for clear in acts.all(connection, Verb::ClearFailures) {
            acts.order(fence, clear, edge::ORDER);
        }
    }
}

/// Fences the DC last, so that the other fencing actions complete.
fn dc_last(world: &Assignment<'_>, acts: &mut Actions, fences: &[(Nid, Aid)]) {
    let Some(&(_, dc)) = fences.iter().find(|(n, _)| Some(*n) == world.dc) else { return };
    for &(nid, aid) in fences {
        if Some(nid) != world.dc && world.nodes[nid].sort == NodeSort::Member {
            acts.order(aid, dc, edge::ORDER);
        }
    }
}

/// Serializes fencing in creation order, with the DC last (`concurrent-fencing=false`).
fn one_by_one(world: &Assignment<'_>, acts: &mut Actions, fences: &[(Nid, Aid)]) {
    let mut order: Vec<(bool, Aid)> =
        fences.iter().map(|&(nid, aid)| (Some(nid) == world.dc, aid)).collect();
    order.sort_unstable();
    for two in order.windows(2) {
        acts.order(two[0].1, two[1].1, edge::ORDER);
    }
}
