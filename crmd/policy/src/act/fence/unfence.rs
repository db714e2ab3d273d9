//! Unfencing actions and their orderings.

use rota_transition::FenceAction;

use crate::act::actions::{ActionReason, Actions, Aid, Dependency, Extra, Verb, blank, edge};
use crate::assign::Assignment;
use crate::model::{Nid, NodeSort, Requires, Rid};
use crate::values::get;

/// Creates unfencing actions for the nodes that need one before probes and starts.
pub(super) fn unfence(world: &Assignment<'_>, acts: &mut Actions) {
    if !world.opts.fencing {
        return;
    }
    if !world.rscs.ids().any(|rid| world.rscs[rid].is_primitive() && lets_in(world, rid)) {
        return;
    }
    for (nid, node) in world.nodes.each() {
        let done = node
            .attributes
            .get("#node-unfenced")
            .is_some_and(|v| rota_cib::value::lenient_integer(v).unwrap_or(0) > 0);
        let again = acts.compared.unfence.iter().find(|(n, _)| *n == nid).map(|(_, why)| *why);
        let wanted = world.presence[nid].is_sound()
            && !node.pending
            && !world.presence[nid].shutdown
            && node.sort != NodeSort::Ping
            && !(node.is_enrolled && node.sort == NodeSort::Guest)
            && (!done || again.is_some())
            && !acts.fences.contains_key(&nid);
        if !wanted {
            continue;
        }
        let mut act = blank(None, Verb::Fence, Some(nid));
        // A node is first unfenced only when a probe or start there needs it.
        act.optional = !done || again.is_none();
        act.reason = again.filter(|_| done).map(|why| ActionReason::Described(why.into()));
        act.extra = Some(Box::new(Extra { fence: Some(FenceAction::On), ..Extra::default() }));
        let aid = acts.add(act);
        acts.fences.insert(nid, aid);
        before_all(world, acts, nid, aid);
    }
}

/// Orders a node's actions around its unfencing, and requires the unfencing if a probe or start needs it.
fn before_all(world: &Assignment<'_>, acts: &mut Actions, nid: Nid, aid: Aid) {
    for other in acts.of_node.get(&nid).cloned().unwrap_or_default() {
        let Some(rid) = acts.acts[other].rid else { continue };
        let verb = acts.acts[other].verb;
        if world.rscs[rid].meta.requires != Requires::Unfencing && !lets_in(world, rid) {
            continue;
        }
        let probes = acts.acts[other].extra.as_ref().is_some_and(|e| e.probe);
        match verb {
            // A resource that started before the unfencing is restarted.
            Verb::Start => {
                acts.order(aid, other, edge::NEEDS | edge::FORCES | edge::WANTS);
            }
            Verb::Stop if lets_in(world, rid) => {}
            Verb::Stop => acts.order(other, aid, edge::ORDER),
            Verb::Monitor if probes => {
                acts.order(aid, other, edge::NEEDS | edge::WANTS | edge::QUIET);
            }
            // A recurring monitor is already ordered after the start.
            Verb::Monitor => acts.order(aid, other, edge::NEEDS | edge::QUIET | edge::VOID),
            Verb::Promote => acts.order(aid, other, edge::NEEDS | edge::QUIET),
            _ => continue,
        }
        let wanted = verb == Verb::Start || probes && !acts.acts[other].optional;
        if wanted && acts.acts[aid].optional {
            let why = acts.words(world, other, Dependency::RequiredBy);
            acts.acts[aid].optional = false;
            acts.acts[aid].reason = Some(why);
        }
    }
}

/// Whether a resource is a fence device that provides unfencing.
pub(crate) fn lets_in(world: &Assignment<'_>, rid: Rid) -> bool {
    world.is_fencing(rid)
        && get(&world.rscs[rid].meta.pairs, "provides").is_some_and(|v| v == "unfencing")
}
