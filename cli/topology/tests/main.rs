//! The integration tests of `rota-topology`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod check;
mod cloud;
mod fencing;
mod masks;
mod settings;
mod spec;
