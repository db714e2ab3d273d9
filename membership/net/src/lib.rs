//! The heartbeat thread and its encrypted datagrams on one to eight links.
//!
//! [`start`] binds one UDP socket per link and runs [`rota_membership::Membership`] on its own thread, so that a slow
//! disk or a busy main loop delays no heartbeat. The thread requests real-time priority and locked memory. A refusal is
//! logged and reported by [`Handle::privileges`].
//!
//! The thread makes no decisions: it feeds datagrams and timers to the state machine and executes the effects. Input is
//! authenticated before it is parsed (see [`crypto`]), and a rejection only increments a counter.

mod address;
mod codec;
mod compat;
mod counters;
pub mod crypto;
mod flood_filter;
mod handle;
mod limits;
mod privileges;
mod thread;
mod udp;

pub use crate::compat::root_aliases::*;
pub use address::PeerAddresses;
pub use counters::Counters;
pub use crypto::{Key, Keys};
pub use handle::{Config, Error, Handle, NetStatus, UnboundLinks, start};
pub use privileges::{PrivilegeOutcome, Privileges};
