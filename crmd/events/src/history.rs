//! The history: configuration changes, transitions, operation results and availability.

mod audit;
mod availability_tracker;
mod recorder;
mod services;
mod tickets;

pub use recorder::{HistoryRecorder, RecordTimes};
pub use rota_status::history::{
    ConfigChange, HistoryEvent, NodeChange, Record, RecordPosition, TransitionId, availability,
};
