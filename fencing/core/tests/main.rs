//! The integration tests of `rota-fencing`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod common;
mod coverage;
mod gate_model;
mod job_scenarios;
mod multi_host;
mod special_agents;
mod state_graph;
mod verdict_properties;
mod wrong_target;
