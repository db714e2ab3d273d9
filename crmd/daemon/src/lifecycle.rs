//! Starting, reloading, stopping and supervising the daemon.

#[cfg(target_env = "gnu")]
mod allocator;
mod backoff;
mod components;
mod priority;
pub mod reload;
mod signals;
pub mod start;
pub mod supervisor;
