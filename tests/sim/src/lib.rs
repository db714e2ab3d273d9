//! The deterministic simulator.
//!
//! The real node, membership, replica, scheduler and fencer run in virtual time on simulated hosts. Networks lose,
//! delay, duplicate and partition; disks lose power; clocks drift; agents fail, hang and lie; BMCs are dead, slow,
//! refusing or mute. The [`checks`] are independent of the product. A failing seed is printed and is reproducible.

pub mod admin;
pub mod agents;
pub mod bugs;
pub mod chaos;
pub mod checks;
pub mod client;
pub mod clock;
mod compat;
pub mod disk;
pub mod expect;
pub mod fence;
pub mod habits;
pub mod host;
pub mod net;
mod operator;
pub mod pieces;
pub mod remotes;
pub mod rng;
mod rounds;
pub mod run;
pub mod script;
pub mod segregation;
pub mod setup;
mod shell;
mod table_check;
mod tangles;
pub mod world;
mod writing;
