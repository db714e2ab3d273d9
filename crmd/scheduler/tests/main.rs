//! The integration tests of `rota-scheduler`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod address_preference;
mod corpus;
mod demands;
mod dense_colocations;
mod explain;
mod failures;
mod graph_and_checker;
mod implicit_orderings;
mod large_clones;
mod lost_links;
mod migration;
mod multiple_active;
mod no_fence_device;
mod notify;
mod openstack;
mod option_values;
mod promotion;
mod recheck_time;
mod relevant_attributes;
mod remote_secrets;
