//! Real daemons on the loopback interface; see ../README.md.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod cluster;
mod divergence;
mod fixtures;
mod probes;
mod procedures;
mod record;
mod restore;
mod stalls;
mod validation;
