//! Why there is no node for a resource.

use rota_cib::Text;
use smol_str::format_smolstr;

use super::reason::{PlacementFactor, Reason};
use super::render::RenderContext;
use super::{resource_wide, score_factors};
use crate::assign::{Assignment, colocs_as_dependent};
use crate::model::{NodeIdx, NodeType, ResourceIdx};
use crate::score::INF;

/// Why a resource cannot run anywhere: the resource that it depends on, or the decisive reason on each node.
pub(super) fn why_unassigned(world: &Assignment<'_>, rid: ResourceIdx) -> Reason {
    match missing_dependency(world, rid) {
        Some(fact) => fact.reason,
        None => Reason::NoNode { nodes: reasons_by_node(world, rid) },
    }
}

/// The first resource in a chain of mandatory colocations that has no node either, with its remedy.
pub(super) fn missing_dependency(
    world: &Assignment<'_>,
    rid: ResourceIdx,
) -> Option<PlacementFactor> {
    let mut root = unassigned_primary(world, rid)?;
    let mut seen = vec![rid];
    let cause = loop {
        let own = resource_wide::factors(world, root).into_iter().next();
        match unassigned_primary(world, root).filter(|_| own.is_none()) {
            Some(_) if seen.contains(&root) => return None,
            Some(next) => seen.push(std::mem::replace(&mut root, next)),
            None => break own,
        }
    };
    let id = &world.rscs[root].conf_id;
    let words = match cause.as_ref().map(|it| (&it.reason, &it.text)) {
        Some((Reason::Disabled { .. }, _)) => {
            format_smolstr!("it depends on {id}, which is disabled")
        }
        Some((_, text)) => format_smolstr!("it depends on {id}, which cannot run: {text}"),
        None => format_smolstr!("it depends on {id}, which no node can run"),
    };
    let command = cause.and_then(|it| it.command).or(Some(format!("rota resource why {id}")));
    let context = RenderContext { resource: id, node: "" };
    Some(PlacementFactor {
        command,
        ..PlacementFactor::new(Reason::Other { words }, None, context)
    })
}

fn unassigned_primary(world: &Assignment<'_>, rid: ResourceIdx) -> Option<ResourceIdx> {
    colocs_as_dependent(world, rid).into_iter().find_map(|index| {
        let colocation = &world.constraints.colocations[index];
        let leaves = world.leaves(colocation.primary);
        let is_missing = colocation.score >= INF
            && colocation.dependent_role.is_none()
            && leaves.iter().all(|&leaf| world.placement[leaf].assigned.is_none());
        leaves.first().copied().filter(|_| is_missing)
    })
}

/// The decisive reason on each node. Nodes with the same reason share one entry.
fn reasons_by_node(world: &Assignment<'_>, rid: ResourceIdx) -> Vec<Text> {
    if world.placement[rid].has_partial_scores {
        world.lacks_scores.set(true);
    }
    let mut reasons: Vec<(Vec<&str>, String)> = Vec::new();
    for nid in world.nodes.ids() {
        let Some(fact) = decisive_factor(world, rid, nid) else { continue };
        let name = world.nodes[nid].name.as_str();
        match (&fact.reason, reasons.iter().position(|(_, text)| *text == fact.text)) {
            // The text of a node state reason already names the node.
            (Reason::Node { .. }, _) => reasons.push((Vec::new(), fact.text)),
            (_, Some(same)) => reasons[same].0.push(name),
            (_, None) => reasons.push((vec![name], fact.text)),
        }
    }
    let render = |(nodes, text): (Vec<&str>, String)| match nodes.is_empty() {
        true => text.into(),
        false => format_smolstr!("{}: {text}", nodes.join(", ")),
    };
    reasons.into_iter().map(render).collect()
}

fn decisive_factor(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
) -> Option<PlacementFactor> {
    let is_open = world.placement[rid].scores[nid].effective() >= 0
        && crate::assign::is_node_usable(world, nid);
    if world.nodes[nid].kind == NodeType::Ping || is_open {
        return None;
    }
    let mut facts = score_factors::score_factors_on_node(world, rid, nid);
    let is_against = |fact: &PlacementFactor| fact.score.is_some_and(|score| score < 0);
    let at =
        facts.iter().position(score_factors::is_ban).or_else(|| facts.iter().position(is_against));
    Some(facts.swap_remove(at?))
}
