//! The integration tests of `rota-replica`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod hostile;
mod random;
mod stories;
mod world;
