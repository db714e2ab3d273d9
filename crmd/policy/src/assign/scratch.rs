//! Temporary state used during placement.

use crate::assign::Assignment;
use crate::model::{Nid, Rid, Table};

/// The direction in which colocations are followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Toward {
    /// From a resource to its dependents.
    Dependents,
    /// From a resource to its primaries.
    Primaries,
}

/// The limits of one merge of colocation preferences.
#[derive(Clone, Copy, Default)]
pub(crate) struct Walk {
    /// How many more resources may be visited.
    pub steps_left: u32,
    /// The current depth.
    pub hops: u32,
    /// The maximum depth.
    pub hops_max: u32,
}

/// Working state of the placement.
#[derive(Default)]
pub(crate) struct Assign {
    /// Lines of the score table, if wanted.
    pub trace: Option<Vec<String>>,
    /// Instances counted per clone and node.
    pub counts: rustc_hash::FxHashMap<(Rid, Nid), usize>,
    /// The only nodes that the instance being placed can choose; none means all.
    pub shortlist: Option<Vec<Nid>>,
    /// Resources on the current merge path, to detect colocation cycles.
    pub merging: Table<Rid, bool>,
    /// Mandatory colocations that were skipped because of a cycle.
    pub unheard: Vec<Unheard>,
    /// The limits of the current merge.
    pub walk: Walk,
    /// Resources with too many colocation paths to follow them all.
    pub crowded: Table<Rid, bool>,
    /// Cached colocations by resource and direction.
    pub tied: rustc_hash::FxHashMap<(Rid, Toward), std::sync::Arc<[usize]>>,
    /// What is left of each node's capacity (index as in the node table).
    pub capacity: Table<Nid, Vec<(rota_cib::Text, i64)>>,
    /// All nodes, in the order in which their capacities are compared; see `sort::line_up`.
    pub line_up: Vec<Nid>,
}

impl Assign {
    /// Adds a resource's current scores to the score table.
    pub fn show(&mut self, world: &Assignment<'_>, stage: &str, rid: Rid) {
        let Some(trace) = &mut self.trace else { return };
        let rsc = &world.rscs[rid];
        if rsc.orphan {
            return;
        }
        for (nid, cand) in world.choice[rid].allowed.each() {
            if cand.present {
                trace.push(format!(
                    "{stage}: {} allocation score on {}: {}",
                    rsc.id,
                    world.nodes[nid].name,
                    crate::score::text(cand.score)
                ));
            }
        }
    }

    /// Adds a line to the score table.
    pub fn line(&mut self, text: impl FnOnce() -> String) {
        if let Some(trace) = &mut self.trace {
            trace.push(text());
        }
    }
}

/// A mandatory colocation that a primitive could not follow, since its primary had no node yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Unheard {
    /// The primitive.
    pub dependent: Rid,
    /// The colocation, by index.
    pub coloc: usize,
}
