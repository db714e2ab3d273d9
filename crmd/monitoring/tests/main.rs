//! The integration tests of `rota-monitoring`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod alerts;
mod metrics;
mod web;
