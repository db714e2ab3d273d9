//! Derives events, alerts and history from the Raft log (pure).
//!
//! [`Watcher`] applies the same entries as the node, outside its event loop, and reports each [`Step`] with its events
//! ([`happening`]). [`alert`] selects the alert agents, and [`history`] produces the records.

pub mod alert;
pub mod happening;
pub mod history;
pub mod impact;
mod node_names;
mod operation;
mod watcher;

pub use happening::Happening;
pub use node_names::with_node_names;
pub use operation::Operation;
pub use watcher::{AttributeNews, Before, Me, Seen, Step, Watcher};
