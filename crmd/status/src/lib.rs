//! The status model that `rota status`, `rota monitor`, the web UI and the metrics render.
//!
//! Programs read these types as JSON, so fields are only ever added.

mod compat;
mod conditions;
mod fencing;
mod health;
pub mod history;
pub mod impact;
mod network;
mod node;
mod remote;
mod report;
mod resource;
mod restraint;
pub mod said;
pub mod trouble;
pub mod votes;

pub use compat::split_remedy;
pub use conditions::Conditions;
pub use fencing::FencingReport;
pub use health::{Health, Severity};
pub use network::{DatagramReport, KeysReport, LinkReport};
pub use node::{NodeCondition, NodeReport};
pub use remote::{RemoteKind, RemoteReport};
pub use report::{NO_FENCER, StatusReport};
pub use resource::{FailureReport, ResourceReport};
pub use restraint::{Restraint, SchedulerContextSource};
pub use rota_protocol::doings::FencingNow;
