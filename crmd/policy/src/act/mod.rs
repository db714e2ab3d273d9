//! What must be done, and in which order: actions with their consequences for each other.
//!
//! `actions` holds them and follows the consequences; `create`, `recurring`, `probe`, `changes`,
//! `fence`, `notify`, `migrate` make them, each for its subject; `order`, `remote` and `bundle` tie
//! those of different resources together.

pub(crate) mod actions;
pub(crate) mod bundle;
pub(crate) mod changes;
pub(crate) mod chores;
pub(crate) mod create;
pub(crate) mod fence;
pub(crate) mod migrate;
pub(crate) mod notify;
pub(crate) mod order;
mod places;
pub(crate) mod probe;
pub(crate) mod recurring;
pub(crate) mod remote;
