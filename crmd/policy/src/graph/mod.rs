//! What will happen, as a graph for the executor and as lines for people.

pub mod agents;
pub(crate) mod circles;

pub(crate) mod emit;
pub(crate) mod notify_lists;
pub(crate) mod recovery;
pub(crate) mod sequence;
pub(crate) mod summary;
pub(crate) mod units;
