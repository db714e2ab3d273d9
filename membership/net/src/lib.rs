//! The heartbeat thread and its encrypted datagrams on one to eight links.
//!
//! [`start`] binds each link's UDP sockets and runs [`rota_membership::Membership`] on its own thread, so that a slow
//! disk or a busy main loop delays no heartbeat. The thread requests real-time priority and locked memory. A refusal is
//! logged and reported by [`Handle::privileges`].
//!
//! The thread makes no decisions: it feeds datagrams and timers to the state machine and executes the effects. Input is
//! authenticated before it is parsed (see [`crypto`]), and a rejection only increments a counter.

mod address;
mod codec;
mod counters;
pub mod crypto;
mod flood_filter;
mod handle;
mod last_message;
mod limits;
mod memory;
mod privileges;
mod send_failures;
mod thread;
mod udp;

pub use address::PeerAddresses;
pub use counters::Counters;
pub use crypto::{Key, Keys};
pub use handle::{Config, Error, Handle, NetStatus, UnboundLinks, start, start_with_last_messages};
pub use last_message::{LastMessageHandler, send_last_message};
pub use memory::lock_memory;
pub use privileges::{PrivilegeOutcome, Privileges};
pub use send_failures::SendFailure;
