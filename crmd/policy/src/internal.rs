//! Items that only the workspace needs. They are not public API, and change between releases.

pub use crate::deleted::{RetainedOrdering, deletion_marker};
pub use crate::observers::missing_services;
pub use crate::services::demand::{
    Demand, DemandTracker, Demands, NotWanted, demands, is_held_elsewhere,
};
pub use crate::services::{Service, Services, instances_and_services, services};
pub use crate::validation::{ValidationCalls, WithheldSecret, validation_calls};
