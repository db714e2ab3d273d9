//! One action of a primitive, and whether its node and the quorum let it be.

use crate::act::actions::{Act, Actions, Aid, Verb, blank};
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
    // Members of a group go up and down one after the other: who is not managed holds up the rest.
    let grouped = world.rscs[rid].parent.is_some_and(|p| world.rscs[p].is_group());
    act.up = act.fixed && verb == Verb::Start && runs && !world.rscs[rid].is_blocked();
    act.idle = act.up && !grouped;
    judge(world, &mut act, rid);
    // Whatever would have to be done: what is not managed is not touched.
    act.runnable &= optional || !act.fixed;
    // Nor is it there for others when its node is fenced: nobody starts it again.
    let is_lost = runs && node.is_some_and(|nid| world.presence[nid].unclean);
    act.runnable &= !(act.fixed && verb == Verb::Start && is_lost);
    // What ends with its node can be done after all, by fencing.
    act.never = !act.runnable && matches!(verb, Verb::Start | Verb::Promote);
    let aid = acts.add(act);
    if let Some(nid) = node {
        acts.of_node.entry(nid).or_default().push(aid);
    }
    aid
}

/// Whether an action can be carried out at all, as far as its node and quorum say.
fn judge(world: &Assignment<'_>, act: &mut Act, rid: Rid) {
    let Some(nid) = act.node else {
        act.runnable = false;
        return;
    };
    let node = &world.nodes[nid];
    let rsc = &world.rscs[rid];
    // What would start in a guest that will not be there waits for its connection: see `remote`.
    let waits = act.verb == Verb::Start && node.sort == NodeSort::Guest;
    if !world.presence[nid].online && !waits {
        // On a node that is off nothing can be done, but what runs there can be ended by
        // fencing; see `fence`.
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
        act.reason = Some(why.into());
        act.why_blocked = true;
    }
}

/// Why something cannot begin without a quorum, if it cannot.
fn without_quorum(world: &Assignment<'_>, verb: Verb, rid: Rid) -> Option<&'static str> {
    let rsc = &world.rscs[rid];
    match world.opts.no_quorum {
        NoQuorum::Stop | NoQuorum::Fence => Some("no quorum"),
        NoQuorum::Freeze => {
            // Nothing is begun; what runs is not stopped for a promotion that cannot be.
            let more =
                verb != Verb::Start && world.choice[rid].next_role.is_some_and(|r| r > rsc.role);
            (rsc.running_on.is_empty() || more).then_some("quorum freeze")
        }
        NoQuorum::Demote if !(rsc.promotable && rsc.is_active()) => Some("no quorum"),
        NoQuorum::Ignore | NoQuorum::Demote => None,
    }
}

/// Whether a guest lives on a host that can neither be asked nor fenced.
fn out_of_reach(world: &Assignment<'_>, nid: Nid) -> bool {
    let Some(container) = world.nodes[nid].container else { return false };
    let hosts = &world.rscs[container].running_on;
    hosts.first().is_some_and(|&h| world.presence[h].unclean && !world.is_fenceable(h))
}
