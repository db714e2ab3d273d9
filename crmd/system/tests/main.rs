//! The integration tests of `rota-system`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod process;
