//! Unpacks the configured resources into [`Rsc`]s, applying templates, defaults and inherited attributes.

mod builder;
mod clones;
mod definition;
mod meta;
mod table;

pub(crate) use self::builder::{InheritedAttributes, ResourceBuilder};
pub(crate) use self::clones::INSTANCES_MAX;
pub(crate) use self::meta::{is_managed, parse_discovery, parse_meta};
pub(crate) use self::table::{CloneFlags, NewResource, add_resource, copy_instance, mark_orphan};
