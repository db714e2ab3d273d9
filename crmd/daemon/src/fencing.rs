//! This node's access to fence devices and to its watchdog.

pub mod arp_check;
mod cleanup;
pub mod devices;
pub mod monitor;
pub mod reachability;
pub mod readiness;
mod secrets;
pub mod session_pool;
pub mod watchdog;
pub mod watchdog_timeout;
