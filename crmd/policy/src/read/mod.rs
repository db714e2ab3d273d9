//! What was written down, as tables: nodes, resources, constraints, options. Nothing here decides.

pub(crate) mod bundle;
pub(crate) mod connection;
pub(crate) mod constraints;
pub(crate) mod nodes;
pub(crate) mod options;
pub(crate) mod resources;
mod tables;

pub(crate) use self::tables::world;
