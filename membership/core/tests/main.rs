//! The integration tests of `rota-membership`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod duplicate_boots;
mod pair_model;
mod random_faults;
mod selection;
mod simulation;
mod stale_heartbeats;
mod stories;
mod survival_model;
mod voters;
