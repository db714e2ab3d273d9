//! The types that nodes write to the Raft log and send to each other. This crate does no I/O.
//!
//! The codecs are not generic, so they are compiled once, in this crate.

pub mod api_token;
pub mod cluster_settings;
pub mod command;
pub mod disk;
pub mod entry;

mod intent;
pub mod keys;
pub mod level;
pub mod limits;
pub mod links;
pub mod message;
pub mod observations;
pub mod pending_actions;
pub mod promotion_hold;
pub mod quorum_device;
pub mod refusal;
pub mod remote;
pub mod request;
pub mod rolling;
pub mod stream;
pub mod ticket;
pub mod timers;
pub mod timing;
pub mod watchdog;
