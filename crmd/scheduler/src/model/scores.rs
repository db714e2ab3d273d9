//! The scores of one resource on all nodes.

use std::ops::{Index, IndexMut};
use std::rc::Rc;

use super::{NodeIdx, NodeScore, Table};
use crate::score::INF;

/// The largest number of nodes that [`Scores::update`] overrides. Every look-up searches the overrides.
const OVERRIDES_MAX: usize = 16;

/// A resource's score on each node.
///
/// The instances of a clone usually differ only on the node that each runs on. They therefore share one table, or a
/// clone on thousands of nodes would need millions of scores.
#[derive(Clone, Debug, Default)]
pub(crate) struct Scores {
    shared_table: Rc<Table<NodeIdx, NodeScore>>,
    /// This resource's own scores on a few nodes, which override those in `shared_table`.
    overrides: Vec<(NodeIdx, NodeScore)>,
}

impl Scores {
    /// The indices of all nodes.
    pub fn ids(&self) -> impl DoubleEndedIterator<Item = NodeIdx> + Clone + use<> {
        self.shared_table.ids()
    }

    /// The scores with their nodes.
    pub fn enumerate(&self) -> impl Iterator<Item = (NodeIdx, &NodeScore)> {
        self.ids().map(|nid| (nid, &self[nid]))
    }

    /// The score on each node, in node order.
    pub fn iter(&self) -> impl Iterator<Item = &NodeScore> {
        self.ids().map(|nid| &self[nid])
    }

    /// Mutable access to all scores. Copies the table if it is shared.
    pub fn all_mut(&mut self) -> &mut Table<NodeIdx, NodeScore> {
        let table = Rc::make_mut(&mut self.shared_table);
        for (nid, cand) in std::mem::take(&mut self.overrides) {
            table[nid] = cand;
        }
        table
    }

    /// Changes the scores on some nodes. If they are few, a shared table stays shared.
    pub fn update(&mut self, nodes: &[NodeIdx], change: impl Fn(NodeIdx, &mut NodeScore)) {
        if nodes.len() <= OVERRIDES_MAX && Rc::strong_count(&self.shared_table) > 1 {
            nodes.iter().for_each(|&nid| change(nid, self.override_mut(nid)));
        } else {
            let table = self.all_mut();
            nodes.iter().for_each(|&nid| change(nid, &mut table[nid]));
        }
    }

    /// Sets the score to -INFINITY on those of `nodes` that are candidates.
    pub fn ban(&mut self, nodes: &[NodeIdx]) {
        self.update(nodes, |_, cand| {
            if cand.is_candidate {
                cand.score = -INF;
            }
        });
    }

    fn override_mut(&mut self, nid: NodeIdx) -> &mut NodeScore {
        let at = self.overrides.iter().position(|(own, _)| *own == nid).unwrap_or_else(|| {
            self.overrides.push((nid, self.shared_table[nid]));
            self.overrides.len() - 1
        });
        &mut self.overrides[at].1
    }

    /// The shared table without the overrides.
    pub fn without_override(&self) -> Self {
        Self { shared_table: Rc::clone(&self.shared_table), overrides: Vec::new() }
    }

    /// The nodes on which `self` and `other` can differ; `None` if they do not share a score table.
    pub fn differing_nodes<'s>(&'s self, other: &'s Self) -> Option<impl Iterator<Item = NodeIdx>> {
        let own = self.overrides.iter().chain(&other.overrides).map(|(nid, _)| *nid);
        Rc::ptr_eq(&self.shared_table, &other.shared_table).then_some(own)
    }

    /// Whether `self` and `other` share a table and their overrides, which proves them equal without a full comparison.
    pub fn is_copy_of(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.shared_table, &other.shared_table) && self.overrides == other.overrides
    }
}

impl From<Table<NodeIdx, NodeScore>> for Scores {
    fn from(table: Table<NodeIdx, NodeScore>) -> Self {
        Self { shared_table: Rc::new(table), overrides: Vec::new() }
    }
}

impl Index<NodeIdx> for Scores {
    type Output = NodeScore;

    fn index(&self, nid: NodeIdx) -> &NodeScore {
        for (own, cand) in &self.overrides {
            if *own == nid {
                return cand;
            }
        }
        &self.shared_table[nid]
    }
}

impl IndexMut<NodeIdx> for Scores {
    fn index_mut(&mut self, nid: NodeIdx) -> &mut NodeScore {
        if Rc::strong_count(&self.shared_table) > 1
            && self.overrides.iter().all(|(own, _)| *own == nid)
        {
            return self.override_mut(nid);
        }
        &mut self.all_mut()[nid]
    }
}

/// Applies one score change to many resources. Consecutive resources that shared a table also share the result.
pub(crate) struct BulkScoreUpdate<F> {
    change: F,
    /// The last shared score table before and after the change.
    cached_result: Option<(Scores, Scores)>,
}

impl<F: Fn(&mut Table<NodeIdx, NodeScore>)> BulkScoreUpdate<F> {
    /// Creates a bulk update. `change` must depend only on the score table, because its result is cached.
    pub const fn new(change: F) -> Self {
        Self { change, cached_result: None }
    }

    /// Changes the scores of one resource.
    pub fn apply(&mut self, scores: &mut Scores) {
        match &self.cached_result {
            Some((before, after)) if scores.overrides.is_empty() && before.is_copy_of(scores) => {
                scores.clone_from(after)
            }
            _ => {
                let before = (Rc::strong_count(&scores.shared_table) > 1).then(|| scores.clone());
                (self.change)(scores.all_mut());
                self.cached_result = before.map(|before| (before, scores.clone()));
            }
        }
    }
}
