//! Tables with typed indices, so that a node index cannot be used to look up a resource.

use std::marker::PhantomData;
use std::ops::{Index, IndexMut};

/// The index of a row in a [`Table`].
pub(crate) trait TableIndex: Copy {
    /// Creates an index from a row's position.
    fn from_usize(index: usize) -> Self;
    /// The position of the row.
    fn as_usize(self) -> usize;
}

/// Declares a kind of [`TableIndex`].
macro_rules! id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub(crate) struct $name(usize);

        impl $crate::model::TableIndex for $name {
            fn from_usize(index: usize) -> Self {
                Self(index)
            }
            fn as_usize(self) -> usize {
                self.0
            }
        }
    };
}
pub(crate) use id;

id! {
    /// The index of a node.
    NodeIdx
}

id! {
    /// The index of a resource of any kind. Each instance has its own.
    ResourceIdx
}

/// A vector with a typed index. It is append-only, so indices stay valid.
#[derive(Clone, Debug)]
pub(crate) struct Table<I, T> {
    /// The rows in index order.
    rows: Vec<T>,
    /// The index type.
    id: PhantomData<I>,
}

impl<I: TableIndex, T> Table<I, T> {
    /// The index that the next row will get.
    pub fn next_id(&self) -> I {
        I::from_usize(self.rows.len())
    }

    /// Reserves capacity for `additional` rows.
    pub fn reserve(&mut self, additional: usize) {
        self.rows.reserve(additional);
    }

    /// Adds a row.
    pub fn push(&mut self, row: T) -> I {
        let id = self.next_id();
        self.rows.push(row);
        id
    }

    /// The indices of the current rows. The iterator does not borrow the table.
    pub fn ids(&self) -> impl DoubleEndedIterator<Item = I> + Clone + use<I, T> {
        (0..self.rows.len()).map(I::from_usize)
    }

    /// Iterates over the rows in index order.
    pub fn iter(&self) -> std::slice::Iter<'_, T> {
        self.rows.iter()
    }

    /// Iterates mutably over the rows.
    pub fn iter_mut(&mut self) -> std::slice::IterMut<'_, T> {
        self.rows.iter_mut()
    }

    /// The rows with their indices.
    pub fn enumerate(&self) -> impl Iterator<Item = (I, &T)> {
        self.ids().zip(&self.rows)
    }

    /// Iterates mutably over the rows with their indices.
    pub fn enumerate_mut(&mut self) -> impl Iterator<Item = (I, &mut T)> {
        self.ids().zip(&mut self.rows)
    }

    /// Maps each row into a new table with the same indices.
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

impl<I: TableIndex, T> Index<I> for Table<I, T> {
    type Output = T;

    fn index(&self, id: I) -> &T {
        &self.rows[id.as_usize()]
    }
}

impl<I: TableIndex, T> IndexMut<I> for Table<I, T> {
    fn index_mut(&mut self, id: I) -> &mut T {
        &mut self.rows[id.as_usize()]
    }
}
