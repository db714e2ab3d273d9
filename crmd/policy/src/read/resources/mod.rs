//! Configured resources become [`Rsc`]s; templates, defaults and parents filled in.

mod clones;
mod definition;
mod maker;
mod meta;
mod table;

pub(crate) use self::clones::INSTANCES_MAX;
pub(crate) use self::maker::{Inherited, Maker};
pub(crate) use self::meta::{discover, meta};
pub(crate) use self::table::{Instance, New, add, mark_orphan};
