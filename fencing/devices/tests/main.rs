//! The integration tests of `rota-fencing-devices`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod cluster_glue;
mod common;
mod external_agents;
mod fencer;
mod interoperability;
mod ipmi_client;
mod network_faults;
mod off_state;
mod persistent_sessions;
mod preflight;
mod redfish_client;
mod redfish_quirks;
mod redfish_trust;
mod safety_limits;
