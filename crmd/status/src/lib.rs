//! The status model that `rota status`, `rota monitor`, the web UI and the metrics render.
//!
//! Programs read these types as JSON, so fields are only ever added.

pub mod evaluation;
mod failure_detection;
mod fencing;
mod health;
pub mod history;
pub mod impact;
mod network;
mod node;
pub mod problems;
mod remote;
pub mod removed_node_settings;
mod report;
mod resource;
mod scheduler_context;
mod services;
mod ticket;
pub mod votes;

pub use failure_detection::{
    DetectionTimeSource, FailureDetection, FenceRaceTiming, Interruptions, Margin,
    RecordedInterruption, WatchdogTiming,
};
pub use fencing::FencingReport;
pub use health::{Health, Severity};
pub use network::{DatagramReport, KeysReport, LinkReport};
pub use node::{NodeCondition, NodeReport};
pub use remote::{RemoteKind, RemoteReport};
pub use report::{NO_FENCE_DEVICE_WARNING, Status};
pub use resource::{FailureReport, ResourceReport, split_remedy};
pub use rota_protocol::pending_actions::PendingFencing;
pub use scheduler_context::{SchedulerContext, SchedulerContextSource};
pub use services::ServiceReport;
pub use ticket::{TicketCondition, TicketReport};
