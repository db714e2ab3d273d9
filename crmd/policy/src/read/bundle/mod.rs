//! Bundles: a service in containers, each a replica with a node of its own inside.
//!
//! `replicas` makes the resources of a bundle, `engine` says how a container is run.

mod engine;

mod replicas;

pub(crate) use engine::replica_count;
pub(crate) use replicas::unpack;
