//! The integration tests of `rota-policy-fuzz`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod admission;
mod graphs;
mod seeds;
