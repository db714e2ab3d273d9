//! Items that only the workspace needs. They are not public API, and change between releases.

pub use crate::validate::movable_addresses::movable_addresses;
