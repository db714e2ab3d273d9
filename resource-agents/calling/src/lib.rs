//! Runs resource agents and fence agents.
//!
//! [`child`] runs one process in its own group with a deadline. [`metadata`] parses the metadata of both kinds of
//! agent. `rota-runner` and `rota-fencing-devices` interpret the output and exit codes.

mod begin;
pub mod child;
mod compat;
mod guard;
pub mod limits;
pub mod metadata;
mod tail;

pub use begin::is_passing;
