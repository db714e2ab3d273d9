//! The records of the history, their text, and the availability that follows from them.

pub mod availability;
mod display;
mod operation;
mod passwords;
mod record;

pub use operation::Operation;
pub use passwords::devices_with_changed_passwords;
pub use record::{ConfigChange, HistoryEvent, NodeChange, Record, RecordPosition, TransitionId};
