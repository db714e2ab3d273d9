//! The integration tests of `rota-membership-net`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod crypto;
mod nodes;
