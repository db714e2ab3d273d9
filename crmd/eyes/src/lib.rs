//! What is seen of the cluster (pure).
//!
//! [`Watcher`] is another reader of the log: it folds the same entries as the node, beside its loop,
//! and says of each [`Step`] what happened ([`happening`]). [`alert`] says which programs are to be
//! told of it, and with which words; [`history`] what is kept of it.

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
