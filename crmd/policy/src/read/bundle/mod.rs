//! Bundles: a service in containers, where each replica is a guest node.
//!
//! `replicas` creates a bundle's resources, and `engine` builds the container parameters.

mod engine;

mod replicas;

pub(crate) use engine::replica_count;
pub(crate) use replicas::unpack;
