//! Items that only the workspace needs. They are not public API, and change between releases.

pub use crate::deleted::{RetainedOrdering, deletion_marker};
pub use crate::validation::validation_calls;
