//! Pseudo-actions of groups and clones, which represent the actions of their members or instances.

use rota_ids::OpKind;
use rustc_hash::FxHashSet;

use crate::act::actions::{Act, Actions, Aid, Collect, Edge, Verb, blank, edge};
use crate::assign::Assignment;
use crate::model::Rid;

/// Creates the pseudo-action for the members' actions and the one that marks its completion.
fn collective(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    verb: Verb,
    collect: Collect,
) -> (Aid, Aid) {
    let mut all = blank(Some(rid), verb, None);
    all.pseudo = true;
    all.collect = collect;
    let aid = acts.add(all);
    for &child in &world.rscs[rid].children {
        let members = acts.all(child, verb);
        if members.is_empty() {
            let missing = verb == Verb::Start
                && collect == Collect::All
                && world.choice[child].assigned.is_none();
            if missing {
                // A member without a node: the group as a whole cannot start.
                let mut none = blank(Some(child), verb, None);
                none.runnable = false;
                let none = acts.add(none);
                acts.join(aid, none);
            }
        }
        for member in members {
            acts.join(aid, member);
        }
    }
    let done_verb = verb.done().unwrap_or(Verb::Point);
    let mut done = blank(Some(rid), done_verb, None);
    done.pseudo = true;
    done.mirrors = Some(aid);
    let done = acts.add(done);
    acts.acts[aid].mirrored.push(done);
    for member in acts.acts[aid].members.clone() {
        acts.order(aid, member, edge::ORDER);
        acts.order(member, done, edge::ORDER);
        // For a cloned group, also wait for the group's own completion.
        let inner = acts.acts[member].mirrored.clone();
        for i in inner {
            acts.order(i, done, edge::ORDER);
        }
    }
    if verb != Verb::Promote {
        acts.order(aid, done, edge::ORDER);
    }
    (aid, done)
}

pub(super) fn group(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, ordered: bool) {
    let (start, running) = collective(world, acts, rid, Verb::Start, Collect::All);
    let (stop, stopped) = collective(world, acts, rid, Verb::Stop, Collect::All);
    acts.order(stopped, start, edge::ORDER);
    let promotable = world.rscs[rid].promotable;
    if promotable {
        let (promote, _) = collective(world, acts, rid, Verb::Promote, Collect::All);
        let (_, demoted) = collective(world, acts, rid, Verb::Demote, Collect::All);
        acts.order(running, promote, edge::ORDER);
        acts.order(demoted, stop, edge::ORDER);
    }
    if !ordered {
        return;
    }
    let members = world.rscs[rid].children.clone();
    for two in members.windows(2) {
        chain(acts, two[0], two[1], Verb::Start, edge::NEEDS | edge::FORCES);
        chain(acts, two[1], two[0], Verb::Stop, edge::WANTS);
        // On a restart the later ones are down before the earlier ones come up.
        for a in acts.all(two[1], Verb::Stop) {
            for b in acts.all(two[0], Verb::Start) {
                acts.order(a, b, edge::IF_ABLE);
            }
        }
        chain(acts, two[0], two[1], Verb::Promote, edge::NEEDS | edge::FORCES);
        chain(acts, two[1], two[0], Verb::Demote, edge::WANTS);
    }
    // Inactive members in between do not break the stop order, but a blocked stop beyond them blocks nothing.
    for (i, &later) in members.iter().enumerate() {
        for &earlier in &members[..i] {
            if i > 0 && members[i - 1] != earlier {
                let between_idle = members[..i]
                    .iter()
                    .skip_while(|&&m| m != earlier)
                    .skip(1)
                    .all(|&m| acts.all(m, Verb::Stop).is_empty());
                if between_idle {
                    chain(acts, later, earlier, Verb::Stop, edge::ORDER);
                }
            }
        }
    }
}

fn chain(acts: &mut Actions, first: Rid, then: Rid, verb: Verb, kind: edge::Effects) {
    for a in acts.all(first, verb) {
        for b in acts.all(then, verb) {
            acts.order(a, b, kind);
        }
    }
}

pub(super) fn clone(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, promotable: bool) {
    let (start, running) = collective(world, acts, rid, Verb::Start, Collect::Least(0));
    let (stop, stopped) = collective(world, acts, rid, Verb::Stop, Collect::Least(0));
    acts.order(stopped, start, edge::ORDER);
    if promotable {
        let (promote, _) = collective(world, acts, rid, Verb::Promote, Collect::Least(0));
        let (_, demoted) = collective(world, acts, rid, Verb::Demote, Collect::Least(0));
        acts.order(running, promote, edge::ORDER);
        acts.order(stopped, promote, edge::ORDER);
        acts.order(demoted, promote, edge::ORDER);
        acts.order(demoted, start, edge::ORDER);
        acts.order(demoted, stop, edge::ORDER);
    }
}

/// Keeps a clone's start pseudo-actions if an instance is stopped while its start is pending, so that dependents wait
/// even if no other instance starts.
fn taken_back(world: &Assignment<'_>, acts: &mut Actions) {
    for rid in world.rscs.ids().filter(|&r| world.rscs[r].is_clone()) {
        let starting = |leaf: &Rid| {
            world.rscs[*leaf].start_pending
                && acts.all(*leaf, Verb::Stop).iter().any(|&stop| acts.happens(stop))
        };
        if world.leaves(rid).iter().any(starting) {
            for aid in acts.all(rid, Verb::Start).into_iter().chain(acts.all(rid, Verb::Running)) {
                acts.acts[aid].always = acts.acts[aid].runnable;
            }
        }
    }
}

/// Keeps the pseudo-actions of a blocked collective stop or demote if some members stop or demote anyway. Later actions
/// then wait for those members, and notifications are sent. (`crm_simulate` reports an invalid transition here.)
pub(crate) fn down_in_part(acts: &mut Actions) {
    for aid in acts.acts.ids() {
        let act = &acts.acts[aid];
        let down = matches!(act.verb, Verb::Stop | Verb::Demote) && act.collect != Collect::No;
        if !down || act.runnable || !crate::act::notify::any_happens(acts, aid) {
            continue;
        }
        for point in acts.acts[aid].mirrored.clone().into_iter().chain([aid]) {
            acts.acts[point].optional = false;
            acts.acts[point].runnable = true;
        }
    }
}

/// A cloned group with a blocked member never counts as stopped or demoted. The clone, and so its
/// notifications, must then wait for the other members directly.
pub(crate) fn await_members(acts: &mut Actions) {
    let mut pairs = Vec::new();
    for clone in acts.acts.iter().filter(|it| matches!(it.verb, Verb::Stop | Verb::Demote)) {
        let groups = clone.members.iter().map(|&group| &acts.acts[group]);
        let unfinished = groups.filter(|group| !group.mirrored.iter().any(|&it| acts.happens(it)));
        for &member in unfinished.flat_map(|group| &group.members).filter(|&&it| acts.happens(it)) {
            pairs.extend(clone.mirrored.iter().map(|&done| (member, done)));
        }
    }
    pairs.into_iter().for_each(|(member, done)| acts.order(member, done, edge::ORDER));
}

/// Starts the instances of `ordered` clones in sequence and stops them in reverse. Instances without actions are
/// skipped, so this must run after the flags are settled.
pub(crate) fn one_after_other(world: &Assignment<'_>, acts: &mut Actions) {
    for rid in world.rscs.ids() {
        if !world.rscs[rid].clone_conf().is_some_and(|c| c.ordered) {
            continue;
        }
        let forward = world.rscs[rid].children.clone();
        let backward: Vec<Rid> = forward.iter().rev().copied().collect();
        let promoting = forward.clone();
        for (verb, order) in [
            (Verb::Start, forward),
            (Verb::Stop, backward.clone()),
            (Verb::Promote, promoting),
            (Verb::Demote, backward),
        ] {
            let busy: Vec<Rid> = order
                .into_iter()
                .filter(|&r| acts.all(r, verb).iter().any(|&a| acts.happens(a)))
                .collect();
            for two in busy.windows(2) {
                for first in completed(world, acts, two[0], verb) {
                    for then in acts.all(two[1], verb) {
                        acts.order(first, then, edge::ORDER);
                    }
                }
            }
        }
    }
}

/// The actions that complete `verb` for a resource: its own, or the completion pseudo-action of a collective.
fn completed(world: &Assignment<'_>, acts: &Actions, rid: Rid, verb: Verb) -> Vec<Aid> {
    match verb.done() {
        Some(done) if !world.rscs[rid].is_primitive() => acts.all(rid, done),
        Some(_) | None => acts.all(rid, verb),
    }
}

/// For orders with `clone-min`, keeps the clone's start pseudo-actions after any instance stops, even if none starts.
pub(crate) fn least_points(world: &Assignment<'_>, acts: &mut Actions) {
    taken_back(world, acts);
    for order in &world.constraints.orders {
        let rid = order.first;
        let counts = order.kind == rota_cib::constraint::OrderKind::Mandatory;
        if order.least == 0 || !counts || order.first_action != OpKind::Start {
            continue;
        }
        let stops = acts.all(rid, Verb::Stop).iter().any(|&a| !acts.acts[a].optional);
        let stay = acts
            .all(rid, Verb::Start)
            .iter()
            .any(|&a| acts.acts[a].members.iter().any(|&m| acts.acts[m].runnable));
        if stops && stay {
            for aid in acts.all(rid, Verb::Start).into_iter().chain(acts.all(rid, Verb::Running)) {
                acts.acts[aid].always = true;
                acts.acts[aid].runnable = true;
            }
        }
    }
}

/// Makes dependents of a group or clone wait for a pending start in it. Such a start is in the graph again, but makes
/// no other action required.
pub(crate) fn under_way(acts: &mut Actions) {
    let is_again = |act: &Act| act.verb == Verb::Start && act.always && act.optional && !act.pseudo;
    let again: Vec<Aid> =
        acts.acts.ids().filter(|&a| is_again(&acts.acts[a]) && acts.happens(a)).collect();
    if again.is_empty() {
        return;
    }
    let waits = |e: &&Edge| {
        // Skip migrations: they would wait for stops that wait for them.
        let then = &acts.acts[e.then];
        !then.migratable
            && e.kind.has(edge::USER)
            && matches!(then.verb, Verb::Start | Verb::Promote)
            && acts.happens(e.then)
    };
    let awaited: FxHashSet<Aid> = acts.edges.iter().filter(waits).map(|e| e.first).collect();
    for start in again {
        let (mut points, mut owners) = (Vec::new(), acts.acts[start].owners.clone());
        while let Some(owner) = owners.pop() {
            points.push(owner);
            points.extend(acts.acts[owner].mirrored.iter().filter(|&&m| acts.acts[m].pseudo));
            owners.extend(&acts.acts[owner].owners);
        }
        if points.iter().any(|&point| awaited.contains(&point) && !acts.happens(point)) {
            points.into_iter().for_each(|point| acts.acts[point].always = true);
        }
    }
}
