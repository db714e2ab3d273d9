//! Numbers of nodes and resources, and the tables that they are numbers in.
//!
//! Each kind of number has a type of its own: a node's cannot be looked up among resources.

use std::marker::PhantomData;
use std::ops::{Index, IndexMut};

/// The number of a row in a [`Table`].
pub(crate) trait Id: Copy {
    /// The number of the row at this place.
    fn at(place: usize) -> Self;
    /// The place of its row.
    fn place(self) -> usize;
}

/// Declares a kind of [`Id`].
macro_rules! id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub(crate) struct $name(usize);

        impl $crate::model::Id for $name {
            fn at(place: usize) -> Self {
                Self(place)
            }
            fn place(self) -> usize {
                self.0
            }
        }
    };
}
pub(crate) use id;

id! {
    /// A node.
    Nid
}

id! {
    /// A resource of any kind; each instance has its own.
    Rid
}

/// One row for each of something. Rows are added and never taken out, so that numbers stay good.
#[derive(Clone, Debug)]
pub(crate) struct Table<I, T> {
    /// The rows, by their place.
    rows: Vec<T>,
    /// What they are looked up by.
    id: PhantomData<I>,
}

impl<I: Id, T> Table<I, T> {
    /// The number that the next row will get.
    pub fn next_id(&self) -> I {
        I::at(self.rows.len())
    }

    /// Makes room for so many more rows.
    pub fn reserve(&mut self, more: usize) {
        self.rows.reserve(more);
    }

    /// Adds a row.
    pub fn push(&mut self, row: T) -> I {
        let id = self.next_id();
        self.rows.push(row);
        id
    }

    /// The numbers of the rows that there are now; the table may be changed meanwhile.
    pub fn ids(&self) -> impl DoubleEndedIterator<Item = I> + Clone + use<I, T> {
        (0..self.rows.len()).map(I::at)
    }

    /// The rows.
    pub fn iter(&self) -> std::slice::Iter<'_, T> {
        self.rows.iter()
    }

    /// The rows, to be changed.
    pub fn iter_mut(&mut self) -> std::slice::IterMut<'_, T> {
        self.rows.iter_mut()
    }

    /// The rows with their numbers.
    pub fn each(&self) -> impl Iterator<Item = (I, &T)> {
        self.ids().zip(&self.rows)
    }

    /// The rows with their numbers, to be changed.
    pub fn each_mut(&mut self) -> impl Iterator<Item = (I, &mut T)> {
        self.ids().zip(&mut self.rows)
    }

    /// A table with a row for each of these.
    pub fn map<U>(&self, row: impl FnMut(&T) -> U) -> Table<I, U> {
        self.rows.iter().map(row).collect()
    }
}

impl<I, T> Default for Table<I, T> {
    fn default() -> Self {
        Self { rows: Vec::new(), id: PhantomData }
    }
}

impl<I, T> FromIterator<T> for Table<I, T> {
    fn from_iter<R: IntoIterator<Item = T>>(rows: R) -> Self {
        Self { rows: rows.into_iter().collect(), id: PhantomData }
    }
}

impl<I: Id, T> Index<I> for Table<I, T> {
    type Output = T;

    fn index(&self, id: I) -> &T {
        &self.rows[id.place()]
    }
}

impl<I: Id, T> IndexMut<I> for Table<I, T> {
    fn index_mut(&mut self, id: I) -> &mut T {
        &mut self.rows[id.place()]
    }
}
