//! This member's service for remote and guest nodes.

pub mod checks;
pub mod replicas;
pub mod service;
pub mod streams;
