//! Creates one action of a primitive, and checks it against node state and quorum.

use crate::act::actions::{Act, ActionReason, Actions, Aid, Verb, blank};
use crate::assign::Assignment;
use crate::model::{Nid, NoQuorum, NodeSort, Requires, Rid};

/// Makes (or finds) an action of a primitive.
pub(crate) fn act(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    verb: Verb,
    node: Option<Nid>,
    optional: bool,
) -> Aid {
    if let Some(aid) = acts.find(rid, verb, node) {
        let act = &mut acts.acts[aid];
        act.optional &= optional;
        act.runnable &= act.optional || !act.fixed;
        return aid;
    }
    let mut act = blank(Some(rid), verb, node);
    act.optional = optional;
    act.priority = world.choice[rid].priority;
    act.fixed = !world.rscs[rid].is_managed()
        && matches!(verb, Verb::Start | Verb::Stop | Verb::Promote | Verb::Demote);
    let runs = node.is_some_and(|nid| world.rscs[rid].running_on.contains(&nid));
    // Group members start and stop in sequence, so an unmanaged member blocks the rest.
    let grouped = world.rscs[rid].parent.is_some_and(|p| world.rscs[p].is_group());
    act.up = act.fixed && verb == Verb::Start && runs && !world.rscs[rid].is_blocked();
    act.idle = act.up && !grouped;
    judge(world, &mut act, rid);
    // A required action on an unmanaged resource is blocked.
    act.runnable &= optional || !act.fixed;
    // An unmanaged resource is not restarted after fencing, so dependents cannot rely on it.
    let is_lost = runs && node.is_some_and(|nid| world.presence[nid].unclean);
    act.runnable &= !(act.fixed && verb == Verb::Start && is_lost);
    // Stops and demotes may still be implied by fencing.
    act.never = !act.runnable && matches!(verb, Verb::Start | Verb::Promote);
    let aid = acts.add(act);
    if let Some(nid) = node {
        acts.of_node.entry(nid).or_default().push(aid);
    }
    aid
}

/// Marks an action unrunnable if node state or quorum rules it out.
fn judge(world: &Assignment<'_>, act: &mut Act, rid: Rid) {
    let Some(nid) = act.node else {
        act.runnable = false;
        return;
    };
    let node = &world.nodes[nid];
    let rsc = &world.rscs[rid];
    // A start on an offline guest waits for the guest's connection; see `remote`.
    let waits = act.verb == Verb::Start && node.sort == NodeSort::Guest;
    if !world.presence[nid].online && !waits {
        // No action can run on an offline node, but fencing can imply stops there; see `fence`.
        act.runnable = false;
        if act.verb == Verb::Stop && rsc.is_managed() && world.presence[nid].unclean {
            act.reason = None;
        }
        return;
    }
    if node.pending || (act.verb != Verb::Start && out_of_reach(world, nid)) {
        act.runnable = false;
        return;
    }
    if act.verb == Verb::Stop
        || act.verb == Verb::Demote
        || act.verb == Verb::Cancel
        || act.verb == Verb::Delete
        || act.verb == Verb::ClearFailures
    {
        return;
    }
    if rsc.meta.requires == Requires::Nothing {
        return;
    }
    if !world.quorum
        && let Some(why) = without_quorum(world, act.verb, rid)
    {
        act.runnable = false;
        act.reason = Some(why);
        act.why_blocked = true;
    }
}

/// The reason why loss of quorum blocks an action, if it does.
fn without_quorum(world: &Assignment<'_>, verb: Verb, rid: Rid) -> Option<ActionReason> {
    let rsc = &world.rscs[rid];
    match world.opts.no_quorum {
        NoQuorum::Stop | NoQuorum::Fence => Some(ActionReason::NoQuorum),
        NoQuorum::Freeze => {
            // Block new starts and promotions, but do not stop a running resource because its promotion is blocked.
            let more =
                verb != Verb::Start && world.choice[rid].next_role.is_some_and(|r| r > rsc.role);
            (rsc.running_on.is_empty() || more).then_some(ActionReason::QuorumFreeze)
        }
        NoQuorum::Demote if !(rsc.promotable && rsc.is_active()) => Some(ActionReason::NoQuorum),
        NoQuorum::Ignore | NoQuorum::Demote => None,
    }
}

/// Whether a guest's host is unclean and cannot be fenced.
fn out_of_reach(world: &Assignment<'_>, nid: Nid) -> bool {
    let Some(container) = world.nodes[nid].container else { return false };
    let hosts = &world.rscs[container].running_on;
    hosts.first().is_some_and(|&h| world.presence[h].unclean && !world.is_fenceable(h))
}
