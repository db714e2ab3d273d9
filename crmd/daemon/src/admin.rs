//! The interfaces for operators: the admin socket and the web server.

mod attributes;
mod cib;
mod cluster;
mod commit;
mod fence;
mod health;
mod history;
mod node_ids;
pub mod restore;
pub mod restricted;
pub mod server;
pub mod status;
pub mod web;
