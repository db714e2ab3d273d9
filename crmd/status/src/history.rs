//! Event history records, their display text, and the availability statistics derived from them.

mod attribute_records;
pub mod availability;
mod display;
mod operation;
mod passwords;
mod record;

pub use operation::Operation;
pub use passwords::devices_with_changed_passwords;
pub use record::{ConfigChange, HistoryEvent, NodeChange, Record, RecordPosition, TransitionId};
