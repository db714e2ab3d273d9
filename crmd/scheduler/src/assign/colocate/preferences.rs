//! Adds the preferences of dependents to a primary's scores before it is placed.

use std::sync::Arc;

use super::{colocs_as_dependent, colocs_as_primary, nodes_match};
use crate::assign::primitive::candidate_nodes;
use crate::assign::state::{ColocationDirection, MergeBudget};
use crate::assign::{AssignState, Assignment, is_node_usable};
use crate::model::{Coloc, NodeIdx, NodeScore, ResourceIdx, ResourceKind, Scores, Table};
use crate::score::{INF, sum};

/// Parameters for merging another resource's preferences.
#[derive(Clone, Copy)]
pub(crate) struct MergeParams<'c> {
    /// The colocation whose `node-attribute` is compared; `None` compares the nodes themselves.
    pub coloc: Option<&'c Coloc>,
    /// The weight of the merged scores. Single precision, to round as Pacemaker does.
    pub score_factor: f32,
    /// Whether negative preferences must leave a node usable. Set for clones, which need many nodes.
    pub keep_positive: bool,
    /// The direction in which further colocations are followed.
    pub direction: ColocationDirection,
}

/// A colocation's score as a fraction of INFINITY.
pub(crate) fn score_factor(coloc: &Coloc) -> f32 {
    coloc.score as f32 / INF as f32
}

/// Whether the dependent's preferences affect the primary. With `influence=false` (or `critical=false` on the
/// dependent), they do not affect an active primary.
pub(crate) fn has_influence(world: &Assignment<'_>, coloc: &Coloc) -> bool {
    coloc.influence || world.rscs[coloc.primary].running_on.is_empty()
}

/// Adds the preferences of a colocation's dependent to the primary's scores, before the primary is placed.
pub(crate) fn add_dependent_scores(
    world: &mut Assignment<'_>,
    state: &mut AssignState,
    index: usize,
    primary: ResourceIdx,
) {
    let coloc = world.constraints.colocations[index].clone();
    if !has_influence(world, &coloc) {
        return;
    }
    let params = MergeParams {
        coloc: Some(&coloc),
        score_factor: score_factor(&coloc),
        keep_positive: world.rscs[primary].is_clone(),
        direction: ColocationDirection::Dependents,
    };
    let mut scores = world.placement[primary].scores.clone();
    merge_scores(world, state, coloc.dependent, &mut scores, params);
    world.placement[primary].scores = scores;
}

/// A resource's score on each node, including the preferences of its primaries.
pub(crate) fn scores_with_primaries(
    world: &Assignment<'_>,
    state: &mut AssignState,
    rid: ResourceIdx,
) -> Table<NodeIdx, i32> {
    let params = MergeParams {
        coloc: None,
        score_factor: 1.0,
        keep_positive: false,
        direction: ColocationDirection::Primaries,
    };
    let source = group_representative(world, rid, params);
    let mut scores = world.placement[source].scores.clone();
    if has_usable_node(world, state, &scores) {
        run_bounded_merge(state, source, &mut scores, |state, scores| {
            merge_colocated(world, state, source, scores, params)
        });
    } else {
        scores = world.nodes.map(|_| NodeScore::NOT_CANDIDATE).into();
    }
    scores.iter().map(|cand| cand.effective()).collect()
}

fn has_usable_node(world: &Assignment<'_>, state: &AssignState, scores: &Scores) -> bool {
    candidate_nodes(world, state).any(|n| scores[n].effective() >= 0 && is_node_usable(world, n))
}

/// Marks a positive score that turned negative during a merge. The node counts as unusable until the merge ends, then
/// gets a score of 1.
const OUTWEIGHED_SCORE: i32 = -100 * INF;

/// Merges the preferences of `source` and of the resources colocated with it into `scores`.
///
/// Preferences that would leave no usable node are skipped, along with those reached through them.
pub(crate) fn merge_scores(
    world: &Assignment<'_>,
    state: &mut AssignState,
    source: ResourceIdx,
    scores: &mut Scores,
    params: MergeParams<'_>,
) {
    run_bounded_merge(state, source, scores, |state, scores| {
        merge_resource(world, state, source, scores, params)
    });
    if !params.keep_positive {
        return;
    }
    for cand in scores.all_mut().iter_mut() {
        if cand.score == OUTWEIGHED_SCORE {
            cand.score = 1;
        }
    }
}

/// The maximum number of resources visited in one merge.
///
/// A merge follows every path of colocations, which is infeasible in a dense graph: 60 mutually anti-colocated
/// resources have 10^80 paths.
const MERGE_STEPS_MAX: u32 = 4000;

/// The depth limit after [`MERGE_STEPS_MAX`] is exceeded: the resource itself and those directly colocated with it.
const FALLBACK_DEPTH_MAX: u32 = 2;

/// Runs a score merge over all colocation paths, or only over the short paths if there are too many.
fn run_bounded_merge(
    state: &mut AssignState,
    source: ResourceIdx,
    scores: &mut Scores,
    run: impl Fn(&mut AssignState, &mut Scores),
) {
    if !state.exceeds_merge_budget[source] {
        let before = scores.clone();
        state.merge_budget =
            MergeBudget { steps_left: MERGE_STEPS_MAX, depth: 0, depth_max: u32::MAX };
        run(state, scores);
        if state.merge_budget.steps_left > 0 {
            return;
        }
        state.exceeds_merge_budget[source] = true;
        *scores = before;
    }
    state.merge_budget =
        MergeBudget { steps_left: u32::MAX, depth: 0, depth_max: FALLBACK_DEPTH_MAX };
    run(state, scores);
}

fn merge_resource(
    world: &Assignment<'_>,
    state: &mut AssignState,
    source: ResourceIdx,
    scores: &mut Scores,
    params: MergeParams<'_>,
) {
    world.options.cancellation.unwind_if_cancelled();
    if state.on_merge_path[source] {
        return;
    }
    let representative = group_representative(world, source, params);
    if representative != source {
        state.on_merge_path[source] = true;
        merge_own_scores(world, state, representative, scores, params);
        state.on_merge_path[source] = false;
    } else {
        merge_own_scores(world, state, source, scores, params);
    }
}

/// The resource whose scores represent `source`. For a group, the first member reaches all dependents and the last all
/// primaries. A member's colocation with another resource counts for its whole group.
fn group_representative(
    world: &Assignment<'_>,
    source: ResourceIdx,
    params: MergeParams<'_>,
) -> ResourceIdx {
    let group = match world.rscs[source].parent {
        Some(parent)
            if params.direction == ColocationDirection::Dependents
                && params.coloc.is_some_and(|c| c.id != "#group-members")
                && matches!(
                    world.rscs[parent].kind,
                    ResourceKind::Group { colocated: true, .. }
                ) =>
        {
            parent
        }
        _ => source,
    };
    if !world.rscs[group].is_group() {
        return source;
    }
    let members = &world.rscs[group].children;
    let member = match params.direction {
        ColocationDirection::Dependents => members.first(),
        ColocationDirection::Primaries => members.last(),
    };
    member.copied().unwrap_or(source)
}

fn merge_own_scores(
    world: &Assignment<'_>,
    state: &mut AssignState,
    source: ResourceIdx,
    scores: &mut Scores,
    params: MergeParams<'_>,
) {
    if state.on_merge_path[source]
        || state.merge_budget.steps_left == 0
        || state.merge_budget.depth >= state.merge_budget.depth_max
    {
        return;
    }
    state.merge_budget.steps_left -= 1;
    let mut next = scores.clone();
    add_matching_scores(world, state, source, &mut next, params);
    if !has_usable_node(world, state, &next) {
        return;
    }
    merge_colocated(world, state, source, &mut next, params);
    *scores = next;
}

/// Merges the preferences of the resources colocated with `source`.
fn merge_colocated(
    world: &Assignment<'_>,
    state: &mut AssignState,
    source: ResourceIdx,
    scores: &mut Scores,
    params: MergeParams<'_>,
) {
    // Return early at the depth limit: a resource may have hundreds of colocations.
    if state.merge_budget.depth + 1 >= state.merge_budget.depth_max {
        return;
    }
    state.on_merge_path[source] = true;
    state.merge_budget.depth += 1;
    for &i in cached_colocations(world, state, source, params.direction).iter() {
        if state.merge_budget.steps_left == 0 {
            break;
        }
        let coloc = &world.constraints.colocations[i];
        let other = match params.direction {
            ColocationDirection::Dependents if !has_influence(world, coloc) => continue,
            ColocationDirection::Dependents => coloc.dependent,
            ColocationDirection::Primaries => coloc.primary,
        };
        let inner = MergeParams {
            coloc: Some(coloc),
            score_factor: params.score_factor * score_factor(coloc),
            ..params
        };
        merge_resource(world, state, other, scores, inner);
    }
    state.merge_budget.depth -= 1;
    state.on_merge_path[source] = false;
}

/// The colocations of `source` in one direction. Cached, because they are needed often and do not change during
/// placement.
fn cached_colocations(
    world: &Assignment<'_>,
    state: &mut AssignState,
    source: ResourceIdx,
    direction: ColocationDirection,
) -> Arc<[usize]> {
    let cached = state.colocation_cache.entry((source, direction)).or_insert_with(|| {
        let scores = match direction {
            ColocationDirection::Dependents => colocs_as_primary(world, source),
            ColocationDirection::Primaries => colocs_as_dependent(world, source),
        };
        scores.into()
    });
    Arc::clone(cached)
}

/// Adds to each candidate node the best score of `source` on a matching node, scaled by the score factor.
fn add_matching_scores(
    world: &Assignment<'_>,
    state: &AssignState,
    source: ResourceIdx,
    scores: &mut Scores,
    params: MergeParams<'_>,
) {
    // A clone needs several nodes, so it is never treated as having only one node left.
    let has_one_node = params.score_factor < 0.0
        && !world.rscs[source].is_clone()
        && has_single_candidate(&world.placement[source].scores);
    let add = |nid: NodeIdx, cand: &mut NodeScore| {
        if !cand.is_candidate || cand.score == OUTWEIGHED_SCORE {
            return;
        }
        let score = best_matching_score(world, source, params.coloc, nid);
        if params.score_factor < 0.0 && score < 0 && !has_one_node {
            // Anti-colocation ignores the other resource's negative scores, unless that resource has only one node
            // left.
            return;
        }
        let new = sum(scale_score(params.score_factor, score), cand.score);
        if params.keep_positive && new < 0 && cand.score > 0 {
            cand.score = OUTWEIGHED_SCORE;
        } else if params.keep_positive && new < 0 && cand.score == 0 {
            // Negative preferences of other resources alone do not ban a clone from a node.
        } else {
            cand.score = new;
        }
    };
    match &state.shortlist {
        Some(shortlist) => scores.update(&shortlist.nodes, add),
        None => scores.all_mut().enumerate_mut().for_each(|(nid, cand)| add(nid, cand)),
    }
}

/// Scales and rounds a score, but never to zero, so that small preferences are not lost.
fn scale_score(factor: f32, score: i32) -> i32 {
    let product = factor * score as f32;
    let rounded = if product < 0.0 { product - 0.5 } else { product + 0.5 } as i32;
    if rounded != 0 || score == 0 {
        rounded
    } else if factor > 0.0 {
        1
    } else if factor < 0.0 {
        -1
    } else {
        0
    }
}

/// Whether exactly one candidate node has a non-negative score.
fn has_single_candidate(allowed: &Scores) -> bool {
    allowed.iter().filter(|c| c.is_candidate && c.score >= 0).count() == 1
}

fn best_matching_score(
    world: &Assignment<'_>,
    source: ResourceIdx,
    coloc: Option<&Coloc>,
    nid: NodeIdx,
) -> i32 {
    let allowed = &world.placement[source].scores;
    let score_on = |n: NodeIdx| {
        if allowed[n].is_candidate && is_node_usable(world, n) { allowed[n].score } else { -INF }
    };
    if coloc.is_none_or(|c| c.node_attribute.is_none()) {
        return score_on(nid);
    }
    allowed.ids().filter(|&n| nodes_match(world, coloc, n, nid)).map(score_on).max().unwrap_or(-INF)
}
