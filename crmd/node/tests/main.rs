//! The integration tests of `rota-node`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod alone;
mod dampened;
mod doors;
mod local;
mod planner;
mod refused;
mod relations;
mod remote_model;
mod shown;
mod state;
mod unchanged;
mod unreachable;
