//! This member's service for remote and guest nodes.

mod bundle_programs;
pub mod bundle_replicas;
pub mod network_checks;
pub mod service;
pub mod streams;
