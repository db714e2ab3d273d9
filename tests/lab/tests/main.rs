//! The integration tests of `rota-lab`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod ansible;
mod bmc_restart;
mod booth;
mod bundles;
mod chaos;
mod clone_notifications;
mod common;
mod daemon_restart;
mod debian_package;
mod failover;
mod fencing;
mod invalid_datagrams;
mod journal;
mod key_and_link_changes;
mod link_modes;
mod locations;
mod many_remote_nodes;
mod namespaces;
mod nine_nodes;
mod partition;
mod recover;
mod remote_agents;
mod remote_databases;
mod remotes;
mod rolling_reboot;
mod tie_breaker;
mod timing;
mod tutorial;
mod two_nodes;
mod unauthorised_clients;
mod upgrade;
mod watchdog;
mod writer;
