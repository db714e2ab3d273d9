//! The history: configuration changes, transitions, operation results and availability.

mod keeper;
mod services;

pub use keeper::{Clock, Keeper};
pub use rota_status::history::{Configured, Passage, Place, PlanId, Record, What, availability};
