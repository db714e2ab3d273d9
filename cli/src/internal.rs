//! Items that only the workspace needs. They are not public API, and change between releases.

pub use crate::commands::desired_state::apply_file;
pub use crate::edit::goal::Goal;
pub use crate::transaction::judgement::{Observation, judge};
