//! The integration tests of `rota-transition`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod carry_over;
mod executor;
