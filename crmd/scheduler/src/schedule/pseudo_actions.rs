//! Adjusts pseudo-actions to match Pacemaker's recorded graphs, which users and tools compare with Rota's. This does
//! not change which real actions run.
//!
//! A removed pseudo-action passes its predecessors on to its successors, so no ordering is lost.

use rota_types::OpKind;
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::format_smolstr;

use crate::assign::Assignment;
use crate::model::{NoQuorumPolicy, Node, Requires, ResourceIdx};
use crate::schedule::actions::{
    ActionIdx, ActionKind, Actions, DraftAction, Edge, MemberRule, ParamChange, edge,
};
use crate::schedule::notify::any_member_scheduled;

/// Adds and removes pseudo-actions, as the last step of scheduling.
pub(super) fn adjust_pseudo_actions(world: &Assignment<'_>, acts: &mut Actions) {
    keep_group_pseudos(world, acts);
    keep_partial_clone_starts(world, acts);
    add_clone_min_stop_pseudos(world, acts);
    remove_pseudos(acts, |_, act| {
        let is_unmanaged = |rid: ResourceIdx| !world.rscs[rid].is_managed();
        is_stop_or_demote(act)
            && act.member_rule == MemberRule::NotCollective
            && act.rid.is_some_and(is_unmanaged)
    });
    remove_pseudos(acts, |acts, act| is_redundant_pseudo(world, acts, act));
    if world.nodes.iter().any(|node| enters_maintenance(world, node)) {
        let pseudo = acts.pseudo_action("maintenance_nodes".into(), None);
        acts.acts[pseudo].optional = false;
    }
}

fn is_stop_or_demote(act: &DraftAction) -> bool {
    matches!(act.kind, ActionKind::Stop | ActionKind::Demote)
}

fn is_fully_unmanaged(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    world.leaves(rid).iter().all(|&leaf| !world.rscs[leaf].is_managed())
}

/// Keeps a group's start or stop pseudo-action if an order requires it, even if no member starts or stops.
fn keep_group_pseudos(world: &Assignment<'_>, acts: &mut Actions) {
    let (mut forced, mut blocked) = (FxHashSet::default(), FxHashSet::default());
    for e in &acts.edges {
        let (first, is_constraint) = (&acts.acts[e.first], e.flags.has(edge::CONSTRAINT));
        let is_group = |act: &DraftAction| act.rid.is_some_and(|rid| world.rscs[rid].is_group());
        let is_clone = first.rid.is_some_and(|rid| world.rscs[rid].is_clone());
        // An unassigned group has no node on which a clone instance could affect it.
        let is_beside =
            is_clone && is_group(&acts.acts[e.then]) && acts.acts[e.then].kind == ActionKind::Start;
        if is_constraint
            && e.flags.has(edge::IMPLIES_THEN)
            && acts.is_scheduled(e.first)
            && !is_beside
        {
            forced.insert(e.then);
        }
        if !first.runnable
            && (e.flags.has(edge::COLOCATION) || (is_constraint && e.flags.has(edge::BLOCKS_THEN)))
        {
            blocked.insert(e.then);
        }
    }
    for rid in world.rscs.ids().filter(|&rid| world.rscs[rid].is_group()) {
        let mut shown = acts.find_all(rid, ActionKind::Stop);
        shown.retain(|stop| forced.contains(stop) && !acts.is_scheduled(*stop));
        for start in acts.find_all(rid, ActionKind::Start) {
            let pseudos: Vec<ActionIdx> =
                acts.acts[start].member_of.iter().copied().chain([start]).collect();
            let is_among =
                |set: &FxHashSet<ActionIdx>| pseudos.iter().any(|pseudo| set.contains(pseudo));
            let is_up = is_fully_unmanaged(world, rid) && !world.rscs[rid].running_on.is_empty();
            if !is_among(&blocked)
                && ((is_among(&forced) && !is_up) || keeps_group_start(world, acts, rid))
            {
                let mirrors = pseudos.iter().flat_map(|&pseudo| &acts.acts[pseudo].mirrored_by);
                let is_before = |act: &DraftAction| {
                    act.kind == ActionKind::NotifyPseudo && act.is_pre_notification()
                };
                shown.extend(mirrors.filter(|&&mirror| is_before(&acts.acts[mirror])));
                shown.extend(pseudos);
            }
        }
        for pseudo in shown {
            acts.acts[pseudo].always_in_graph = true;
            acts.acts[pseudo].runnable = true;
        }
    }
}

/// Adds a one-or-more pseudo-action, without successors, for an order after the stop or demote of a `clone-min` clone.
fn add_clone_min_stop_pseudos(world: &Assignment<'_>, acts: &mut Actions) {
    let has_min = |rid: ResourceIdx| world.rscs[rid].clone_conf().is_some_and(|conf| conf.min > 0);
    for order in
        world.constraints.orders.iter().filter(|order| !order.inverse && has_min(order.first))
    {
        let firsts =
            ActionKind::from_kind(order.first_action).map(|verb| acts.find_all(order.first, verb));
        if firsts
            .into_iter()
            .flatten()
            .any(|first| is_stop_or_demote(&acts.acts[first]) && acts.is_scheduled(first))
        {
            let pseudo =
                acts.pseudo_action(format_smolstr!("clone-one-or-more:{}", order.id), None);
            acts.acts[pseudo].optional = false;
        }
    }
}

/// Whether a group's start pseudo-action is kept although no member starts.
fn keeps_group_start(world: &Assignment<'_>, acts: &Actions, group: ResourceIdx) -> bool {
    let wanted =
        acts.find_all(group, ActionKind::Start).iter().any(|&start| !acts.acts[start].optional);
    let stops_all = !world.quorum
        && !matches!(world.props.no_quorum, NoQuorumPolicy::Ignore | NoQuorumPolicy::Freeze);
    world.rscs[group].children.iter().any(|&member| {
        let rsc = &world.rscs[member];
        let placed = wanted && world.placement[member].assigned.is_some() && rsc.is_managed();
        let stops =
            || acts.find_all(member, ActionKind::Stop).iter().any(|&stop| acts.is_scheduled(stop));
        (rsc.start_pending && stops())
            || matches!(acts.drift.param_changes.get(&member), Some(ParamChange::Restart))
            || (placed && rsc.meta.requires == Requires::Unfencing)
            || (placed && stops_all && !rsc.running_on.is_empty())
    })
}

/// Keeps a clone's start pseudo-actions after some instances stop, if an order needs only some instances
/// (`require-all=false`, `clone-min`).
fn keep_partial_clone_starts(world: &Assignment<'_>, acts: &mut Actions) {
    let loose = world.constraints.orders.iter().filter(|order| {
        !order.require_all || (order.clone_min > 0 && order.first_action == OpKind::Start)
    });
    for rid in loose.map(|order| order.first).filter(|&rid| world.rscs[rid].is_clone()) {
        if acts.find_all(rid, ActionKind::Stop).iter().any(|&stop| acts.is_scheduled(stop)) {
            for pseudo in acts
                .find_all(rid, ActionKind::Start)
                .into_iter()
                .chain(acts.find_all(rid, ActionKind::Running))
            {
                acts.acts[pseudo].always_in_graph = true;
            }
        }
    }
}

/// Whether a pseudo-action represents no scheduled action, or can never complete.
fn is_redundant_pseudo(world: &Assignment<'_>, acts: &Actions, act: &DraftAction) -> bool {
    let collective = act.flag_source.map_or(act, |source| &acts.acts[source]);
    let mut members = collective.members.iter().map(|&member| &acts.acts[member]);
    let is_idle = || !collective.members.iter().any(|&member| any_member_scheduled(acts, member));
    let is_untouched = || collective.rid.is_some_and(|rid| is_fully_unmanaged(world, rid));
    match (collective.member_rule, act.kind) {
        (MemberRule::NotCollective, _) => false,
        (_, ActionKind::Promote | ActionKind::Promoted) if is_idle() => true,
        (MemberRule::All, ActionKind::Start) => !collective.always_in_graph && is_untouched(),
        (MemberRule::All, ActionKind::Stop) => {
            !collective.always_in_graph
                && is_idle()
                && is_blocked_by_unmanaged(world, acts, collective)
        }
        (MemberRule::All, ActionKind::Stopped) => members.any(|member| member.unmanaged),
        (MemberRule::All, ActionKind::Demoted) => is_partly_demoted(world, acts, collective),
        (MemberRule::AtLeast(_), ActionKind::Demoted)
            if are_all_partly_demoted(world, acts, collective) =>
        {
            true
        }
        (MemberRule::AtLeast(_), ActionKind::Start | ActionKind::Running) if is_untouched() => true,
        (MemberRule::AtLeast(_), _)
            if is_stop_or_demote(collective) && !collective.always_in_graph =>
        {
            let is_unmanaged =
                |rid: ResourceIdx| world.leaves(rid).iter().any(|&l| !world.rscs[l].is_managed());
            is_idle() && collective.rid.is_some_and(is_unmanaged)
        }
        (MemberRule::AtLeast(_), ActionKind::Running) => {
            let is_done = |group: &DraftAction| {
                group.mirrored_by.iter().any(|&done| acts.acts[done].runnable)
            };
            members.len() > 0
                && members.all(|group| group.member_rule == MemberRule::All && !is_done(group))
        }
        (MemberRule::All | MemberRule::AtLeast(_), _) => false,
    }
}

/// Whether unmanaged members block a group's stop: all are unmanaged, or one prevents the restart that an inactive
/// member's start needs.
fn is_blocked_by_unmanaged(world: &Assignment<'_>, acts: &Actions, stop: &DraftAction) -> bool {
    let members = || stop.members.iter().map(|&member| &acts.acts[member]);
    let stays = |member: &DraftAction| {
        member.rid.is_some_and(|rid| world.placement[rid].assigned == member.node)
    };
    let is_missing = |&rid: &ResourceIdx| {
        world.rscs[rid].running_on.is_empty() && world.placement[rid].assigned.is_some()
    };
    let has_gap = stop.rid.is_some_and(|group| world.rscs[group].children.iter().any(is_missing));
    members().all(|member| member.unmanaged)
        || (has_gap && members().any(|member| member.unmanaged) && members().all(stays))
}

/// Whether only some members of a group are demoted. The demotion then never counts as complete, unless the other
/// members come last and stop.
fn is_partly_demoted(world: &Assignment<'_>, acts: &Actions, demote: &DraftAction) -> bool {
    let Some(group) = demote.rid.filter(|_| demote.member_rule == MemberRule::All) else {
        return false;
    };
    let is_demoted = |member: ResourceIdx| !acts.find_all(member, ActionKind::Demote).is_empty();
    let stops = |member: ResourceIdx| {
        acts.find_all(member, ActionKind::Stop).iter().any(|&stop| acts.is_scheduled(stop))
    };
    let mut others = world.rscs[group].children.iter().skip_while(|&&member| is_demoted(member));
    others.any(|&member| is_demoted(member) || !stops(member))
}

/// Whether a clone has demoted instances, all of them only partly demoted, and no promotion in an `ordered` clone
/// follows them.
fn are_all_partly_demoted(world: &Assignment<'_>, acts: &Actions, demote: &DraftAction) -> bool {
    let mut demoted =
        demote.members.iter().map(|&m| &acts.acts[m]).filter(|m| !m.optional).peekable();
    let is_awaited = demote.rid.is_some_and(|clone| {
        world.rscs[clone].clone_conf().is_some_and(|conf| conf.ordered)
            && acts
                .find_all(clone, ActionKind::Promote)
                .iter()
                .any(|&promote| acts.is_scheduled(promote))
    });
    !is_awaited
        && demoted.peek().is_some()
        && demoted.all(|group| is_partly_demoted(world, acts, group))
}

/// Whether a remote node is in maintenance and its `node_state` does not have `node_in_maintenance` set yet.
fn enters_maintenance(world: &Assignment<'_>, node: &Node) -> bool {
    let state = || world.cib.status.nodes.iter().find(|s| s.id == node.id || s.uname == node.name);
    let is_maintenance_flag = |(name, value): &(rota_cib::Text, rota_cib::Text)| {
        name == "node_in_maintenance" && value != "0"
    };
    node.is_remote()
        && !node.is_native_remote
        && node.maintenance
        && state().is_some_and(|s| !s.other.iter().any(is_maintenance_flag))
}

/// Removes pseudo-actions from the graph, connecting their predecessors to their successors.
fn remove_pseudos(acts: &mut Actions, should_remove: impl Fn(&Actions, &DraftAction) -> bool) {
    let idle = acts
        .acts
        .enumerate()
        .filter(|&(aid, act)| act.pseudo && acts.is_scheduled(aid) && should_remove(acts, act));
    let mut inputs: FxHashMap<ActionIdx, Vec<ActionIdx>> =
        idle.map(|(aid, _)| (aid, Vec::new())).collect();
    if inputs.is_empty() {
        return;
    }
    let counts = |e: &&Edge| {
        !e.flags.has(edge::COLOCATION | edge::NOT_IN_GRAPH)
            && acts.is_scheduled(e.first)
            && acts.is_scheduled(e.then)
    };
    let mut leaving: Vec<Edge> = Vec::new();
    for e in acts.edges.iter().filter(counts) {
        if let Some(list) = inputs.get_mut(&e.then) {
            list.push(e.first);
        } else if inputs.contains_key(&e.first) {
            leaving.push(*e);
        }
    }
    for e in leaving {
        let (mut todo, mut seen) = (vec![e.first], FxHashSet::default());
        while let Some(first) = todo.pop() {
            match inputs.get(&first) {
                _ if !seen.insert(first) => {}
                Some(earlier) => todo.extend(earlier),
                None => acts.order(first, e.then, e.flags),
            }
        }
    }
    for &pseudo in inputs.keys() {
        acts.acts[pseudo].runnable = false;
    }
}
