//! What each resource instance may be doing, and which actions are safe to begin (pure).
//!
//! **Invariant:** an instance is never in a higher role than [`Instance::possible_roles`] allows, and runs
//! only under one of [`Instance::possible_definitions`]. Manual changes are exempt until the probe
//! that a refresh requests, and [`Instances::admit`] refuses activations until then.
//!
//! The types are generic over a definition `D` (agent and parameters) and over the payload `P` of an operation request,
//! so that the model in `tests/` checks the code that production runs.
//!
//! Replicas apply committed log entries through this crate: a change of behaviour needs a new
//! feature level.

mod admission;
pub mod identity;
mod instance;
mod instances;
pub mod lifecycle;
pub mod management;
pub mod observer;
mod operation;
pub mod probe;
mod role;

pub use admission::{ActiveLimit, Limits, Refusal};
pub use instance::{Event, Instance, Migration, Monitor, ProbeCause};
pub use instances::{Instances, Key};
pub use operation::{Intent, IntentId, OcfCode, Op, Outcome};
pub use role::{Role, RoleSet};
