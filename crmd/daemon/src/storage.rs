//! The state and run directories.

pub mod consistency;
pub mod disk_space;
pub mod recover;
pub mod runtime;
pub mod store;
pub mod versions;
