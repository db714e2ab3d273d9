//! The state directory.

pub mod consistency;
pub mod disk_space;
pub mod recover;
pub mod store;
pub mod versions;
