//! The integration tests of `rota-policy`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod corpus;
mod crowds;
mod explain;
mod failures;
mod fields;
mod large_clones;
mod migration;
mod notify;
mod openstack;
mod promoted;
mod reads;
mod time;
mod unproven;
mod values;
