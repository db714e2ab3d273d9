//! The integration tests of `rota-cib`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod access;
mod changes;
mod common;
mod fixtures;
mod malformed_input;
mod movable_addresses;
mod remote_nodes;
mod rules;
mod schema_upgrade;
mod secret;
mod status_changes;
mod validation;
mod xml_parsing;
mod xml_representability;
mod xml_round_trip;
