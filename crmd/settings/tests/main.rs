//! The integration tests of `rota-settings`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod drop_ins;
mod files;
