//! The integration tests of `rota-cli`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod commands;
mod compat;
mod compat_live;
mod daemon_startup;
mod desired_state;
mod fixture;
mod fuzz;
mod hosts;
mod input_handling;
mod live;
mod module_layers;
mod pcs;
mod placement_explanations;
mod random;
mod recipes;
mod reference_docs;
mod sandbox;
mod topologies;
mod topology_install;
