//! How entries are applied to the cluster state, with one test per rule.

mod deleted_history;
mod double_promotion;

mod fencing_exemptions;
pub mod fixture;
mod host_lists;
mod incarnations;
mod keys_and_links;
mod members;
mod power_state;
mod private_attributes;
mod proposals;
mod verdicts;
mod witnesses;
