//! Placement of one primitive.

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
        // A mandatory colocation has already left the resource without a node.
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

/// Applies mandatory colocations before optional ones, so that as many as possible are satisfied.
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

/// Whether the resource's own or inherited `target-role` is Stopped.
fn target_stopped(world: &Assignment<'_>, rid: Rid) -> bool {
    world.rscs[rid].meta.target_role == Some(Role::Stopped)
}

/// Keeps an unmanaged resource on its current node and in its current role.
fn stay(world: &mut Assignment<'_>, rid: Rid) -> Option<Nid> {
    let rsc = &world.facts.rscs[rid];
    let place = rsc.running_on.first().copied();
    world.choice[rid].next_role = Some(if place.is_some() { rsc.role } else { Role::Stopped });
    place
}

/// Picks the best node: by score, free capacity, fewest resources, current node, then name. Names sort lexically, with
/// `node10` before `node2`, as in `crm_simulate`.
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
    // A migrating connection continues to its target.
    if rsc.serves.is_some()
        && let Some(target) = rsc.migration_target
        && fits(target)
    {
        return Some(target);
    }
    // A migrating resource counts as being on its source.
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
        // Prefer the current node in a tie of positive scores. Instances of unique clones have already been tried
        // there.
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

/// Compares two nodes for a resource. The better one sorts first.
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

/// If no node is usable, returns an unavailable guest that ranks first, so that the resource is shown as blocked by it,
/// as in `crm_simulate`. Nodes rank by assigned resources, current node, then name.
fn absent_guest(world: &Assignment<'_>, rid: Rid, current: Option<Nid>) -> Option<Nid> {
    let allowed = &world.choice[rid].allowed;
    let rank = |n: Nid| (world.load[n], current != Some(n));
    let first = world.nodes.ids().filter(|&n| allowed[n].present).min_by(|&a, &b| {
        let names = || world.nodes[a].name.cmp(&world.nodes[b].name);
        rank(a).cmp(&rank(b)).then_with(names)
    })?;
    let node = &world.nodes[first];
    // The guest's free capacity is unknown.
    let fits = world.opts.placement == Placement::Default || !utilization::is_limited(world, rid);
    let absent = fits
        && node.sort == NodeSort::Guest
        && !world.presence[first].unclean
        && !node.standby
        && !node.maintenance
        && node.connection.is_some_and(|c| world.choice[c].assigned.is_none());
    (absent && allowed[first].score >= 0).then_some(first)
}

/// Records an assignment, and updates load, capacity and the availability of a connection's node.
fn finish(world: &mut Assignment<'_>, state: &mut Assign, rid: Rid, chosen: Option<Nid>) {
    settle(world, rid, chosen);
    if let Some(served) = world.rscs[rid].serves {
        // A remote or guest node is usable only if its connection will run.
        let up = chosen.is_some() && world.choice[rid].is_to_run();
        // A bundled resource has no other node. The blocked start of the connection keeps it stopped.
        let inside = world.in_bundle(rid);
        let unseen = world.nodes[served].unseen;
        let presence = &mut world.presence[served];
        if up {
            if !presence.online {
                world.coming.insert(served);
            }
            presence.online = true;
            // An unseen node stays unclean if its connection has failed.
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

/// Reverts a trial assignment.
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
