//! The integration tests of `rota-sim`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod agent_faults;
mod blips;
mod changed_definitions;
mod clone_notifications;
mod common;
mod detection_time;
mod end_of_maintenance;
mod failover_edge_cases;
mod failure_expiry;
mod fencing;
mod firmware;
mod import;
mod injected_bugs;
mod interrupted_recovery;
mod key_rotation;
mod large_clusters;
mod lost_history;
mod membership;
mod migrations;
mod missing_agents;
mod movable_address;
mod node_lifecycle;
mod operator_actions;
mod outdated_replica;
mod pair_restarts;
mod pair_survival;
mod random_faults;
mod recovery_races;
mod regressions;
mod remote_lifecycle;
mod remotes;
mod resource_options;
mod role_failures;
mod seeds;
mod single_faults;
mod stale_dc_state;
mod stale_probes;
mod suspicion;
mod tickets;
mod tie_breaker;
mod two_node_fencing;
mod two_node_split_brain;
mod unmanaged;
mod votes;
mod voting_model;
mod watchdog;

/// A simulation allocates for each event.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
