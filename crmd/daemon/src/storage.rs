//! Manages the daemon's on-disk state: the Raft store, saved configurations and disk health.

pub mod config_saver;
pub mod consistency;
pub mod disk_space;
pub mod export;
pub mod health;
pub mod import;
pub mod recover;
pub mod saved_configs;
pub mod set_aside;
pub mod store;
pub mod versions;
