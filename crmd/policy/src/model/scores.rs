//! The scores of one resource on all nodes.

use std::ops::{Index, IndexMut};
use std::rc::Rc;

use super::{Cand, Nid, Table};

/// A resource's score on each node.
///
/// The instances of a clone usually differ only on the node that each runs on. They therefore share one table, or a
/// clone on thousands of nodes would need millions of scores.
#[derive(Clone, Debug, Default)]
pub(crate) struct Scores {
    shared: Rc<Table<Nid, Cand>>,
    /// Overrides one row of `shared`.
    own: Option<(Nid, Cand)>,
}

impl Scores {
    /// The nodes.
    pub fn ids(&self) -> impl DoubleEndedIterator<Item = Nid> + Clone + use<> {
        self.shared.ids()
    }

    /// The scores with their nodes.
    pub fn each(&self) -> impl Iterator<Item = (Nid, &Cand)> {
        self.ids().map(|nid| (nid, &self[nid]))
    }

    /// The scores.
    pub fn iter(&self) -> impl Iterator<Item = &Cand> {
        self.ids().map(|nid| &self[nid])
    }

    /// Mutable access to all scores. Copies the table if it is shared.
    pub fn all_mut(&mut self) -> &mut Table<Nid, Cand> {
        let table = Rc::make_mut(&mut self.shared);
        if let Some((nid, cand)) = self.own.take() {
            table[nid] = cand;
        }
        table
    }

    /// The shared table without the override.
    pub fn common(&self) -> Self {
        Self { shared: Rc::clone(&self.shared), own: None }
    }

    /// The nodes on which the two can differ, if they share their table.
    pub fn differences(&self, other: &Self) -> Option<impl Iterator<Item = Nid> + use<>> {
        let own = [self.own, other.own].into_iter().flatten().map(|(nid, _)| nid);
        Rc::ptr_eq(&self.shared, &other.shared).then_some(own)
    }

    /// Whether the two are known to be equal without a comparison of their scores.
    pub fn is_copy_of(&self, other: &Self) -> bool {
        self.differences(other).is_some_and(|mut nodes| nodes.next().is_none())
    }
}

impl From<Table<Nid, Cand>> for Scores {
    fn from(table: Table<Nid, Cand>) -> Self {
        Self { shared: Rc::new(table), own: None }
    }
}

impl Index<Nid> for Scores {
    type Output = Cand;

    fn index(&self, nid: Nid) -> &Cand {
        match &self.own {
            Some((own, cand)) if *own == nid => cand,
            _ => &self.shared[nid],
        }
    }
}

impl IndexMut<Nid> for Scores {
    fn index_mut(&mut self, nid: Nid) -> &mut Cand {
        if Rc::strong_count(&self.shared) > 1 && self.own.is_none_or(|(own, _)| own == nid) {
            return &mut self.own.get_or_insert((nid, self.shared[nid])).1;
        }
        &mut self.all_mut()[nid]
    }
}

/// Makes one change to many resources. Consecutive ones that shared a table also share the result.
pub(crate) struct BulkChange<F> {
    change: F,
    /// The last input and its result.
    last: Option<(Scores, Scores)>,
}

impl<F: Fn(&mut Table<Nid, Cand>)> BulkChange<F> {
    /// `change` must depend only on the table.
    pub const fn new(change: F) -> Self {
        Self { change, last: None }
    }

    /// Changes the scores of one resource.
    pub fn apply(&mut self, scores: &mut Scores) {
        match &self.last {
            Some((before, after)) if before.is_copy_of(scores) => scores.clone_from(after),
            _ => {
                let before = (Rc::strong_count(&scores.shared) > 1).then(|| scores.clone());
                (self.change)(scores.all_mut());
                self.last = before.map(|before| (before, scores.clone()));
            }
        }
    }
}
