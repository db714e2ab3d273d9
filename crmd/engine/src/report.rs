//! Builds the status report, which `rota_status` defines, from a node's state.

mod agent_activity;
pub(crate) mod build;
mod degraded;
mod denials;
mod disks;
mod failure_detection;
mod fencing_warnings;
mod keys;
mod masakari;
mod quorum;
mod remotes;
mod replicas;
mod rolling;
mod scheduler_context;
mod stopped;
pub mod votes;
mod warning;
mod watchdogs;

pub use crate::fencing::progress as fencing;
pub use agent_activity::{AgentActivity, agent_activity};
pub use build::{StatusBuilder, full_status, membership_status};
pub use degraded::alert_attribute;
pub use denials::{DENIALS_ATTRIBUTE, with_denial};
pub use rota_status::{
    DatagramReport, FailureReport, FencingReport, Health, KeysReport, LinkReport,
    NO_FENCE_DEVICE_WARNING, NodeCondition, NodeReport, PendingFencing, RemoteKind, RemoteReport,
    ResourceReport, SchedulerContext, Severity, Status, problems, removed_node_settings,
};
pub use stopped::are_stopped;
