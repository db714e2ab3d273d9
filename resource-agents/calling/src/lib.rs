//! Calling an agent, be it of a resource or of a fence device.
//!
//! [`child`] runs one process in a group of its own and always comes to an end; [`metadata`] is what agents of both
//! kinds say of themselves. What their words and exit codes mean is known by `rota-runner` and
//! `rota-fencing-devices`.

mod begin;
pub mod child;
mod guard;
pub mod limits;
pub mod metadata;
mod tail;

pub use begin::is_passing;
