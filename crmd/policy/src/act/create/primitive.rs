//! The actions of one primitive and their order among each other.

use rota_cib::constraint::Role;

use super::make::act;
use crate::act::actions::{ActionReason, Actions, Outdated, Verb, edge};
use crate::act::changes::was_sent_as_another;
use crate::asked::LiveRule;
use crate::assign::Assignment;
use crate::model::{Multiple, Nid, Requires, Rid};

pub(super) fn primitive(world: &Assignment<'_>, acts: &mut Actions, rid: Rid) {
    world.asked.cancellation.checkpoint();
    let chosen = world.choice[rid].assigned;
    let next = world.choice[rid].next_role.unwrap_or(Role::Stopped);
    clean_up(world, acts, rid);
    let places = world.rscs[rid].running_on.clone();
    let partial = continue_migration(world, rid, chosen, &places);
    // If the resource is active on several nodes, prefer the assigned one as its current node.
    let current = match partial {
        Some((source, _)) => Some(source),
        None => chosen.filter(|c| places.contains(c)).or_else(|| places.first().copied()),
    };
    let several =
        if partial.is_none() { several(world, rid, chosen, &places) } else { Several::No };
    let stays_up = next > Role::Stopped;
    let moving = stays_up && current.is_some() && chosen.is_some() && current != chosen;
    let anew = match chosen {
        Some(there) if stays_up => start_in_reserve(world, acts, rid, there, current),
        Some(_) | None => false,
    };
    let rsc = &world.rscs[rid];
    // A failed unmanaged resource is not restarted.
    let need_stop = (acts.must_stop(world, rid) && current.is_some() && rsc.is_managed())
        || several == Several::StopAll
        || moving
        || rsc.is_blocked()
        || anew
// A resource that is no longer promotable can leave the promoted role only by restarting.
|| (rsc.role == Role::Promoted && !rsc.promotable && rsc.is_managed() && stays_up);
    let role = world.rscs[rid].role;
    // A pending start alone is no reason to stop.
    let under_way = world.rscs[rid].start_pending
        && places.len() == 1
        && !moving
        && !anew
        && !acts.must_stop(world, rid);
    if role > Role::Stopped && !places.is_empty() {
        if several == Several::StopStrays && stays_up {
            only_stray(world, acts, rid, &places, chosen);
        } else if need_stop && !under_way {
            // Do not stop the resource on the target of a continuing migration.
            let leaving: Vec<Nid> = match partial {
                Some((_, target)) => places.iter().copied().filter(|&n| n != target).collect(),
                None => places.clone(),
            };
            down(world, acts, rid, &leaving);
            if several == Several::StopAll && chosen.is_some() {
                name_strays(world, acts, rid);
            }
            // A resource that cannot be stopped is not started again.
            if next > Role::Stopped && !world.rscs[rid].is_blocked() {
                up(world, acts, rid, chosen, next);
            }
        } else {
            steady(world, acts, rid, &places, next, chosen);
        }
    } else if next > Role::Stopped {
        up(world, acts, rid, chosen, next);
    }
    if moving || partial.is_some() {
        crate::act::migrate::consider(world, acts, rid, current, chosen, partial.is_some());
    }
    inside(world, acts, rid);
    crate::act::recurring::create(world, acts, rid);
}

/// Stops the resource on the sources of dangling migrations.
fn clean_up(world: &Assignment<'_>, acts: &mut Actions, rid: Rid) {
    for nid in world.rscs[rid].dangling.clone() {
        let stop = act(world, acts, rid, Verb::Stop, Some(nid), false);
        acts.acts[stop].reason.get_or_insert(ActionReason::DanglingMigration);
    }
}

/// The recovery of a resource that is active on several nodes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Several {
    /// The resource is active at most once, or is unmanaged.
    No,
    /// Stop it on all nodes.
    StopAll,
    /// Stop it on all nodes except the assigned one.
    StopStrays,
}

fn several(world: &Assignment<'_>, rid: Rid, chosen: Option<Nid>, places: &[Nid]) -> Several {
    let meta = &world.rscs[rid].meta;
    // A resource that does not require fencing may run elsewhere before an unclean node is fenced.
    let proof = matches!(meta.requires, Requires::Fencing | Requires::Unfencing);
    let counts = |n: &&Nid| proof || (world.presence[**n].online && !world.presence[**n].unclean);
    // An unmanaged resource is not stopped, even if it is active twice.
    if !world.rscs[rid].is_managed() || places.iter().filter(counts).count() <= 1 {
        return Several::No;
    }
    match meta.multiple {
        Multiple::StopUnexpected if chosen.is_some_and(|c| places.contains(&c)) => {
            Several::StopStrays
        }
        Multiple::StopUnexpected | Multiple::StopStart | Multiple::StopOnly | Multiple::Block => {
            Several::StopAll
        }
    }
}

/// Creates an optional start on the assigned node. Returns whether a definition change has already made it required.
fn start_in_reserve(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    there: Nid,
    current: Option<Nid>,
) -> bool {
    let start = act(world, acts, rid, Verb::Start, Some(there), true);
    if world.rscs[rid].start_pending && Some(there) == current && world.rscs[rid].is_managed() {
        // Keep the pending start in the graph without causing a restart.
        acts.acts[start].always = true;
    }
    !acts.acts[start].optional
}

/// Returns the source and target of a partial migration that can continue because the target is still the assigned
/// node.
fn continue_migration(
    world: &Assignment<'_>,
    rid: Rid,
    chosen: Option<Nid>,
    places: &[Nid],
) -> Option<(Nid, Nid)> {
    let rsc = &world.rscs[rid];
    let (source, target) = (rsc.migration_source?, rsc.migration_target?);
    (chosen == Some(target)
        && places.len() == 2
        && places.contains(&source)
        && places.contains(&target)
        && rsc.meta.allow_migrate
        // After a parameter change, `migrate_from` would wrongly record the new parameters.
        && !(world.asked.applies(LiveRule::CompleteRecovery) && was_sent_as_another(world, rid, source))
        && world.choice[rid].is_to_run())
    .then_some((source, target))
}

/// Stops the resource on all nodes but the assigned one (`multiple-active=stop_unexpected`). Dependents restart,
/// although the remaining instance does not.
fn only_stray(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    places: &[Nid],
    chosen: Option<Nid>,
) {
    for &nid in places.iter().filter(|&&n| Some(n) != chosen) {
        let stop = act(world, acts, rid, Verb::Stop, Some(nid), false);
        acts.acts[stop].reason = Some(ActionReason::MultiplyActive);
    }
    let start = act(world, acts, rid, Verb::Start, chosen, false);
    acts.acts[start].pseudo = true;
}

/// Sets the reason for all stops under `multiple-active=stop_unexpected` when the resource is assigned to a new node.
fn name_strays(world: &Assignment<'_>, acts: &mut Actions, rid: Rid) {
    if world.rscs[rid].meta.multiple == Multiple::StopUnexpected {
        for stop in acts.all(rid, Verb::Stop) {
            acts.acts[stop].reason = Some(ActionReason::MultiplyActive);
        }
    }
}

/// Creates the role changes and an optional restart for a resource that does not move.
fn steady(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    places: &[Nid],
    next: Role,
    chosen: Option<Nid>,
) {
    if next <= Role::Stopped || chosen.is_none() {
        down(world, acts, rid, places);
        return;
    }
    let here = chosen;
    let promoted = world.rscs[rid].role == Role::Promoted;
    if promoted {
        // A failed managed resource is demoted and promoted again (`on-fail=demote`).
        let again = world.rscs[rid].has_failed() && world.rscs[rid].is_managed();
        act(world, acts, rid, Verb::Demote, here, next == Role::Promoted && !again);
    }
    let proof = matches!(world.rscs[rid].meta.requires, Requires::Fencing | Requires::Unfencing);
    for &nid in places {
        // A resource that does not require fencing needs no stop on another node that is to be fenced.
        let stray = world.rscs[rid].is_managed() && (proof || (world.presence[nid].is_sound()));
        if stray || Some(nid) == here {
            act(world, acts, rid, Verb::Stop, Some(nid), Some(nid) == here);
        }
    }
    act(world, acts, rid, Verb::Start, here, true);
    if matches!(acts.compared.outdated.get(&rid), Some(Outdated::Reload(_)))
        && world.rscs[rid].is_managed()
    {
        act(world, acts, rid, Verb::Reload, here, false);
    }
    if next == Role::Promoted {
        let demoting = world.rscs[rid].has_failed() && world.rscs[rid].is_managed() && promoted;
        act(world, acts, rid, Verb::Promote, here, promoted && !demoting);
    }
}

/// Stops the resource on all given nodes, demoting it first if it is promoted.
fn down(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, places: &[Nid]) {
    let promoted = world.rscs[rid].role == Role::Promoted;
    for &nid in places {
        if promoted {
            let demote = act(world, acts, rid, Verb::Demote, Some(nid), false);
            if !world.rscs[rid].is_managed() || world.rscs[rid].is_blocked() {
                acts.acts[demote].runnable = false;
            }
        }
        // This includes the target of an abandoned migration.
        let stop = act(world, acts, rid, Verb::Stop, Some(nid), false);
        if !world.rscs[rid].is_managed() || world.rscs[rid].is_blocked() {
            acts.acts[stop].runnable = false;
        }
    }
}

fn up(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, chosen: Option<Nid>, next: Role) {
    let start = act(world, acts, rid, Verb::Start, chosen, false);
    if world.rscs[rid].is_blocked() || !world.rscs[rid].is_managed() {
        acts.acts[start].runnable = false;
    }
    if next == Role::Promoted {
        let promote = act(world, acts, rid, Verb::Promote, chosen, false);
        if world.rscs[rid].is_blocked() {
            acts.acts[promote].runnable = false;
        }
    }
}

/// Order among the actions of one primitive.
fn inside(world: &Assignment<'_>, acts: &mut Actions, rid: Rid) {
    let (starts, stops) = (acts.all(rid, Verb::Start), acts.all(rid, Verb::Stop));
    let (promotes, demotes) = (acts.all(rid, Verb::Promote), acts.all(rid, Verb::Demote));
    // A monitor that is no longer configured is cancelled after the stop.
    for cancel in acts.all(rid, Verb::Cancel) {
        for &stop in &stops {
            if acts.acts[stop].node == acts.acts[cancel].node {
                acts.order(stop, cancel, edge::ORDER);
            }
        }
    }
    for &stop in &stops {
        for &start in &starts {
            // Stopping a stray instance on another node must not restart the one that stays.
            let (there, here) = (acts.acts[stop].node, acts.acts[start].node);
            let left_over = world.rscs[rid].meta.multiple == Multiple::StopUnexpected
                || there.is_some_and(|n| world.rscs[rid].dangling.contains(&n));
            let stray = left_over
                && there != here
                && here.is_some_and(|n| world.rscs[rid].running_on.contains(&n));
            acts.order(stop, start, if stray { edge::ORDER } else { edge::RESTART });
        }
        for &demote in &demotes {
            let same = acts.acts[demote].node == acts.acts[stop].node;
            acts.order(demote, stop, if same { edge::WANTS | edge::QUIET } else { edge::ORDER });
        }
    }
    for &start in &starts {
        for &promote in &promotes {
            acts.order(start, promote, edge::NEEDS | edge::FORCES);
        }
        for &demote in &demotes {
            acts.order(demote, start, edge::ORDER);
        }
    }
    for &demote in &demotes {
        for &promote in &promotes {
            acts.order(demote, promote, edge::FORCES | edge::QUIET);
        }
    }
}
