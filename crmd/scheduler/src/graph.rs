//! Scheduler output: the transition graph and its text summary.

pub mod agent_params;
pub(crate) mod cycles;

pub(crate) mod action_order;
pub(crate) mod atomic_units;
pub(crate) mod emit;
pub(crate) mod notify_lists;
pub(crate) mod recovery;
pub(crate) mod summary;
