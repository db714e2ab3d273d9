//! Creates one action of a primitive, and checks it against node state and quorum.

use crate::assign::Assignment;
use crate::model::{NoQuorumPolicy, NodeIdx, NodeType, Requires, ResourceIdx};
use crate::schedule::actions::{
    ActionIdx, ActionKind, ActionReason, Actions, DraftAction, new_action,
};

/// Finds or creates an action of a primitive.
pub(crate) fn ensure_action(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    verb: ActionKind,
    node: Option<NodeIdx>,
    optional: bool,
) -> ActionIdx {
    if let Some(aid) = acts.find(rid, verb, node) {
        let act = &mut acts.acts[aid];
        act.optional &= optional;
        act.runnable &= act.optional || !act.unmanaged;
        return aid;
    }
    let mut act = new_action(Some(rid), verb, node);
    act.optional = optional;
    act.priority = world.placement[rid].priority;
    act.unmanaged = !world.rscs[rid].is_managed()
        && matches!(
            verb,
            ActionKind::Start | ActionKind::Stop | ActionKind::Promote | ActionKind::Demote
        );
    let runs = node.is_some_and(|nid| world.rscs[rid].running_on.contains(&nid));
    // Group members start and stop in sequence, so an unmanaged member blocks the rest.
    let grouped = world.rscs[rid].parent.is_some_and(|p| world.rscs[p].is_group());
    act.already_running =
        act.unmanaged && verb == ActionKind::Start && runs && !world.rscs[rid].is_blocked();
    act.never_required = act.already_running && !grouped;
    update_runnable(world, &mut act, rid);
    // A required action on an unmanaged resource is blocked.
    act.runnable &= optional || !act.unmanaged;
    // An unmanaged resource is not restarted after fencing, so dependents cannot rely on it.
    let is_lost = runs && node.is_some_and(|nid| world.presence[nid].unclean);
    act.runnable &= !(act.unmanaged && verb == ActionKind::Start && is_lost);
    // Only starts and promotions are ruled out for good: fencing may still imply stops and demotes.
    act.never_runnable = !act.runnable && matches!(verb, ActionKind::Start | ActionKind::Promote);
    let aid = acts.add(act);
    if let Some(nid) = node {
        acts.by_node.entry(nid).or_default().push(aid);
    }
    aid
}

/// Marks an action unrunnable if node state or quorum rules it out.
fn update_runnable(world: &Assignment<'_>, act: &mut DraftAction, rid: ResourceIdx) {
    let Some(nid) = act.node else {
        act.runnable = false;
        return;
    };
    let node = &world.nodes[nid];
    let rsc = &world.rscs[rid];
    // A start on an offline guest waits for the guest's connection; see `remote`.
    let waits = act.kind == ActionKind::Start && node.kind == NodeType::Guest;
    if !world.presence[nid].online && !waits {
        // No action can run on an offline node, but fencing can imply stops there; see `fence`.
        act.runnable = false;
        if act.kind == ActionKind::Stop && rsc.is_managed() && world.presence[nid].unclean {
            act.reason = None;
        }
        return;
    }
    // While fencing is withheld, a resource is presumed to keep running, so its dependents are not stopped.
    let keeps_running = node.is_fencing_withheld()
        && matches!(act.kind, ActionKind::Start | ActionKind::Promote)
        && !rsc.is_managed()
        && rsc.running_on.contains(&nid);
    if node.pending && !keeps_running
        || (act.kind != ActionKind::Start && is_host_unfenceable(world, nid))
    {
        act.runnable = false;
        return;
    }
    if act.kind == ActionKind::Stop
        || act.kind == ActionKind::Demote
        || act.kind == ActionKind::Cancel
        || act.kind == ActionKind::Delete
        || act.kind == ActionKind::ClearFailures
    {
        return;
    }
    if rsc.meta.requires == Requires::Nothing {
        return;
    }
    if !world.quorum
        && let Some(reason) = no_quorum_reason(world, act.kind, rid)
    {
        act.runnable = false;
        act.reason = Some(reason);
        act.has_blocking_reason = true;
    }
}

/// The reason why loss of quorum blocks an action, if it does.
fn no_quorum_reason(
    world: &Assignment<'_>,
    verb: ActionKind,
    rid: ResourceIdx,
) -> Option<ActionReason> {
    let rsc = &world.rscs[rid];
    match world.props.no_quorum {
        NoQuorumPolicy::Stop | NoQuorumPolicy::Fence => Some(ActionReason::NoQuorum),
        NoQuorumPolicy::Freeze => {
            // Block new starts and promotions, but do not stop a running resource because its promotion is blocked.
            let raises_role = verb != ActionKind::Start
                && world.placement[rid].next_role.is_some_and(|r| r > rsc.role);
            (rsc.running_on.is_empty() || raises_role).then_some(ActionReason::QuorumFreeze)
        }
        NoQuorumPolicy::Demote if !(rsc.promotable && rsc.is_active()) => {
            Some(ActionReason::NoQuorum)
        }
        NoQuorumPolicy::Ignore | NoQuorumPolicy::Demote => None,
    }
}

/// Whether a guest's host is unclean and cannot be fenced.
fn is_host_unfenceable(world: &Assignment<'_>, nid: NodeIdx) -> bool {
    let Some(container) = world.nodes[nid].container else { return false };
    let hosts = &world.rscs[container].running_on;
    hosts.first().is_some_and(|&h| world.presence[h].unclean && !world.is_fenceable(h))
}
