//! The integration tests of `rota-tiebreaker`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod stores;
