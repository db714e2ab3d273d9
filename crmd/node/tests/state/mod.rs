//! How entries are applied to the cluster state, with one test per rule.

mod cost;
mod finalized;
mod keys;
mod levels;
mod listed;
mod lives;
mod log;
mod members;
mod private;
mod proposals;
mod roles;
mod spared;
mod unseen;
mod witnesses;
