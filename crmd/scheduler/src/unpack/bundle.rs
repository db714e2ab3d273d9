//! Bundles: a service in containers, where each replica is a guest node.
//!
//! `replicas` creates a bundle's resources, and `container_params` builds the container parameters.

mod container_params;

mod replicas;

pub(crate) use container_params::replica_count;
pub(crate) use replicas::unpack;
