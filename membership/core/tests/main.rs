//! The integration tests of `rota-membership`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod agreement;
mod random;
mod stories;
mod twins;
mod unproven;
mod world;
