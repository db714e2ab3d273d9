//! Real daemons on the loopback interface; see ../README.md.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod cli_cluster;
mod cluster;
mod compat_live;
mod daemon_startup;
mod disk_stalls;
mod divergence;
mod fixtures;
mod hosts;
mod import;
mod live;
mod maintenance_procedures;
mod parameter_changes;
mod probes;
mod record;
mod release_0_4;
mod restore;
mod sandbox;
mod validation;
