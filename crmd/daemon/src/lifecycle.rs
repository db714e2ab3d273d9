//! Starting, reloading, stopping and supervising the daemon.

#[cfg(target_env = "gnu")]
mod allocator;
mod backoff;
mod components;
pub mod last_message;
pub mod reload;
mod signals;
pub mod start;
pub mod supervisor;
