//! The integration tests of `rota-sim`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod bugs;
mod by_reading;
mod common;
mod crowd;
mod expiry;
mod fencing;
mod forgotten;
mod found;
mod gaps;
mod hands_off;
mod keys;
mod looks;
mod membership;
mod migrations;
mod pairs;
mod random;
mod read;
mod redefined;
mod regressions;
mod remotes;
mod roles;
mod rough;
mod seeds;
mod segregated;
mod stale;
mod stories;
mod timing;
mod told;
mod two_nodes;
mod watchdog;

/// A simulation allocates for each event.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
