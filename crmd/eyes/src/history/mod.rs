//! The history: configuration changes, transitions, operation results and availability.

pub mod availability;
mod keeper;
mod passwords;
mod record;
mod services;
mod words;

pub use keeper::{Clock, Keeper};
pub use record::{Configured, Passage, Place, PlanId, Record, What};
