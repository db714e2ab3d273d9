//! The scores of one resource on all nodes.

use std::ops::{Index, IndexMut};
use std::rc::Rc;

use super::{NodeIdx, NodeScore, Table};

/// A resource's score on each node.
///
/// The instances of a clone usually differ only on the node that each runs on. They therefore share one table, or a
/// clone on thousands of nodes would need millions of scores.
#[derive(Clone, Debug, Default)]
pub(crate) struct Scores {
    shared_table: Rc<Table<NodeIdx, NodeScore>>,
    /// This resource's own score on one node, which overrides the score in `shared_table`.
    node_override: Option<(NodeIdx, NodeScore)>,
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
        if let Some((nid, cand)) = self.node_override.take() {
            table[nid] = cand;
        }
        table
    }

    /// The shared table without the override.
    pub fn without_override(&self) -> Self {
        Self { shared_table: Rc::clone(&self.shared_table), node_override: None }
    }

    /// The nodes on which `self` and `other` can differ; `None` if they do not share a score table.
    pub fn differing_nodes(&self, other: &Self) -> Option<impl Iterator<Item = NodeIdx> + use<>> {
        let own =
            [self.node_override, other.node_override].into_iter().flatten().map(|(nid, _)| nid);
        Rc::ptr_eq(&self.shared_table, &other.shared_table).then_some(own)
    }

    /// Whether `self` and `other` share a table and have no overrides, which proves them equal without a comparison.
    pub fn is_copy_of(&self, other: &Self) -> bool {
        self.differing_nodes(other).is_some_and(|mut nodes| nodes.next().is_none())
    }
}

impl From<Table<NodeIdx, NodeScore>> for Scores {
    fn from(table: Table<NodeIdx, NodeScore>) -> Self {
        Self { shared_table: Rc::new(table), node_override: None }
    }
}

impl Index<NodeIdx> for Scores {
    type Output = NodeScore;

    fn index(&self, nid: NodeIdx) -> &NodeScore {
        match &self.node_override {
            Some((own, cand)) if *own == nid => cand,
            _ => &self.shared_table[nid],
        }
    }
}

impl IndexMut<NodeIdx> for Scores {
    fn index_mut(&mut self, nid: NodeIdx) -> &mut NodeScore {
        if Rc::strong_count(&self.shared_table) > 1
            && self.node_override.is_none_or(|(own, _)| own == nid)
        {
            return &mut self.node_override.get_or_insert((nid, self.shared_table[nid])).1;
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
            Some((before, after)) if before.is_copy_of(scores) => scores.clone_from(after),
            _ => {
                let before = (Rc::strong_count(&scores.shared_table) > 1).then(|| scores.clone());
                (self.change)(scores.all_mut());
                self.cached_result = before.map(|before| (before, scores.clone()));
            }
        }
    }
}
