//! The state directory.

pub mod consistency;
pub mod disk_space;
pub mod export;
pub mod health;
pub mod recover;
pub mod saved;
pub mod saver;
pub mod store;
pub mod versions;
