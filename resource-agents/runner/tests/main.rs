//! The integration tests of `rota-runner`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod common;
mod contract;
mod environment;
mod real_agents;
mod reload;
mod restart;
mod units;
