//! The integration tests of `rota-eyes`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod alerts;
mod history;
mod small;
