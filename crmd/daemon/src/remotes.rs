//! This member's service for remote and guest nodes.

pub mod bundle_replicas;
pub mod network_checks;
pub mod service;
pub mod streams;
