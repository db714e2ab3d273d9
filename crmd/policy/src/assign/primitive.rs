//! One primitive: what it wants, what others want of it, and the choice.

use std::cmp::Ordering;

use rota_cib::constraint::Role;

use super::assignment::Progress;
use super::sort::merge_sort;
use super::{Assign, colocate, settle, usable, utilization};
use crate::assign::{Assignment, Source};
use crate::model::{Nid, NoQuorum, NodeSort, Placement, Rid};
use crate::score::INF;

/// Assigns a primitive.
pub(super) fn assign(
    world: &mut Assignment<'_>,
    state: &mut Assign,
    rid: Rid,
    prefer: Option<Nid>,
) -> Option<Nid> {
    world.asked.cancellation.checkpoint();
    if let Some(parent) = world.rscs[rid].parent
        && world.choice[parent].progress == Progress::Open
    {
        super::resource(world, state, parent, prefer);
    }
    if !world.choice[rid].is_provisional() {
        return world.choice[rid].assigned;
    }
    if world.choice[rid].progress == Progress::Choosing {
        return None;
    }
    world.choice[rid].progress = Progress::Choosing;
    colocations(world, state, rid);
    if world.choice[rid].next_role == Some(Role::Stopped) {
        world.ban_all(rid);
    } else if !world.rscs[rid].orphan && target_stopped(world, rid) {
        world.choice[rid].next_role = Some(Role::Stopped);
        world.ban_all(rid);
    }
    world.mark(rid, Source::Stopped);
    state.show(world, "pcmk__primitive_assign", rid);
    if !world.choice[rid].is_provisional() {
        // What it must be with is nowhere.
        return world.choice[rid].assigned;
    }
    let prefer = utilization::limit(world, state, rid).or(prefer);
    world.mark(rid, Source::Utilization);
    let chosen = if world.rscs[rid].orphan && world.rscs[rid].is_managed() {
        world.choice[rid].next_role = Some(Role::Stopped);
        None
    } else if !world.rscs[rid].is_managed() {
        stay(world, rid)
    } else if world.opts.stop_all {
        world.choice[rid].next_role = Some(Role::Stopped);
        None
    } else {
        choose(world, state, rid, prefer)
    };
    finish(world, state, rid, chosen);
    chosen
}

/// What must be comes before what would be nice, so that as much as possible is kept.
fn colocations(world: &mut Assignment<'_>, state: &mut Assign, rid: Rid) {
    let dependent = colocate::colocs_as_dependent(world, rid);
    let primary = colocate::colocs_as_primary(world, rid);
    for mandatory in [true, false] {
        let now = |world: &Assignment<'_>, i: usize| {
            (world.constraints.colocations[i].score.abs() >= INF) == mandatory
        };
        for &i in &dependent {
            if now(world, i) {
                colocate::follow(world, state, rid, i);
                world.mark(rid, Source::Colocation(i));
            }
        }
        for &i in &primary {
            if now(world, i) {
                colocate::add_dependents(world, state, i, rid);
                world.mark(rid, Source::WantedBy(i));
            }
        }
    }
}

/// The target role, own or of what it is part of.
fn target_stopped(world: &Assignment<'_>, rid: Rid) -> bool {
    world.rscs[rid].meta.target_role == Some(Role::Stopped)
}

/// What is not managed stays as it is.
fn stay(world: &mut Assignment<'_>, rid: Rid) -> Option<Nid> {
    let rsc = &world.facts.rscs[rid];
    let place = rsc.running_on.first().copied();
    world.choice[rid].next_role = Some(if place.is_some() { rsc.role } else { Role::Stopped });
    place
}

/// Best first: score, then free capacity, then the emptier node, then where it is, then name, letter
/// by letter (`node10` before `node2`, as `crm_simulate` has it).
fn choose(world: &Assignment<'_>, state: &Assign, rid: Rid, prefer: Option<Nid>) -> Option<Nid> {
    let rsc = &world.rscs[rid];
    let fits = |nid: Nid| world.choice[rid].allowed[nid].effective() >= 0 && usable(world, nid);
    if let Some(nid) = prefer
        && fits(nid)
    {
        let fitting = nodes(world, state).filter(|&n| fits(n));
        let best = fitting.map(|n| world.choice[rid].allowed[n].score).max().unwrap_or(-INF);
        if world.choice[rid].allowed[nid].score >= best {
            return Some(nid);
        }
    }
    // A connection that is on its way goes on to where it is going.
    if rsc.serves.is_some()
        && let Some(target) = rsc.migration_target
        && fits(target)
    {
        return Some(target);
    }
    // What is being migrated is still where it came from.
    let current = rsc.migration_source.or(rsc.running_on.first().copied());
    let compare = |a: &Nid, b: &Nid| better(world, state, rid, current, *a, *b);
    let present = |nid: &Nid| world.choice[rid].allowed[*nid].present;
    let best: Option<Nid> = match world.opts.placement {
        Placement::Balanced => {
            let mut nodes: Vec<Nid> = state.line_up.iter().rev().copied().filter(present).collect();
            merge_sort(&mut nodes, &compare);
            nodes.first().copied().filter(|&nid| fits(nid))
        }
        Placement::Default | Placement::Utilization | Placement::Minimal => {
            nodes(world, state).filter(|&nid| fits(nid)).min_by(compare)
        }
    };
    match (best, current) {
        // Where it is, if that is wanted and as good as any other; instances of unique clones
        // have been asked for that already.
        (Some(nid), Some(here))
            if !rsc.unique
                && world.choice[rid].allowed[nid].score > 0
                && fits(here)
                && world.choice[rid].allowed[here].score
                    == world.choice[rid].allowed[nid].score =>
        {
            Some(here)
        }
        // An absent guest is closed to the instances of a clone.
        _ if state.shortlist.is_some() => best,
        _ => best.or_else(|| absent_guest(world, rid, current)),
    }
}

/// The nodes to compare.
pub(super) fn nodes<'s>(
    world: &Assignment<'_>,
    state: &'s Assign,
) -> impl Iterator<Item = Nid> + use<'s> {
    let all = state.shortlist.is_none().then(|| world.nodes.ids());
    all.into_iter().flatten().chain(state.shortlist.iter().flatten().copied())
}

/// Which of two nodes is better for a resource; that one is the lesser.
fn better(
    world: &Assignment<'_>,
    state: &Assign,
    rid: Rid,
    current: Option<Nid>,
    a: Nid,
    b: Nid,
) -> Ordering {
    let placement = world.opts.placement;
    let score = |n: Nid| if usable(world, n) { world.choice[rid].allowed[n].score } else { -INF };
    let room = || match placement {
        Placement::Balanced => utilization::compare(&state.capacity[b], &state.capacity[a]),
        Placement::Default | Placement::Utilization | Placement::Minimal => Ordering::Equal,
    };
    let emptier = || match placement {
        Placement::Minimal => Ordering::Equal,
        _ => {
            let rank = |n: Nid| (world.load[n], current != Some(n));
            rank(a).cmp(&rank(b))
        }
    };
    let name = || world.nodes[a].name.cmp(&world.nodes[b].name);
    score(b).cmp(&score(a)).then_with(room).then_with(emptier).then_with(name)
}

/// Where no node can take it, a guest that will not be there may be the first in line: then what waits
/// is shown to wait for that guest, as `crm_simulate` does it. It is in line like a node that cannot be
/// used: by what is assigned to it already, by where the resource is, by name.
fn absent_guest(world: &Assignment<'_>, rid: Rid, current: Option<Nid>) -> Option<Nid> {
    let allowed = &world.choice[rid].allowed;
    let rank = |n: Nid| (world.load[n], current != Some(n));
    let first = world.nodes.ids().filter(|&n| allowed[n].present).min_by(|&a, &b| {
        let names = || world.nodes[a].name.cmp(&world.nodes[b].name);
        rank(a).cmp(&rank(b)).then_with(names)
    })?;
    let node = &world.nodes[first];
    // (Nobody knows what room there is in it.)
    let fits = world.opts.placement == Placement::Default || !utilization::is_limited(world, rid);
    let absent = fits
        && node.sort == NodeSort::Guest
        && !world.presence[first].unclean
        && !node.standby
        && !node.maintenance
        && node.connection.is_some_and(|c| world.choice[c].assigned.is_none());
    (absent && allowed[first].score >= 0).then_some(first)
}

/// The choice is made: counts, capacity, what follows for guests.
fn finish(world: &mut Assignment<'_>, state: &mut Assign, rid: Rid, chosen: Option<Nid>) {
    settle(world, rid, chosen);
    if let Some(served) = world.rscs[rid].serves {
        // A node whose connection will be there may be used; otherwise it must not.
        let up = chosen.is_some() && world.choice[rid].is_to_run();
        // What is inside a replica has nowhere else to be: that its connection cannot start
        // will keep it down.
        let inside = world.in_bundle(rid);
        let unseen = world.nodes[served].unseen;
        let presence = &mut world.presence[served];
        if up {
            if !presence.online {
                world.coming.insert(served);
            }
            presence.online = true;
            // A connection that has failed proves nothing of a node that nobody has seen.
            presence.unclean &= !unseen || world.facts.rscs[rid].has_failed();
        } else if !inside {
            presence.shutdown = true;
        }
    }
    if let Some(nid) = chosen {
        world.load[nid] += 1;
        utilization::consume(world, state, rid, nid);
        if world.opts.no_quorum == NoQuorum::Demote
            && !world.quorum
            && world.choice[rid].next_role == Some(Role::Promoted)
        {
            world.choice[rid].next_role = Some(Role::Unpromoted);
        }
    }
}

/// Takes an assignment back (a trial that did not turn out well).
pub(super) fn undo(world: &mut Assignment<'_>, state: &mut Assign, rid: Rid) {
    for leaf in world.leaves(rid) {
        if let Some(nid) = world.choice[leaf].assigned {
            world.load[nid] = world.load[nid].saturating_sub(1);
            utilization::release(world, state, leaf, nid);
        }
    }
    for r in world.tree(rid) {
        world.choice[r].assigned = None;
        world.choice[r].progress = Progress::Open;
        world.choice[r].next_role = None;
    }
}
