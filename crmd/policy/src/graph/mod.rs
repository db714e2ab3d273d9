//! Scheduler output: the transition graph and its text summary.

pub mod agents;
pub(crate) mod circles;

pub(crate) mod emit;
pub(crate) mod notify_lists;
pub(crate) mod recovery;
pub(crate) mod sequence;
pub(crate) mod summary;
pub(crate) mod units;
