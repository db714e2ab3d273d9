//! The integration tests of `rota-cli`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod commands;
mod compat;
mod desired_state;
mod fuzz;
mod input_handling;
mod pcs;
mod placement_explanations;
mod recipes;
mod reference_docs;
mod topologies;
mod topology_install;
