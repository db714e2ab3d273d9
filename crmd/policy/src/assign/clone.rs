//! Placement of clone instances.

use rota_cib::constraint::Role;

use super::assignment::Progress;
use super::colocate::{self, Wish};
use super::ranking::Ranking;
use super::scratch::Toward;
use super::sort::merge_sort;
use super::{Assign, add_dependents, available, colocs_as_dependent, colocs_as_primary, primitive};
use crate::assign::{Assignment, Source};
use crate::model::{Cand, Nid, Rid, Scores};
use crate::score::INF;

/// Working state for placing the instances of one clone or bundle.
struct Distribution {
    owner: Rid,
    /// The instances that are blocked where they failed, with those nodes.
    stuck: Vec<(Rid, Nid)>,
    ranking: Option<Ranking>,
}

/// Assigns a clone's instances, and roles if it is promotable.
pub(super) fn assign(world: &mut Assignment<'_>, state: &mut Assign, rid: Rid) {
    if world.choice[rid].progress != Progress::Open {
        return;
    }
    world.choice[rid].progress = Progress::Choosing;
    if world.rscs[rid].promotable {
        super::add_promotion_scores(world, rid);
        world.mark_tree(rid, Source::Promotion);
    }
    for i in colocs_as_dependent(world, rid) {
        let primary = world.constraints.colocations[i].primary;
        super::resource(world, state, primary, None);
    }
    for i in colocs_as_primary(world, rid) {
        add_dependents(world, state, i, rid);
        world.mark(rid, Source::WantedBy(i));
    }
    state.show(world, "pcmk__clone_assign", rid);
    for child in world.rscs[rid].children.clone() {
        state.show(world, "pcmk__clone_assign", child);
        for member in world.rscs[child].children.clone() {
            state.show(world, "pcmk__clone_assign", member);
        }
    }
    let (max, node_max) = match world.rscs[rid].clone_conf() {
        Some(conf) => (conf.max, conf.node_max),
        None => (0, 0),
    };
    let children = world.rscs[rid].children.clone();
    distribute(world, state, rid, &children, max, node_max);
    world.choice[rid].progress = Progress::Done;
    if world.rscs[rid].promotable {
        super::set_roles(world, state, rid);
    }
    let active = children.iter().any(|&c| world.choice[c].is_to_run());
    world.choice[rid].next_role = Some(if active { Role::Started } else { Role::Stopped });
}

/// Assigns at most `max` instances in total and `node_max` per node. Active instances keep their nodes as far as an
/// even distribution allows.
pub(crate) fn distribute(
    world: &mut Assignment<'_>,
    state: &mut Assign,
    owner: Rid,
    instances: &[Rid],
    max: usize,
    node_max: usize,
) {
    let mut order: Vec<Rid> = instances.to_vec();
    sort(world, state, owner, &mut order);
    world.ranked.insert(owner, order.clone());
    let open: Vec<Nid> = world.nodes.ids().filter(|&n| available(world, owner, n)).collect();
    let fair = if open.is_empty() {
        1
    } else {
        let share = (max / open.len()).max(1);
        share.min(node_max.max(1))
    };
    let ranking = Ranking::of(world, state, owner, instances);
    let all = &mut Distribution { owner, stuck: stuck_places(world, owner), ranking };
    let mut assigned = 0;
    for &instance in &order {
        if assigned >= max {
            break;
        }
        if !world.choice[instance].is_provisional() || world.rscs[instance].orphan {
            continue;
        }
        let Some(here) = stay_place(world, state, owner, instance, fair) else { continue };
        if early(world, state, all, instance, here, max - assigned) {
            assigned += 1;
        }
    }
    for &instance in &order {
        if !world.choice[instance].is_provisional() {
            continue;
        }
        if assigned >= max && !world.rscs[instance].orphan {
            // The clone already has `max` instances.
            ban_tree(world, instance);
            world.mark_tree(instance, Source::CloneEnough);
            one(world, state, all, instance, None);
            continue;
        }
        if one(world, state, all, instance, None).is_some() {
            assigned += 1;
        }
    }
}

fn ban_tree(world: &mut Assignment<'_>, rid: Rid) {
    world.ban_all(rid);
    for child in world.rscs[rid].children.clone() {
        ban_tree(world, child);
    }
}

/// Where an instance runs, if it may stay there.
fn stay_place(
    world: &Assignment<'_>,
    state: &Assign,
    owner: Rid,
    instance: Rid,
    fair: usize,
) -> Option<Nid> {
    if world.rscs[instance].has_failed() {
        return None;
    }
    let here = *world.rscs[instance].running_on.first()?;
    if !available(world, owner, here) || !available(world, instance, here) {
        return None;
    }
    let count = state.counts.get(&(owner, here)).copied().unwrap_or(0);
    (count < fair).then_some(here)
}

/// Tries to keep an instance on its current node.
///
/// If another node scores higher, it is reserved for a later instance and this one is tried again, as long as instances
/// remain.
fn early(
    world: &mut Assignment<'_>,
    state: &mut Assign,
    all: &mut Distribution,
    instance: Rid,
    here: Nid,
    left: usize,
) -> bool {
    let parts = world.tree(instance);
    let saved: Vec<(Rid, Scores)> =
        parts.iter().map(|&r| (r, world.choice[r].allowed.clone())).collect();
    let mut aside: Vec<Nid> = Vec::new();
    let mut kept = false;
    while aside.len() < left {
        let chosen = one(world, state, all, instance, Some(here));
        if chosen == Some(here) {
            kept = true;
            break;
        }
        // A cloned group that found no node is not retried. The reserved nodes go to the next instance.
        if chosen.is_none() && world.rscs[instance].is_group() {
            break;
        }
        primitive::undo(world, state, instance);
        for (r, allowed) in &saved {
            world.choice[*r].allowed.clone_from(allowed);
            world.mark(*r, Source::Undone);
        }
        // The count of the chosen node stays raised for the next try.
        match chosen {
            Some(nid) => aside.push(nid),
            None => break,
        }
    }
    for nid in aside {
        if let Some(count) = state.counts.get_mut(&(all.owner, nid)) {
            *count -= 1;
        }
        all.ranking.iter_mut().for_each(Ranking::rewind);
    }
    kept
}

/// Assigns one instance, excluding nodes that are full.
fn one(
    world: &mut Assignment<'_>,
    state: &mut Assign,
    all: &mut Distribution,
    instance: Rid,
    prefer: Option<Nid>,
) -> Option<Nid> {
    let owner = all.owner;
    let node_max = world.per_node(owner).unwrap_or(0);
    if !world.choice[instance].is_provisional() {
        return None;
    }
    let in_bundle = world.in_bundle(owner);
    let is_free = |nid: Nid| {
        // A bundled instance belongs to its replica's node, even if that will not run.
        let is_available = match in_bundle && world.nodes[nid].container.is_some() {
            true => world.choice[owner].allowed[nid].effective() >= 0,
            false => available(world, owner, nid),
        };
        is_available && state.counts.get(&(owner, nid)).copied().unwrap_or(0) < node_max
    };
    let is_open = |nid: Nid| {
        let others = all.stuck.iter().filter(|&&(other, at)| at == nid && other != instance);
        is_free(nid) && others.count() < node_max.max(1)
    };
    state.shortlist = all.ranking.as_mut().and_then(|it| it.shortlist(world, instance, is_open));
    let is_closed = |&nid: &Nid| world.choice[instance].allowed[nid].present && !is_open(nid);
    let closed: Vec<Nid> = primitive::nodes(world, state).filter(is_closed).collect();
    close(world, instance, &closed);
    world.mark_tree(instance, Source::CloneNode);
    let chosen = super::resource(world, state, instance, prefer);
    state.shortlist = None;
    if let Some(nid) = chosen {
        *state.counts.entry((owner, nid)).or_default() += 1;
    }
    chosen
}

/// The failed and blocked instances, with their nodes. Starting another instance on such a node would
/// disturb the one that waits for an administrator. (`crm_simulate` starts it.)
fn stuck_places(world: &Assignment<'_>, owner: Rid) -> Vec<(Rid, Nid)> {
    let mut all = Vec::new();
    for &other in &world.rscs[owner].children {
        if !world.rscs[other].anonymous {
            continue;
        }
        let parts = std::iter::once(&other).chain(&world.rscs[other].children);
        let stuck = parts
            .map(|&part| &world.rscs[part])
            .filter(|r| r.is_primitive() && r.is_blocked() && r.has_failed());
        let mut places: Vec<Nid> = stuck.flat_map(|r| r.running_on.iter().copied()).collect();
        places.sort_unstable();
        places.dedup();
        all.extend(places.into_iter().map(|nid| (other, nid)));
    }
    all
}

fn close(world: &mut Assignment<'_>, instance: Rid, nodes: &[Nid]) {
    for rid in world.tree(instance) {
        let allowed = &mut world.choice[rid].allowed;
        for &nid in nodes {
            if allowed[nid].present {
                allowed[nid].score = -INF;
            }
        }
    }
}

/// The sort keys that determine the assignment order of instances.
struct Turn {
    /// The current node of the instance or of its first active member.
    place: Option<Nid>,
    /// The number of nodes on which the instance is active.
    places: usize,
    /// Whether its scores allow it to stay on its current node.
    stays: bool,
    /// Whether that node is usable, and whether it is online and not shutting down.
    node: (bool, bool),
    failed: bool,
    /// The colocation score of that node.
    wished: i32,
}

fn turn(world: &Assignment<'_>, owner: Rid, rid: Rid, wishes: &Scores) -> Turn {
    let leaves = world.leaves(rid);
    let running = |&l: &Rid| world.rscs[l].running_on.iter().copied();
    let mut all: Vec<Nid> = leaves.iter().flat_map(running).collect();
    let place = world.rscs[rid].running_on.first().or(all.first()).copied();
    all.sort_unstable();
    all.dedup();
    let state =
        |n: Nid| (super::usable(world, n), world.presence[n].online && !world.presence[n].shutdown);
    // If colocations outweigh a negative score, an inactive instance would replace this one in every transition.
    let may_stay = |n: Nid| {
        let own = world.choice[rid].allowed[n].effective();
        own >= 0 || (own > -INF && world.choice[owner].allowed[n].effective() >= INF)
    };
    Turn {
        place,
        places: all.len(),
        stays: place.is_none_or(may_stay),
        node: place.map_or((false, false), state),
        failed: leaves.iter().any(|&l| world.rscs[l].has_failed()),
        wished: place.map_or(-INF, |n| wishes[n].effective()),
    }
}

/// Sorts instances for assignment. In order of precedence: active on fewer nodes, allowed to stay, higher priority,
/// active, on a better node, not failed, higher colocation score, lower instance number. The size of an instance's own
/// score, including stickiness, does not count.
fn sort(world: &Assignment<'_>, state: &mut Assign, owner: Rid, list: &mut Vec<Rid>) {
    use std::cmp::Ordering;
    let wishes = wishes(world, state, owner);
    let turns: rustc_hash::FxHashMap<Rid, Turn> =
        list.iter().map(|&r| (r, turn(world, owner, r, &wishes))).collect();
    let compare = |a: &Rid, b: &Rid| -> Ordering {
        let (x, y) = (&turns[a], &turns[b]);
        let number = || crate::read::nodes::by_name(&world.rscs[*a].id, &world.rscs[*b].id);
        let both = x.place.is_some() && y.place.is_some();
        let several = if both { x.places.cmp(&y.places) } else { Ordering::Equal };
        let first = several
            .then(y.stays.cmp(&x.stays))
            .then_with(|| world.choice[*b].priority.cmp(&world.choice[*a].priority))
            .then(y.place.is_some().cmp(&x.place.is_some()));
        if !both {
            return first;
        }
        // If neither may stay, only the instance number decides.
        let wished = if x.node.0 { y.wished.cmp(&x.wished) } else { Ordering::Equal };
        let better = || y.node.cmp(&x.node).then(x.failed.cmp(&y.failed)).then(wished);
        first.then_with(|| if x.stays { better() } else { Ordering::Equal }).then_with(number)
    };
    // This is not a total order: inactive instances skip some of the comparisons.
    merge_sort(list, &compare);
}

/// The score of each node from the clone's colocations alone.
fn wishes(world: &Assignment<'_>, state: &mut Assign, owner: Rid) -> Scores {
    let mut table = world.nodes.map(|_| Cand::OPEN).into();
    let as_dependent = colocs_as_dependent(world, owner).into_iter().map(|i| (i, true));
    let as_primary = colocs_as_primary(world, owner).into_iter().map(|i| (i, false));
    for (i, depends) in as_dependent.chain(as_primary) {
        let coloc = &world.constraints.colocations[i];
        if !depends && !colocate::influences(world, coloc) {
            continue;
        }
        let wish = Wish {
            coloc: Some(coloc),
            factor: colocate::share(coloc),
            keep_positive: !depends,
            toward: Toward::Dependents,
        };
        let other = if depends { coloc.primary } else { coloc.dependent };
        colocate::merge(world, state, other, &mut table, wish);
    }
    table
}
