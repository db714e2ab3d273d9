//! What nodes write to the Raft log and send to each other.

pub mod common;
pub mod disk;
pub mod doings;
pub mod entry;
mod intent;
pub mod keys;
pub mod level;
pub mod links;
pub mod message;
pub mod remote;
pub mod stream;
pub mod timing;
pub mod watchdog;
