//! Temporary state used during placement.

use super::ranking::Shortlist;
use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx, Table};

/// The direction in which colocations are followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ColocationDirection {
    /// From a resource to its dependents.
    Dependents,
    /// From a resource to its primaries.
    Primaries,
}

/// The limits of one merge of colocation preferences.
#[derive(Clone, Copy, Default)]
pub(crate) struct MergeBudget {
    /// How many more resources may be visited.
    pub steps_left: u32,
    /// The number of colocations followed on the current merge path.
    pub depth: u32,
    /// The maximum number of colocations to follow on one merge path.
    pub depth_max: u32,
}

/// The nodes on which colocations and utilization are applied to the instances of a large clone. The placement is the
/// same either way.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum ScoreScope {
    /// Every node, which takes quadratic time.
    #[default]
    AllNodes,
    /// Only the nodes that decide the placement.
    Shortlist,
}

/// Working state of the placement.
#[derive(Default)]
pub(crate) struct AssignState {
    /// Lines of the score table, if wanted.
    pub score_lines: Option<Vec<String>>,
    /// Which scores of clone instances are needed.
    pub scope: ScoreScope,
    /// The number of assigned instances of each clone on each node.
    pub instance_counts: rustc_hash::FxHashMap<(ResourceIdx, NodeIdx), usize>,
    /// The only nodes that the instance being placed can choose; none means all.
    pub shortlist: Option<Shortlist>,
    /// Resources on the current merge path, to detect colocation cycles.
    pub on_merge_path: Table<ResourceIdx, bool>,
    /// Mandatory colocations that were skipped because of a cycle.
    pub unapplied_colocations: Vec<UnappliedColocation>,
    /// The limits of the current merge.
    pub merge_budget: MergeBudget,
    /// Resources with too many colocation paths to follow them all.
    pub exceeds_merge_budget: Table<ResourceIdx, bool>,
    /// Cached colocations by resource and direction.
    pub colocation_cache:
        rustc_hash::FxHashMap<(ResourceIdx, ColocationDirection), std::sync::Arc<[usize]>>,
    /// Each node's remaining capacity, by utilization attribute.
    pub free_capacity: Table<NodeIdx, Vec<(rota_cib::Text, i64)>>,
    /// All nodes, in the order in which their capacities are compared; see `sort::nodes_in_hash_order`.
    pub node_order: Vec<NodeIdx>,
}

impl AssignState {
    /// Adds a resource's current scores to the score table.
    pub fn report_scores(&mut self, world: &Assignment<'_>, stage: &str, rid: ResourceIdx) {
        let Some(trace) = &mut self.score_lines else { return };
        let rsc = &world.rscs[rid];
        if rsc.orphan {
            return;
        }
        for (nid, cand) in world.placement[rid].scores.enumerate() {
            if cand.is_candidate {
                trace.push(format!(
                    "{stage}: {} allocation score on {}: {}",
                    rsc.id,
                    world.nodes[nid].name,
                    crate::score::format_score(cand.score)
                ));
            }
        }
    }

    /// Adds a line to the score table.
    pub fn push_score_line(&mut self, text: impl FnOnce() -> String) {
        if let Some(trace) = &mut self.score_lines {
            trace.push(text());
        }
    }
}

/// A mandatory colocation that a primitive could not follow, since its primary had no node yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct UnappliedColocation {
    /// The dependent primitive that was placed without the colocation.
    pub dependent: ResourceIdx,
    /// The colocation, by index.
    pub coloc: usize,
}
