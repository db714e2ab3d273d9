//! What the cluster's state makes of entries: one test a rule.

mod cost;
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
