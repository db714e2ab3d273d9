//! Points that change nothing in what is carried out, as Pacemaker's recorded graphs have them: people and
//! programs compare the two.
//!
//! A point that is left out hands on what it waited for, so that no order is lost with it.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::act::actions::{Act, Actions, Aid, Collect, Edge, Verb, edge};
use crate::act::notify::any_happens;
use crate::assign::Assignment;
use crate::model::{NoQuorum, Node, Requires, Rid};

/// Adds and leaves out points, when all else is settled.
pub(super) fn run(world: &Assignment<'_>, acts: &mut Actions) {
    for (rid, rsc) in world.rscs.each() {
        if rsc.is_group() && sets_out(world, acts, rid) {
            for start in acts.all(rid, Verb::Start) {
                acts.acts[start].always = true;
                acts.acts[start].runnable = true;
            }
        }
    }
    some_go_on(world, acts);
    leave_out(acts, |_, act| {
        // Peers that want to be told of its end are, whoever manages it.
        let is_left_alone = |rid: Rid| !world.rscs[rid].is_managed() && !world.rscs[rid].notify;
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

/// Whether a group sets out to start although none of its members will.
fn sets_out(world: &Assignment<'_>, acts: &Actions, group: Rid) -> bool {
    let wanted = acts.all(group, Verb::Start).iter().any(|&start| !acts.acts[start].optional);
    let stops_all =
        !world.quorum && !matches!(world.opts.no_quorum, NoQuorum::Ignore | NoQuorum::Freeze);
    world.rscs[group].children.iter().any(|&member| {
        let rsc = &world.rscs[member];
        let placed = wanted && world.choice[member].assigned.is_some() && rsc.is_managed();
        let stops = || acts.all(member, Verb::Stop).iter().any(|&stop| acts.happens(stop));
        (rsc.start_pending && stops())
            || (placed && rsc.meta.requires == Requires::Unfencing)
            || (placed && stops_all && !rsc.running_on.is_empty())
    })
}

/// A clone of which any instance will do (`require-all=false`) is up again when some have stopped.
fn some_go_on(world: &Assignment<'_>, acts: &mut Actions) {
    let loose = world.constraints.orders.iter().filter(|order| !order.require_all);
    for rid in loose.map(|order| order.first).filter(|&rid| world.rscs[rid].is_clone()) {
        if acts.all(rid, Verb::Stop).iter().any(|&stop| acts.happens(stop)) {
            for point in acts.all(rid, Verb::Start).into_iter().chain(acts.all(rid, Verb::Running))
            {
                acts.acts[point].always = true;
            }
        }
    }
}

/// Whether a point is about something that nobody does, or that will never be complete.
fn stands_for_nothing(world: &Assignment<'_>, acts: &Actions, act: &Act) -> bool {
    let whole = act.mirrors.map_or(act, |of| &acts.acts[of]);
    let mut members = whole.members.iter().map(|&member| &acts.acts[member]);
    match (whole.collect, act.verb) {
        (Collect::Least(_), _) if is_down(whole) && !whole.always => {
            let is_left_alone =
                |rid: Rid| world.leaves(rid).iter().any(|&l| !world.rscs[l].is_managed());
            !whole.members.iter().any(|&member| any_happens(acts, member))
                && whole.rid.is_some_and(is_left_alone)
        }
        (Collect::Least(_), Verb::Running) => {
            let is_done = |group: &Act| group.mirrored.iter().any(|&done| acts.acts[done].runnable);
            members.len() > 0
                && members.all(|group| group.collect == Collect::All && !is_done(group))
        }
        (Collect::All, Verb::Stopped) => members.any(|member| member.fixed),
        (Collect::No | Collect::All | Collect::Least(_), _) => false,
    }
}

/// Whether a remote node is in maintenance, and its state does not say so yet.
fn enters_maintenance(world: &Assignment<'_>, node: &Node) -> bool {
    let state = || world.cib.status.nodes.iter().find(|s| s.id == node.id || s.uname == node.name);
    let says_so = |(name, value): &(rota_cib::Text, rota_cib::Text)| {
        name == "node_in_maintenance" && value != "0"
    };
    node.is_remote() && node.maintenance && state().is_some_and(|s| !s.other.iter().any(says_so))
}

/// Takes points out of the graph; who waited for one waits for what that waited for.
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
