//! The integration tests of `rota-cli`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

#[path = "commands.rs"]
mod command_grammar;
// The crate has no library, so the tests of the grammar compile its source.
#[path = "../src/commands/mod.rs"]
mod commands;
mod compat;
mod compat_live;
mod hosts;
mod live;
mod pcs;
mod recipes;
mod sandbox;
mod starts;
mod topologies;
mod why;
