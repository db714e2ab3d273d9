//! The integration tests of `rota-runner`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod agent_execution;
mod common;
mod environment;
mod real_agents;
mod real_systemd;
mod reload;
mod restart;
mod secrets;
mod systemd_units;
