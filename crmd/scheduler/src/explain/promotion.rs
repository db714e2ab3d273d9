//! The contributions to an instance's promotion score.

use rota_cib::constraint::Role;
use smol_str::format_smolstr;

use super::reason::{PlacementFactor, Reason};
use super::resource_wide::render_context;
use super::score_factors::{location_reason, primary_node, role_of_primary};
use crate::assign::promote::awaited_primary;
use crate::assign::{Assignment, colocs_as_dependent, colocs_as_primary};
use crate::model::{NodeIdx, ResourceIdx};

/// The instance of `clone` that is, or contains, the primitive `leaf`.
pub(super) fn instance_of(
    world: &Assignment<'_>,
    clone: ResourceIdx,
    leaf: ResourceIdx,
) -> ResourceIdx {
    let mut at = leaf;
    while let Some(parent) = world.rscs[at].parent {
        if parent == clone {
            return at;
        }
        at = parent;
    }
    leaf
}

/// An instance's final promotion score; `None` if it cannot be promoted.
pub(super) fn final_score(
    world: &Assignment<'_>,
    clone: ResourceIdx,
    leaf: ResourceIdx,
) -> Option<i32> {
    let instance = instance_of(world, clone, leaf);
    let ranked = world.score_log.as_ref().and_then(|ledger| ledger.promotion_score(instance));
    ranked.or(world.placement[instance].promotion_score)
}

/// The contributions to the promotion score that are specific to the promoted role.
pub(super) fn promotion_factors(
    world: &Assignment<'_>,
    clone: ResourceIdx,
    leaf: ResourceIdx,
    nid: NodeIdx,
) -> Vec<PlacementFactor> {
    let mut facts = Vec::new();
    let mut push = |reason, score| {
        facts.push(PlacementFactor::new(reason, score, render_context(world, leaf, nid)))
    };
    let rsc = &world.rscs[leaf];
    let attribute = format_smolstr!("master-{}", rsc.conf_id);
    let value = world.nodes[nid].attributes.get(&attribute);
    match value.and_then(|value| crate::score::parse(value)) {
        Some(score) => push(Reason::Promotion { attribute }, Some(score)),
        None => {
            push(Reason::NoPromotionScore { clone: world.rscs[clone].conf_id.clone() }, Some(-1));
        }
    }
    if let Some(node) = awaited_primary(world, instance_of(world, clone, leaf), nid) {
        let words = format_smolstr!(
            "{node} was the primary, and may have acknowledged writes that this replica lacks"
        );
        push(Reason::Other { words }, Some(-crate::score::INF));
    }
    let host = world.host_of(nid);
    let bundle = world.rscs[clone].parent.filter(|&p| world.rscs[p].is_bundle());
    for location in &world.constraints.locations {
        let applies = location.rid == clone || Some(location.rid) == bundle;
        if location.role != Some(Role::Promoted) || !applies {
            continue;
        }
        let here = location
            .node_scores
            .iter()
            .filter(|(n, score)| (*n == host || *n == nid) && *score != 0);
        for &(_, score) in here {
            push(location_reason(world, location, score), Some(score));
        }
    }
    let owner = bundle.unwrap_or(clone);
    for i in colocs_as_dependent(world, owner) {
        let coloc = &world.constraints.colocations[i];
        if coloc.dependent_role != Some(Role::Promoted) {
            continue;
        }
        let place = primary_node(world, coloc, host);
        let here = place == Some(host);
        let score = match here {
            true => Some(coloc.score),
            false if coloc.score >= crate::score::INF => Some(-crate::score::INF),
            false => None,
        };
        let Some(score) = score else { continue };
        let (constraint, with) = (coloc.id.clone(), world.rscs[coloc.primary].id.clone());
        let with_node = place.map(|p| world.nodes[p].name.clone());
        let with_role = role_of_primary(world, coloc);
        push(
            Reason::Colocation { constraint, with, with_role, with_node, score: coloc.score },
            Some(score),
        );
    }
    for i in colocs_as_primary(world, owner) {
        let coloc = &world.constraints.colocations[i];
        if coloc.primary_role == Some(Role::Promoted) {
            let by = world.rscs[coloc.dependent].id.clone();
            push(Reason::WantedBy { constraint: coloc.id.clone(), by }, None);
        }
    }
    facts
}

/// Why another instance is promoted instead. `None` if no other is or may be promoted.
pub(super) fn why_outranked(
    world: &Assignment<'_>,
    clone: ResourceIdx,
    leaf: ResourceIdx,
) -> Option<Reason> {
    let rsc = &world.rscs[leaf];
    let is_in_doubt =
        |&other: &ResourceIdx| crate::assign::promotion_slots::may_be_promoted(world, other);
    if let Some(other) = world.leaves(clone).into_iter().find(is_in_doubt) {
        let other = &world.rscs[other];
        let (id, node) = (&other.conf_id, &world.nodes[*other.running_on.first()?].name);
        let text = format_smolstr!(
            "{id} on {node} may be promoted: its role is unknown, and the cluster will not stop it (fix it there, \
             then: rota resource cleanup {id} node={node})"
        );
        return Some(Reason::Other { words: text });
    }
    let winner = world.leaves(clone).into_iter().find(|&other| {
        let o = &world.rscs[other];
        other != leaf
            && o.conf_id == rsc.conf_id
            && world.placement[other].next_role == Some(Role::Promoted)
    })?;
    let name =
        |rid: ResourceIdx| world.placement[rid].assigned.map(|n| world.nodes[n].name.clone());
    if crate::assign::promote::has_failed_promotion(world, instance_of(world, clone, leaf)) {
        let consequence = format!("its promotion on {}: other actions come first", name(leaf)?);
        return Some(Reason::Failed { failure: None, consequence: consequence.into() });
    }
    let score = |rid: ResourceIdx| final_score(world, clone, rid).unwrap_or(-crate::score::INF);
    Some(Reason::BetterPromoted {
        clone: world.rscs[clone].conf_id.clone(),
        limit: world.rscs[clone].clone_conf().map_or(1, |c| c.promoted_max),
        from: name(leaf).unwrap_or_default(),
        score_from: score(leaf),
        to: name(winner)?,
        score_to: score(winner),
    })
}
