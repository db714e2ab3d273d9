//! Communication between nodes: heartbeats, message streams and their keys.

mod client;
pub mod connections;
pub mod exclusion;
pub mod heartbeat;
pub mod keys;
pub mod link_status;
pub mod links;
pub mod lost_links;
mod removed_node;
pub mod server;
mod timeouts;
mod tls_errors;

/// The maximum size of a peer message, which must fit a Raft snapshot.
const MESSAGE_MAX: usize = rota_raft::limits::MESSAGE_BYTES_MAX;
