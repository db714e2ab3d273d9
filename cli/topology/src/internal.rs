//! Items that only the workspace needs. They are not public API, and change between releases.

pub use crate::host_units::{HostUnit, MaskChange, maskable_units};
