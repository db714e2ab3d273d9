//! Why there is no node for a resource.

use smol_str::format_smolstr;

use super::reason::{PlacementFactor, Reason};
use super::score_factors;
use crate::assign::Assignment;
use crate::model::{NodeIdx, NodeType, ResourceIdx};

/// The decisive reason on each node for a resource that cannot run anywhere.
pub(super) fn why_unassigned(world: &Assignment<'_>, rid: ResourceIdx) -> Reason {
    if world.placement[rid].has_partial_scores {
        world.lacks_scores.set(true);
    }
    let reason_on = |nid: NodeIdx| {
        let (node, cand) = (&world.nodes[nid], world.placement[rid].scores[nid]);
        let open = cand.effective() >= 0 && crate::assign::is_node_usable(world, nid);
        if node.kind == NodeType::Ping || open {
            return None;
        }
        let facts = score_factors::score_factors_on_node(world, rid, nid);
        let against = |f: &&PlacementFactor| f.score.is_some_and(|s| s < 0);
        let fact = facts
            .iter()
            .find(|f| score_factors::is_ban(f))
            .or_else(|| facts.iter().find(against))?;
        match fact.reason {
            // The text of a node state reason already names the node.
            Reason::Node { .. } => Some(fact.text.as_str().into()),
            _ => Some(format_smolstr!("{}: {}", node.name, fact.text)),
        }
    };
    Reason::NoNode { nodes: world.nodes.ids().filter_map(reason_on).collect() }
}
