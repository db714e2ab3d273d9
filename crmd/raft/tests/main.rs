//! The integration tests of `rota-raft`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod invalid_messages;
mod raft_scenarios;
mod random_faults;
mod sim_cluster;
