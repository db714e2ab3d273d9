//! Derives events, alerts and history from the Raft log (pure).
//!
//! [`Watcher`] applies the same entries as the node, outside its event loop, and reports each [`Step`] with its events
//! ([`happening`]). [`alert`] selects the alert agents, and [`history`] produces the records.

pub mod alert;
mod compat;
pub mod happening;
pub mod history;
mod watcher;

pub use compat::with_node_names;
pub use happening::Happening;
pub use rota_status::history::Operation;
pub use rota_status::impact;
pub use watcher::{AttributeNews, Before, Me, Seen, Step, Watcher};
