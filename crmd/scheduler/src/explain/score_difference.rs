//! Explains the difference between a resource's scores on two nodes.

use rota_cib::Text;
use smol_str::format_smolstr;

use super::reason::{PlacementFactor, Reason};
use super::resource_wide::render_context;
use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};

/// The maximum number of differences reported per node.
const DIFFERENCES_MAX: usize = 4;

/// Whether two placement factors on different nodes come from the same constraint or setting.
fn has_same_source(a: &PlacementFactor, b: &PlacementFactor) -> bool {
    match (&a.reason, &b.reason) {
        (Reason::Colocation { constraint: x, .. }, Reason::Colocation { constraint: y, .. }) => {
            x == y
        }
        (x, y) => x == y,
    }
}

/// Explains why `to` scores higher than `from`. `facts` returns the contributions on a node.
pub(super) fn explain_difference(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    from: NodeIdx,
    to: NodeIdx,
    facts: impl Fn(NodeIdx) -> Vec<PlacementFactor>,
) -> Option<PlacementFactor> {
    if from == to {
        return None;
    }
    let score = |nid: NodeIdx| world.placement[rid].scores[nid].effective();
    let name = |nid: NodeIdx| world.nodes[nid].name.clone();
    let (from_facts, to_facts) = (facts(from), facts(to));
    // Omit contributions that are equal on both nodes.
    let describe = |facts: &[PlacementFactor],
                    others: &[PlacementFactor],
                    wanted: fn(i32) -> bool,
                    at: Text|
     -> Vec<Text> {
        let common = |f: &PlacementFactor| {
            others.iter().any(|o| o.score == f.score && has_same_source(o, f))
        };
        let differs = facts.iter().filter(|f| f.score.is_some_and(wanted) && !common(f));
        differs.map(|f| format_smolstr!("{at}: {}", f.text)).take(DIFFERENCES_MAX).collect()
    };
    let mut by = describe(&to_facts, &from_facts, |s| s > 0, name(to));
    by.extend(describe(&from_facts, &to_facts, |s| s < 0, name(from)));
    let (score_from, score_to) = (score(from), score(to));
    let reason = Reason::Better { from: name(from), score_from, to: name(to), score_to, by };
    Some(PlacementFactor {
        decisive: true,
        ..PlacementFactor::new(reason, None, render_context(world, rid, from))
    })
}
