//! Pseudo-actions of groups and clones, which represent the actions of their members or instances.

use rota_cib::constraint::Role;
use rota_types::OpKind;
use rustc_hash::FxHashSet;

use crate::assign::Assignment;
use crate::model::ResourceIdx;
use crate::schedule::actions::{
    ActionIdx, ActionKind, Actions, DraftAction, Edge, MemberRule, edge, new_action,
};

/// Creates the pseudo-action for the members' actions and the one that marks its completion.
fn create_pseudo_pair(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    verb: ActionKind,
    member_rule: MemberRule,
) -> (ActionIdx, ActionIdx) {
    let mut all = new_action(Some(rid), verb, None);
    all.pseudo = true;
    all.member_rule = member_rule;
    let aid = acts.add(all);
    for &child in &world.rscs[rid].children {
        let members = acts.find_all(child, verb);
        if members.is_empty() {
            let missing = verb == ActionKind::Start
                && member_rule == MemberRule::All
                && world.placement[child].assigned.is_none();
            if missing {
                // A member without a node gets an unrunnable start, so that the group's start cannot complete.
                let mut none = new_action(Some(child), verb, None);
                none.runnable = false;
                let none = acts.add(none);
                acts.add_member(aid, none);
            }
        }
        for member in members {
            acts.add_member(aid, member);
        }
    }
    let done_verb = verb.completion().unwrap_or(ActionKind::Pseudo);
    let mut done = new_action(Some(rid), done_verb, None);
    done.pseudo = true;
    done.flag_source = Some(aid);
    let done = acts.add(done);
    acts.acts[aid].mirrored_by.push(done);
    for member in acts.acts[aid].members.clone() {
        acts.order(aid, member, edge::ORDER);
        acts.order(member, done, edge::ORDER);
        // For a cloned group, also wait for the group's own completion.
        let inner = acts.acts[member].mirrored_by.clone();
        for i in inner {
            acts.order(i, done, edge::ORDER);
        }
    }
    if verb != ActionKind::Promote {
        acts.order(aid, done, edge::ORDER);
    }
    (aid, done)
}

pub(super) fn create_group_actions(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    ordered: bool,
) {
    let (start, running) = create_pseudo_pair(world, acts, rid, ActionKind::Start, MemberRule::All);
    let (stop, stopped) = create_pseudo_pair(world, acts, rid, ActionKind::Stop, MemberRule::All);
    acts.order(stopped, start, edge::ORDER);
    let promotable = world.rscs[rid].promotable;
    if promotable {
        let (promote, _) =
            create_pseudo_pair(world, acts, rid, ActionKind::Promote, MemberRule::All);
        let (_, demoted) =
            create_pseudo_pair(world, acts, rid, ActionKind::Demote, MemberRule::All);
        acts.order(running, promote, edge::ORDER);
        acts.order(demoted, stop, edge::ORDER);
    }
    if !ordered {
        return;
    }
    let members = world.rscs[rid].children.clone();
    for pair in members.windows(2) {
        order_members(
            acts,
            pair[0],
            pair[1],
            ActionKind::Start,
            edge::BLOCKS_THEN | edge::IMPLIES_THEN,
        );
        order_members(acts, pair[1], pair[0], ActionKind::Stop, edge::IMPLIES_FIRST);
        // On a restart, later group members stop before earlier members start.
        for a in acts.find_all(pair[1], ActionKind::Stop) {
            for b in acts.find_all(pair[0], ActionKind::Start) {
                acts.order(a, b, edge::BLOCKS_IF_REQUIRED);
            }
        }
        order_members(
            acts,
            pair[0],
            pair[1],
            ActionKind::Promote,
            edge::BLOCKS_THEN | edge::IMPLIES_THEN,
        );
        order_members(acts, pair[1], pair[0], ActionKind::Demote, edge::IMPLIES_FIRST);
    }
    // Keep the stop order across inactive members, but without letting a blocked stop block others.
    for (i, &later) in members.iter().enumerate() {
        for &earlier in &members[..i] {
            if i > 0 && members[i - 1] != earlier {
                let between_idle = members[..i]
                    .iter()
                    .skip_while(|&&m| m != earlier)
                    .skip(1)
                    .all(|&m| acts.find_all(m, ActionKind::Stop).is_empty());
                if between_idle {
                    order_members(acts, later, earlier, ActionKind::Stop, edge::ORDER);
                }
            }
        }
    }
}

fn order_members(
    acts: &mut Actions,
    first: ResourceIdx,
    then: ResourceIdx,
    verb: ActionKind,
    kind: edge::OrderFlags,
) {
    for a in acts.find_all(first, verb) {
        for b in acts.find_all(then, verb) {
            acts.order(a, b, kind);
        }
    }
}

pub(super) fn create_clone_actions(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    promotable: bool,
) {
    let (start, running) =
        create_pseudo_pair(world, acts, rid, ActionKind::Start, MemberRule::AtLeast(0));
    let (stop, stopped) =
        create_pseudo_pair(world, acts, rid, ActionKind::Stop, MemberRule::AtLeast(0));
    acts.order(stopped, start, edge::ORDER);
    if promotable {
        let (promote, _) =
            create_pseudo_pair(world, acts, rid, ActionKind::Promote, MemberRule::AtLeast(0));
        let (_, demoted) =
            create_pseudo_pair(world, acts, rid, ActionKind::Demote, MemberRule::AtLeast(0));
        acts.order(running, promote, edge::ORDER);
        acts.order(stopped, promote, edge::ORDER);
        acts.order(demoted, promote, edge::ORDER);
        acts.order(demoted, start, edge::ORDER);
        acts.order(demoted, stop, edge::ORDER);
        block_surplus_promotions(world, acts, rid);
    }
}

/// A healthy instance stays promoted beside a blocked one, even above `promoted-max`. If it restarts, it is not promoted
/// again.
fn block_surplus_promotions(world: &Assignment<'_>, acts: &mut Actions, clone: ResourceIdx) {
    let rsc = &world.rscs[clone];
    let promoted =
        rsc.children.iter().filter(|&&it| world.placement[it].next_role == Some(Role::Promoted));
    if rsc.clone_conf().is_none_or(|conf| promoted.count() <= conf.promoted_max) {
        return;
    }
    let leaves = world.leaves(clone);
    for &blocked in leaves.iter().filter(|&&it| world.rscs[it].is_blocked()) {
        let promotions: Vec<ActionIdx> =
            leaves.iter().flat_map(|&it| acts.find_all(it, ActionKind::Promote)).collect();
        for demote in acts.find_all(blocked, ActionKind::Demote) {
            promotions.iter().for_each(|&it| acts.order(demote, it, edge::BLOCKS_IF_REQUIRED));
        }
    }
}

/// Keeps a clone's start pseudo-actions if an instance is stopped while its start is pending, so that dependents wait
/// even if no other instance starts.
fn keep_interrupted_starts(world: &Assignment<'_>, acts: &mut Actions) {
    for rid in world.rscs.ids().filter(|&r| world.rscs[r].is_clone()) {
        let starting = |leaf: &ResourceIdx| {
            world.rscs[*leaf].start_pending
                && acts
                    .find_all(*leaf, ActionKind::Stop)
                    .iter()
                    .any(|&stop| acts.is_scheduled(stop))
        };
        if world.leaves(rid).iter().any(starting) {
            for aid in acts
                .find_all(rid, ActionKind::Start)
                .into_iter()
                .chain(acts.find_all(rid, ActionKind::Running))
            {
                acts.acts[aid].always_in_graph = acts.acts[aid].runnable;
            }
        }
    }
}

/// Keeps the pseudo-actions of a blocked collective stop or demote if some members stop or demote anyway. Later actions
/// then wait for those members, and notifications are sent. (`crm_simulate` reports an invalid transition here.)
pub(crate) fn keep_partial_stops(acts: &mut Actions) {
    for aid in acts.acts.ids() {
        let act = &acts.acts[aid];
        let down = matches!(act.kind, ActionKind::Stop | ActionKind::Demote)
            && act.member_rule != MemberRule::NotCollective;
        if !down || act.runnable || !crate::schedule::notify::any_member_scheduled(acts, aid) {
            continue;
        }
        for pseudo in acts.acts[aid].mirrored_by.clone().into_iter().chain([aid]) {
            acts.acts[pseudo].optional = false;
            acts.acts[pseudo].runnable = true;
        }
    }
}

/// Orders a clone's completion, and so its notifications, directly after the member actions of a cloned group that has
/// a blocked member. Such a group never counts as stopped or demoted.
pub(crate) fn order_clone_after_members(acts: &mut Actions) {
    let mut pairs = Vec::new();
    for clone in
        acts.acts.iter().filter(|it| matches!(it.kind, ActionKind::Stop | ActionKind::Demote))
    {
        let groups = clone.members.iter().map(|&group| &acts.acts[group]);
        let unfinished =
            groups.filter(|group| !group.mirrored_by.iter().any(|&it| acts.is_scheduled(it)));
        for &member in
            unfinished.flat_map(|group| &group.members).filter(|&&it| acts.is_scheduled(it))
        {
            let ends = clone.mirrored_by.iter().filter(|&&it| !acts.acts[it].is_pre_notification());
            pairs.extend(ends.map(|&done| (member, done)));
        }
    }
    pairs.into_iter().for_each(|(member, done)| acts.order(member, done, edge::ORDER));
}

/// Starts the instances of `ordered` clones in sequence and stops them in reverse. Instances without actions are
/// skipped, so this must run after the flags are propagated.
pub(crate) fn sequence_ordered_clones(world: &Assignment<'_>, acts: &mut Actions) {
    for rid in world.rscs.ids() {
        if !world.rscs[rid].clone_conf().is_some_and(|c| c.ordered) {
            continue;
        }
        let forward = world.rscs[rid].children.clone();
        let backward: Vec<ResourceIdx> = forward.iter().rev().copied().collect();
        let promoting = forward.clone();
        for (verb, order) in [
            (ActionKind::Start, forward),
            (ActionKind::Stop, backward.clone()),
            (ActionKind::Promote, promoting),
            (ActionKind::Demote, backward),
        ] {
            let busy: Vec<ResourceIdx> = order
                .into_iter()
                .filter(|&r| acts.find_all(r, verb).iter().any(|&a| acts.is_scheduled(a)))
                .collect();
            for pair in busy.windows(2) {
                for first in completion_actions(world, acts, pair[0], verb) {
                    for then in acts.find_all(pair[1], verb) {
                        acts.order(first, then, edge::ORDER);
                    }
                }
            }
        }
    }
}

/// The actions that complete `verb` for a resource: its own, or the completion pseudo-action of a collective.
fn completion_actions(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: ResourceIdx,
    verb: ActionKind,
) -> Vec<ActionIdx> {
    match verb.completion() {
        Some(done) if !world.rscs[rid].is_primitive() => acts.find_all(rid, done),
        Some(_) | None => acts.find_all(rid, verb),
    }
}

/// For orders with `clone-min`, keeps the clone's start pseudo-actions after any instance stops, even if none starts.
pub(crate) fn keep_clone_min_starts(world: &Assignment<'_>, acts: &mut Actions) {
    keep_interrupted_starts(world, acts);
    for order in &world.constraints.orders {
        let rid = order.first;
        let is_mandatory = order.kind == rota_cib::constraint::OrderKind::Mandatory;
        if order.clone_min == 0 || !is_mandatory || order.first_action != OpKind::Start {
            continue;
        }
        let stops = acts.find_all(rid, ActionKind::Stop).iter().any(|&a| !acts.acts[a].optional);
        let stay = acts
            .find_all(rid, ActionKind::Start)
            .iter()
            .any(|&a| acts.acts[a].members.iter().any(|&m| acts.acts[m].runnable));
        if stops && stay {
            for aid in acts
                .find_all(rid, ActionKind::Start)
                .into_iter()
                .chain(acts.find_all(rid, ActionKind::Running))
            {
                acts.acts[aid].always_in_graph = true;
                acts.acts[aid].runnable = true;
            }
        }
    }
}

/// Makes dependents of a group or clone wait for a pending start in it. Such a start is in the graph again, but makes
/// no other action required.
pub(crate) fn wait_for_pending_starts(acts: &mut Actions) {
    let is_pending = |act: &DraftAction| {
        act.kind == ActionKind::Start && act.always_in_graph && act.optional && !act.pseudo
    };
    let pending: Vec<ActionIdx> =
        acts.acts.ids().filter(|&a| is_pending(&acts.acts[a]) && acts.is_scheduled(a)).collect();
    if pending.is_empty() {
        return;
    }
    let waits = |e: &&Edge| {
        // Skip migrations: they would wait for stops that wait for them.
        let then = &acts.acts[e.then];
        !then.migratable
            && e.flags.has(edge::CONSTRAINT)
            && matches!(then.kind, ActionKind::Start | ActionKind::Promote)
            && acts.is_scheduled(e.then)
    };
    let awaited: FxHashSet<ActionIdx> = acts.edges.iter().filter(waits).map(|e| e.first).collect();
    for start in pending {
        let (mut pseudos, mut owners) = (Vec::new(), acts.acts[start].member_of.clone());
        while let Some(owner) = owners.pop() {
            pseudos.push(owner);
            pseudos.extend(acts.acts[owner].mirrored_by.iter().filter(|&&m| acts.acts[m].pseudo));
            owners.extend(&acts.acts[owner].member_of);
        }
        if pseudos.iter().any(|&pseudo| awaited.contains(&pseudo) && !acts.is_scheduled(pseudo)) {
            pseudos.into_iter().for_each(|pseudo| acts.acts[pseudo].always_in_graph = true);
        }
    }
}
