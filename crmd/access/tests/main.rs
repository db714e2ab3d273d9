//! The integration tests of `rota-access`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod redaction;
mod roles;
