//! Real daemons on the loopback interface; see ../README.md.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod cluster;
mod disk_stalls;
mod divergence;
mod fixtures;
mod maintenance_procedures;
mod parameter_changes;
mod probes;
mod record;
mod release_0_4;
mod restore;
mod validation;
