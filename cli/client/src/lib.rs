//! What `rota` and Pacemaker's tools share: the local host, the connection to the daemon, and the commit of a change.

#[macro_use]
pub mod output;

pub mod agents;
pub mod client;
pub mod command;
pub mod emulated_versions;
pub mod file_acl;
pub mod host;
pub mod report;
pub mod status_view;
pub mod transaction;
