//! Unpacks the configuration into tables of nodes, resources, constraints and options. Makes no decisions.

pub(crate) mod bundle;
pub(crate) mod connection;
pub(crate) mod constraints;
pub(crate) mod nodes;
pub(crate) mod options;
pub(crate) mod resources;
mod tables;

pub(crate) use self::tables::build_working_set;
