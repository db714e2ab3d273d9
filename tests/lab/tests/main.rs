//! The integration tests of `rota-lab`, linked as one executable.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

mod ansible;
mod bundles;
mod chaos;
mod common;
mod failover;
mod fencing;
mod fleet;
mod hostile;
mod installed;
mod journal;
mod modes;
mod namespaces;
mod nine;
mod operations;
mod pairs;
mod partition;
mod recover;
mod remotes;
mod restart;
mod services;
mod siege;
mod timing;
mod tutorial;
mod upgrade;
mod watchdog;
mod writer;
