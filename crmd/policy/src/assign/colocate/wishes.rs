//! Adds the preferences of dependents to a primary's scores before it is placed.

use std::sync::Arc;

use super::{colocs_as_dependent, colocs_as_primary, same_place};
use crate::assign::scratch::{Toward, Walk};
use crate::assign::{Assign, Assignment, usable};
use crate::model::{Cand, Coloc, Kind, Nid, Rid, Scores, Table};
use crate::score::{INF, sum};

/// Parameters for merging another resource's preferences.
#[derive(Clone, Copy)]
pub(crate) struct Wish<'c> {
    /// The colocation whose `node-attribute` is compared; `None` compares the nodes themselves.
    pub coloc: Option<&'c Coloc>,
    /// The weight of the merged scores. Single precision, to round as Pacemaker does.
    pub factor: f32,
    /// Whether negative preferences must leave a node usable. Set for clones, which need many nodes.
    pub keep_positive: bool,
    /// The direction in which further colocations are followed.
    pub toward: Toward,
}

/// A colocation's score as a fraction of INFINITY.
pub(crate) fn share(coloc: &Coloc) -> f32 {
    coloc.score as f32 / INF as f32
}

/// Whether the dependent's preferences affect the primary. With `influence=false` (or `critical=false` on the
/// dependent), they do not affect an active primary.
pub(crate) fn influences(world: &Assignment<'_>, coloc: &Coloc) -> bool {
    coloc.influence || world.rscs[coloc.primary].running_on.is_empty()
}

/// The dependents' preferences, added to the scores of the primary before its choice.
pub(crate) fn add_dependents(
    world: &mut Assignment<'_>,
    state: &mut Assign,
    index: usize,
    primary: Rid,
) {
    let coloc = world.constraints.colocations[index].clone();
    if !influences(world, &coloc) {
        return;
    }
    let wish = Wish {
        coloc: Some(&coloc),
        factor: share(&coloc),
        keep_positive: world.rscs[primary].is_clone(),
        toward: Toward::Dependents,
    };
    let mut work = world.choice[primary].allowed.clone();
    merge(world, state, coloc.dependent, &mut work, wish);
    world.choice[primary].allowed = work;
}

/// A resource's score on each node, including the preferences of its primaries.
pub(crate) fn wanted(world: &Assignment<'_>, state: &mut Assign, rid: Rid) -> Table<Nid, i32> {
    let wish = Wish { coloc: None, factor: 1.0, keep_positive: false, toward: Toward::Primaries };
    let source = speaker(world, rid, wish);
    let mut work = world.choice[source].allowed.clone();
    if any_usable(world, &work) {
        bounded(state, source, &mut work, |state, work| further(world, state, source, work, wish));
    } else {
        work = world.nodes.map(|_| Cand::ABSENT).into();
    }
    work.iter().map(|cand| cand.effective()).collect()
}

fn any_usable(world: &Assignment<'_>, list: &Scores) -> bool {
    list.each().any(|(n, c)| c.present && c.score >= 0 && usable(world, n))
}

/// Marks a positive score that turned negative during a merge. The node counts as unusable until the merge ends, then
/// gets a score of 1.
const SPENT: i32 = -100 * INF;

/// Merges the preferences of `source` and of the resources colocated with it into `work`.
///
/// Preferences that would leave no usable node are skipped, along with those reached through them.
pub(crate) fn merge(
    world: &Assignment<'_>,
    state: &mut Assign,
    source: Rid,
    work: &mut Scores,
    wish: Wish<'_>,
) {
    bounded(state, source, work, |state, work| add(world, state, source, work, wish));
    for cand in work.all_mut().iter_mut() {
        if cand.score == SPENT {
            cand.score = 1;
        }
    }
}

/// The maximum number of resources visited in one merge.
///
/// A merge follows every path of colocations, which is infeasible in a dense graph: 60 mutually anti-colocated
/// resources have 10^80 paths.
const STEPS_MAX: u32 = 4000;

/// The depth limit after [`STEPS_MAX`] is exceeded: the resource itself and those directly colocated with it.
const HOPS_MAX: u32 = 2;

/// Runs a merge over all paths, or only over the short ones if there are too many.
fn bounded(
    state: &mut Assign,
    source: Rid,
    work: &mut Scores,
    run: impl Fn(&mut Assign, &mut Scores),
) {
    if !state.crowded[source] {
        let before = work.clone();
        state.walk = Walk { steps_left: STEPS_MAX, hops: 0, hops_max: u32::MAX };
        run(state, work);
        if state.walk.steps_left > 0 {
            return;
        }
        state.crowded[source] = true;
        *work = before;
    }
    state.walk = Walk { steps_left: u32::MAX, hops: 0, hops_max: HOPS_MAX };
    run(state, work);
}

fn add(world: &Assignment<'_>, state: &mut Assign, source: Rid, work: &mut Scores, wish: Wish<'_>) {
    world.asked.cancellation.checkpoint();
    if state.merging[source] {
        return;
    }
    let speaker = speaker(world, source, wish);
    if speaker != source {
        state.merging[source] = true;
        add_own(world, state, speaker, work, wish);
        state.merging[source] = false;
    } else {
        add_own(world, state, source, work, wish);
    }
}

/// The resource whose scores represent `source`. For a group, the first member reaches all dependents and the last all
/// primaries. A member's colocation with another resource counts for its whole group.
fn speaker(world: &Assignment<'_>, source: Rid, wish: Wish<'_>) -> Rid {
    let group = match world.rscs[source].parent {
        Some(parent)
            if wish.toward == Toward::Dependents
                && wish.coloc.is_some_and(|c| c.id != "#group-members")
                && matches!(world.rscs[parent].kind, Kind::Group { colocated: true, .. }) =>
        {
            parent
        }
        _ => source,
    };
    if !world.rscs[group].is_group() {
        return source;
    }
    let members = &world.rscs[group].children;
    let member = match wish.toward {
        Toward::Dependents => members.first(),
        Toward::Primaries => members.last(),
    };
    member.copied().unwrap_or(source)
}

fn add_own(
    world: &Assignment<'_>,
    state: &mut Assign,
    source: Rid,
    work: &mut Scores,
    wish: Wish<'_>,
) {
    if state.merging[source] || state.walk.steps_left == 0 || state.walk.hops >= state.walk.hops_max
    {
        return;
    }
    state.walk.steps_left -= 1;
    let mut next = work.clone();
    add_matching(world, source, &mut next, wish);
    if !any_usable(world, &next) {
        return;
    }
    further(world, state, source, &mut next, wish);
    *work = next;
}

/// Merges the preferences of the resources colocated with `source`.
fn further(
    world: &Assignment<'_>,
    state: &mut Assign,
    source: Rid,
    work: &mut Scores,
    wish: Wish<'_>,
) {
    // Return early at the depth limit: a resource may have hundreds of colocations.
    if state.walk.hops + 1 >= state.walk.hops_max {
        return;
    }
    state.merging[source] = true;
    state.walk.hops += 1;
    for &i in tied(world, state, source, wish.toward).iter() {
        if state.walk.steps_left == 0 {
            break;
        }
        let coloc = &world.constraints.colocations[i];
        let other = match wish.toward {
            Toward::Dependents if !influences(world, coloc) => continue,
            Toward::Dependents => coloc.dependent,
            Toward::Primaries => coloc.primary,
        };
        let inner = Wish { coloc: Some(coloc), factor: wish.factor * share(coloc), ..wish };
        add(world, state, other, work, inner);
    }
    state.walk.hops -= 1;
    state.merging[source] = false;
}

/// The colocations of `source` in one direction. Cached, because they are needed often and do not change during
/// placement.
fn tied(world: &Assignment<'_>, state: &mut Assign, source: Rid, toward: Toward) -> Arc<[usize]> {
    let known = state.tied.entry((source, toward)).or_insert_with(|| {
        let list = match toward {
            Toward::Dependents => colocs_as_primary(world, source),
            Toward::Primaries => colocs_as_dependent(world, source),
        };
        list.into()
    });
    Arc::clone(known)
}

/// For each candidate: the best score of `source` in the same place, times the factor.
fn add_matching(world: &Assignment<'_>, source: Rid, work: &mut Scores, wish: Wish<'_>) {
    // A clone needs more than one node, so it never counts.
    let choosy = !world.rscs[source].is_clone() && only_one(&world.choice[source].allowed);
    for (nid, cand) in work.all_mut().each_mut() {
        if !cand.present || cand.score == SPENT {
            continue;
        }
        let score = best_in_place(world, source, wish.coloc, nid);
        if wish.factor < 0.0 && score < 0 && !choosy {
            // Anti-colocation ignores the other resource's negative scores, unless that resource has only one node
            // left.
            continue;
        }
        let new = sum(rounded(wish.factor, score), cand.score);
        if wish.keep_positive && new < 0 && cand.score > 0 {
            cand.score = SPENT;
        } else if wish.keep_positive && new < 0 && cand.score == 0 {
            // Negative preferences of other resources alone do not ban a clone from a node.
        } else {
            cand.score = new;
        }
    }
}

/// Scales and rounds a score, but never to zero, so that small preferences are not lost.
fn rounded(factor: f32, score: i32) -> i32 {
    let product = factor * score as f32;
    let whole = if product < 0.0 { product - 0.5 } else { product + 0.5 } as i32;
    if whole != 0 || score == 0 {
        whole
    } else if factor > 0.0 {
        1
    } else if factor < 0.0 {
        -1
    } else {
        0
    }
}

/// Whether exactly one candidate is not excluded.
fn only_one(allowed: &Scores) -> bool {
    allowed.iter().filter(|c| c.present && c.score >= 0).count() == 1
}

fn best_in_place(world: &Assignment<'_>, source: Rid, coloc: Option<&Coloc>, nid: Nid) -> i32 {
    let allowed = &world.choice[source].allowed;
    let here = |n: Nid| {
        if allowed[n].present && usable(world, n) { allowed[n].score } else { -INF }
    };
    if coloc.is_none_or(|c| c.attribute.is_none()) {
        return here(nid);
    }
    allowed.ids().filter(|&n| same_place(world, coloc, n, nid)).map(here).max().unwrap_or(-INF)
}
