//! Adjusts pseudo-actions to match Pacemaker's recorded graphs, which users and tools compare with ours. This does not
//! change which real actions run.
//!
//! A removed pseudo-action passes its predecessors on to its successors, so no ordering is lost.

use rota_ids::OpKind;
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::format_smolstr;

use crate::act::actions::{Act, Actions, Aid, Collect, Edge, Outdated, Verb, edge};
use crate::act::notify::any_happens;
use crate::assign::Assignment;
use crate::model::{NoQuorum, Node, Requires, Rid};

/// Adds and removes pseudo-actions after everything else is settled.
pub(super) fn run(world: &Assignment<'_>, acts: &mut Actions) {
    groups(world, acts);
    some_go_on(world, acts);
    some_are_down(world, acts);
    leave_out(acts, |_, act| {
        let is_left_alone = |rid: Rid| !world.rscs[rid].is_managed();
        is_down(act) && act.collect == Collect::No && act.rid.is_some_and(is_left_alone)
    });
    leave_out(acts, |acts, act| stands_for_nothing(world, acts, act));
    if world.nodes.iter().any(|node| enters_maintenance(world, node)) {
        let point = acts.point("maintenance_nodes".into(), None);
        acts.acts[point].optional = false;
    }
}

fn is_down(act: &Act) -> bool {
    matches!(act.verb, Verb::Stop | Verb::Demote)
}

fn is_all_left_alone(world: &Assignment<'_>, rid: Rid) -> bool {
    world.leaves(rid).iter().all(|&leaf| !world.rscs[leaf].is_managed())
}

/// Keeps a group's start or stop pseudo-action if an order requires it, even if no member starts or stops.
fn groups(world: &Assignment<'_>, acts: &mut Actions) {
    let (mut forced, mut held) = (FxHashSet::default(), FxHashSet::default());
    for e in &acts.edges {
        let (first, is_users) = (&acts.acts[e.first], e.kind.has(edge::USER));
        let is_group = |act: &Act| act.rid.is_some_and(|rid| world.rscs[rid].is_group());
        let is_clone = first.rid.is_some_and(|rid| world.rscs[rid].is_clone());
        // An unassigned group has no node on which a clone instance could affect it.
        let is_beside =
            is_clone && is_group(&acts.acts[e.then]) && acts.acts[e.then].verb == Verb::Start;
        if is_users && e.kind.has(edge::FORCES) && acts.happens(e.first) && !is_beside {
            forced.insert(e.then);
        }
        if !first.runnable && (e.kind.has(edge::TOGETHER) || (is_users && e.kind.has(edge::NEEDS)))
        {
            held.insert(e.then);
        }
    }
    for rid in world.rscs.ids().filter(|&rid| world.rscs[rid].is_group()) {
        let mut shown = acts.all(rid, Verb::Stop);
        shown.retain(|stop| forced.contains(stop) && !acts.happens(*stop));
        for start in acts.all(rid, Verb::Start) {
            let points: Vec<Aid> = acts.acts[start].owners.iter().copied().chain([start]).collect();
            let is_among = |set: &FxHashSet<Aid>| points.iter().any(|point| set.contains(point));
            let is_up = is_all_left_alone(world, rid) && !world.rscs[rid].running_on.is_empty();
            if !is_among(&held) && ((is_among(&forced) && !is_up) || sets_out(world, acts, rid)) {
                let mirrors = points.iter().flat_map(|&point| &acts.acts[point].mirrored);
                let is_before =
                    |act: &Act| act.verb == Verb::Notice && act.name.contains("pre_notify");
                shown.extend(mirrors.filter(|&&mirror| is_before(&acts.acts[mirror])));
                shown.extend(points);
            }
        }
        for point in shown {
            acts.acts[point].always = true;
            acts.acts[point].runnable = true;
        }
    }
}

/// Adds a one-or-more pseudo-action, without successors, for an order after the stop or demote of a `clone-min` clone.
fn some_are_down(world: &Assignment<'_>, acts: &mut Actions) {
    let has_min = |rid: Rid| world.rscs[rid].clone_conf().is_some_and(|conf| conf.min > 0);
    for order in
        world.constraints.orders.iter().filter(|order| !order.inverse && has_min(order.first))
    {
        let firsts = Verb::from_kind(order.first_action).map(|verb| acts.all(order.first, verb));
        if firsts
            .into_iter()
            .flatten()
            .any(|first| is_down(&acts.acts[first]) && acts.happens(first))
        {
            let point = acts.point(format_smolstr!("clone-one-or-more:{}", order.id), None);
            acts.acts[point].optional = false;
        }
    }
}

/// Whether a group's start pseudo-action is kept although no member starts.
fn sets_out(world: &Assignment<'_>, acts: &Actions, group: Rid) -> bool {
    let wanted = acts.all(group, Verb::Start).iter().any(|&start| !acts.acts[start].optional);
    let stops_all =
        !world.quorum && !matches!(world.opts.no_quorum, NoQuorum::Ignore | NoQuorum::Freeze);
    world.rscs[group].children.iter().any(|&member| {
        let rsc = &world.rscs[member];
        let placed = wanted && world.choice[member].assigned.is_some() && rsc.is_managed();
        let stops = || acts.all(member, Verb::Stop).iter().any(|&stop| acts.happens(stop));
        (rsc.start_pending && stops())
            || matches!(acts.compared.outdated.get(&member), Some(Outdated::Restart))
            || (placed && rsc.meta.requires == Requires::Unfencing)
            || (placed && stops_all && !rsc.running_on.is_empty())
    })
}

/// Keeps a clone's start pseudo-actions after some instances stop, if an order needs only some instances
/// (`require-all=false`, `clone-min`).
fn some_go_on(world: &Assignment<'_>, acts: &mut Actions) {
    let loose = world.constraints.orders.iter().filter(|order| {
        !order.require_all || (order.least > 0 && order.first_action == OpKind::Start)
    });
    for rid in loose.map(|order| order.first).filter(|&rid| world.rscs[rid].is_clone()) {
        if acts.all(rid, Verb::Stop).iter().any(|&stop| acts.happens(stop)) {
            for point in acts.all(rid, Verb::Start).into_iter().chain(acts.all(rid, Verb::Running))
            {
                acts.acts[point].always = true;
            }
        }
    }
}

/// Whether a pseudo-action represents no scheduled action, or can never complete.
fn stands_for_nothing(world: &Assignment<'_>, acts: &Actions, act: &Act) -> bool {
    let whole = act.mirrors.map_or(act, |of| &acts.acts[of]);
    let mut members = whole.members.iter().map(|&member| &acts.acts[member]);
    let is_idle = || !whole.members.iter().any(|&member| any_happens(acts, member));
    let is_untouched = || whole.rid.is_some_and(|rid| is_all_left_alone(world, rid));
    match (whole.collect, act.verb) {
        (Collect::No, _) => false,
        (_, Verb::Promote | Verb::Promoted) if is_idle() => true,
        (Collect::All, Verb::Start) => !whole.always && is_untouched(),
        (Collect::All, Verb::Stop) => !whole.always && is_idle() && is_held_up(world, acts, whole),
        (Collect::All, Verb::Stopped) => members.any(|member| member.fixed),
        (Collect::All, Verb::Demoted) => is_demoted_in_part(world, acts, whole),
        (Collect::Least(_), Verb::Demoted) if is_each_in_part(world, acts, whole) => true,
        (Collect::Least(_), Verb::Start | Verb::Running) if is_untouched() => true,
        (Collect::Least(_), _) if is_down(whole) && !whole.always => {
            let is_left_alone =
                |rid: Rid| world.leaves(rid).iter().any(|&l| !world.rscs[l].is_managed());
            is_idle() && whole.rid.is_some_and(is_left_alone)
        }
        (Collect::Least(_), Verb::Running) => {
            let is_done = |group: &Act| group.mirrored.iter().any(|&done| acts.acts[done].runnable);
            members.len() > 0
                && members.all(|group| group.collect == Collect::All && !is_done(group))
        }
        (Collect::All | Collect::Least(_), _) => false,
    }
}

/// Whether unmanaged members block a group's stop: all are unmanaged, or one prevents the restart that an inactive
/// member's start needs.
fn is_held_up(world: &Assignment<'_>, acts: &Actions, stop: &Act) -> bool {
    let members = || stop.members.iter().map(|&member| &acts.acts[member]);
    let stays =
        |member: &Act| member.rid.is_some_and(|rid| world.choice[rid].assigned == member.node);
    let is_missing =
        |&rid: &Rid| world.rscs[rid].running_on.is_empty() && world.choice[rid].assigned.is_some();
    let has_gap = stop.rid.is_some_and(|group| world.rscs[group].children.iter().any(is_missing));
    members().all(|member| member.fixed)
        || (has_gap && members().any(|member| member.fixed) && members().all(stays))
}

/// Whether only some members of a group are demoted. The demotion then never counts as complete, unless the other
/// members come last and stop.
fn is_demoted_in_part(world: &Assignment<'_>, acts: &Actions, demote: &Act) -> bool {
    let Some(group) = demote.rid.filter(|_| demote.collect == Collect::All) else { return false };
    let is_demoted = |member: Rid| !acts.all(member, Verb::Demote).is_empty();
    let stops = |member: Rid| acts.all(member, Verb::Stop).iter().any(|&stop| acts.happens(stop));
    let mut others = world.rscs[group].children.iter().skip_while(|&&member| is_demoted(member));
    others.any(|&member| is_demoted(member) || !stops(member))
}

/// Whether a clone has demoted instances, all of them only partly demoted, and no promotion in an `ordered` clone
/// follows them.
fn is_each_in_part(world: &Assignment<'_>, acts: &Actions, demote: &Act) -> bool {
    let mut demoted =
        demote.members.iter().map(|&m| &acts.acts[m]).filter(|m| !m.optional).peekable();
    let is_awaited = demote.rid.is_some_and(|clone| {
        world.rscs[clone].clone_conf().is_some_and(|conf| conf.ordered)
            && acts.all(clone, Verb::Promote).iter().any(|&promote| acts.happens(promote))
    });
    !is_awaited
        && demoted.peek().is_some()
        && demoted.all(|group| is_demoted_in_part(world, acts, group))
}

/// Whether a remote node is in maintenance, and its state does not say so yet.
fn enters_maintenance(world: &Assignment<'_>, node: &Node) -> bool {
    let state = || world.cib.status.nodes.iter().find(|s| s.id == node.id || s.uname == node.name);
    let says_so = |(name, value): &(rota_cib::Text, rota_cib::Text)| {
        name == "node_in_maintenance" && value != "0"
    };
    node.is_remote()
        && !node.is_enrolled
        && node.maintenance
        && state().is_some_and(|s| !s.other.iter().any(says_so))
}

/// Removes pseudo-actions from the graph, connecting their predecessors to their successors.
fn leave_out(acts: &mut Actions, is_idle: impl Fn(&Actions, &Act) -> bool) {
    let idle = acts
        .acts
        .each()
        .filter(|&(aid, act)| act.pseudo && acts.happens(aid) && is_idle(acts, act));
    let mut inputs: FxHashMap<Aid, Vec<Aid>> = idle.map(|(aid, _)| (aid, Vec::new())).collect();
    if inputs.is_empty() {
        return;
    }
    let counts = |e: &&Edge| {
        !e.kind.has(edge::TOGETHER | edge::VOID) && acts.happens(e.first) && acts.happens(e.then)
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
                None => acts.order(first, e.then, e.kind),
            }
        }
    }
    for &point in inputs.keys() {
        acts.acts[point].runnable = false;
    }
}
