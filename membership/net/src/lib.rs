//! The heartbeat thread and its encrypted datagrams on one to eight links.
//!
//! [`start`] binds one UDP socket per link and runs [`rota_membership::Membership`] on its own thread, so that a slow
//! disk or a busy main loop delays no heartbeat. The thread requests real-time priority and locked memory. A refusal is
//! logged and reported by [`Handle::privileges`].
//!
//! The thread makes no decisions: it feeds datagrams and timers to the state machine and executes the effects. Input is
//! authenticated before it is parsed (see [`seal`]), and a rejection only increments a counter.

mod address;
mod bytes;
mod counters;
mod filter;
mod handle;
mod limits;
mod privileges;
pub mod seal;
mod thread;
mod udp;

pub use address::PeerAddresses;
pub use counters::Counters;
pub use handle::{Config, Error, Handle, NetStatus, Unbound, start};
pub use privileges::{Grant, Privileges};
pub use seal::{Key, Keys};
