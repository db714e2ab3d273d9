//! Runs resource agents and fence agents.
//!
//! [`child`] runs one process in its own group with a deadline. [`metadata`] parses the metadata of both kinds of
//! agent. `rota-runner` and `rota-fencing-devices` interpret the output and exit codes.

pub mod child;
mod environment;
mod kill_guard;
pub mod limits;
pub mod metadata;
mod spawn;
mod tail_buffer;

pub use environment::agent_environment;
pub use spawn::is_transient;
