//! A replicated log built on raft-rs. The crate performs no I/O of its own.
//!
//! The payload is opaque bytes; the state machine that they feed is the caller's. A [`Replica`]
//! owns raft and a [`LogStore`]. It has no clock: a tick is [`limits::TICK_MS`] of the caller's time.
//!
//! To drive a replica, pass all available inputs to [`Replica::step`] and [`Replica::propose`], then call
//! [`Replica::flush`] once: it writes once and begins a sync. Messages that depend on the sync are returned by the
//! first flush after it has completed.
//!
//! This crate adds these guarantees to those of raft-rs:
//! - a replica whose store is empty never votes, and messages meant for the store that was lost
//!   never reach the one that took its place ([`StoreId`]);
//! - nothing is sent under a new configuration until the commit index that makes it valid is on disk;
//! - foreign bytes are decoded by prost and checked before raft sees them;
//! - elections start when the caller's detector is sure, spread by rank, and by a repeatable clock.

mod buffer;
mod config;
mod core;
mod election_timer;
mod error;
pub mod limits;
mod log_image;
mod logger;
mod mem_store;
mod members;
mod raft_types;
pub mod record;
mod salvage;
mod snapshot_transfers;
mod store;
mod sync_tracker;
mod validate;

pub mod store_contract;

pub use buffer::{WriteBuffer, WriteJob};
pub use config::{Config, Effect, Input, LogIndex, Position, Role};
pub use core::Replica;
pub use error::{ConfChangeError, Error, NotLeader, ProposeError};
pub use mem_store::MemStore;
pub use members::{Follower, MemberRole, Members};
pub use salvage::{SalvagedLog, salvage};
pub use store::{Bounds, ByteBudget, LogStore, StoreError, StoreId, SyncProgress};
