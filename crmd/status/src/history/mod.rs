//! The records of the history, their text, and the availability that follows from them.

pub mod availability;
mod operation;
mod passwords;
mod record;
mod words;

pub use operation::Operation;
pub use passwords::devices_with_changed_passwords;
pub use record::{Configured, Passage, Place, PlanId, Record, What};
