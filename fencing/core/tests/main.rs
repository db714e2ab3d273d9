//! The integration tests of `rota-fencing`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod agents;
mod common;
mod picture;
mod proof;
mod reach;
mod several;
mod stories;
mod strangers;
