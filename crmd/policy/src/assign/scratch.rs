//! What is kept while resources choose, and is of no use afterwards.

use crate::assign::Assignment;
use crate::model::{Nid, Rid, Table};

/// Whose wishes are followed further.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Toward {
    /// Those who depend on the one whose wishes are added.
    Dependents,
    /// Those on whom it depends itself.
    Primaries,
}

/// What is left of the bounds of one go.
#[derive(Clone, Copy, Default)]
pub(crate) struct Walk {
    /// How many more wishes may be asked for.
    pub steps_left: u32,
    /// How far from the beginning it has come.
    pub hops: u32,
    /// How far it may go.
    pub hops_max: u32,
}

/// State of the assignment beside the world.
#[derive(Default)]
pub(crate) struct Assign {
    /// Lines of the score table, if wanted.
    pub trace: Option<Vec<String>>,
    /// Instances counted per clone and node.
    pub counts: rustc_hash::FxHashMap<(Rid, Nid), usize>,
    /// The only nodes that the instance being placed can choose; none means all.
    pub shortlist: Option<Vec<Nid>>,
    /// Guard against circles among colocations.
    pub merging: Table<Rid, bool>,
    /// Mandatory colocations that were passed over in a circle.
    pub unheard: Vec<Unheard>,
    /// What is left of the bounds within which wishes are followed.
    pub walk: Walk,
    /// Resources to which others are tied in more ways than can be followed.
    pub crowded: Table<Rid, bool>,
    /// The colocations along which wishes are followed, as far as they were asked for.
    pub tied: rustc_hash::FxHashMap<(Rid, Toward), std::sync::Arc<[usize]>>,
    /// What is left of each node's capacity (index as in the node table).
    pub capacity: Table<Nid, Vec<(rota_cib::Text, i64)>>,
    /// All nodes, in the order in which their capacities are compared; see `sort::line_up`.
    pub line_up: Vec<Nid>,
}

impl Assign {
    /// Writes down the scores of a resource as they are now.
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
