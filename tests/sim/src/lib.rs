//! The deterministic simulator.
//!
//! The real node, membership, replica, scheduler and fencer run in virtual time on simulated hosts. Networks lose,
//! delay, duplicate and partition; disks lose power; clocks drift; agents fail, hang and lie; BMCs are dead, slow,
//! refusing or mute. The [`checks`] are independent of the product. A failing seed is printed and is reproducible.

pub mod admin;
pub mod agent_models;
pub mod agent_options;
mod agent_writes;
pub mod agents;
mod blips;
pub mod bmc;
pub mod chaos;
mod checker_bugs;
pub mod checks;
pub mod client;
pub mod clock;
mod daemon;
pub mod disk;
pub mod firmware;
pub mod host;
pub mod injected_bugs;
pub mod invariants;
mod main_loop;
mod manual_actions;
pub mod net;
pub mod operator;
mod pairs;
pub mod quorum;
pub mod remotes;
mod replicated_pair;
pub mod resources;
pub mod rng;
pub mod run;
pub mod segregation;
pub mod setup;
mod setup_variants;
mod table_check;
pub mod world;

pub use blips::{Blip, BlipRun, MOVABLE_ADDRESS, run_with_blips};
pub use checker_bugs::CheckerBug;
pub use pairs::run_with_advice;
pub use replicated_pair::{ReplicatedPair, run_with_database};
