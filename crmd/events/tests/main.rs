//! The integration tests of `rota-events`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod alerts;
mod history;
#[path = "../../engine/tests/operations.rs"]
mod operations;
mod test_cluster;
