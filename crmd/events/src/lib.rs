//! Derives events, alerts and history from the Raft log (pure).
//!
//! [`LogWatcher`] applies the same entries as the node, outside its event loop, and reports each [`AppliedEntry`] with its events
//! ([`cluster_event`]). [`alert`] selects the alert agents, and [`history`] produces the records.

pub mod alert;
pub mod cluster_event;
pub mod history;
mod node_names;
mod watcher;

pub use cluster_event::ClusterEvent;
pub use node_names::with_node_names;
pub use rota_status::history::Operation;
pub use rota_status::impact;
pub use watcher::{
    AppliedEntry, AttributeUpdate, LocalNode, LogUpdate, LogWatcher, PreviousConfig,
};
