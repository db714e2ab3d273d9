//! Items that only the workspace needs. They are not public API, and change between releases.

pub use crate::evaluator::{Evaluator, Forecast};
pub use crate::votes::{QuorumProblem, Votes};
