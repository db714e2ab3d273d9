//! The integration tests of `rota-fencing-devices`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod agents;
mod bad_network;
mod bounds;
mod common;
mod fencer;
mod glue;
mod ipmi_rules;
mod look;
mod redfish_quirks;
mod redfish_rules;
mod redfish_trust;
mod strangers;
mod warm;
