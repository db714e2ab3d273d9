//! The integration tests of `rota-cli`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod commands;
mod compat;
mod compat_live;
mod fixture;
mod fuzz;
mod hosts;
mod inputs;
mod layers;
mod live;
mod pcs;
mod random;
mod recipes;
mod reference;
mod sandbox;
mod starts;
mod topologies;
mod why;
