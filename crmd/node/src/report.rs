//! Builds the status report, which `rota_status` defines, from a node's state.

mod ailing;
mod disks;
mod fences;
mod keys;
mod made;
mod masakari;
mod quorum;
mod remotes;
mod replicas;
mod restraint;
mod stopped;
pub mod votes;
mod warning;
mod watchdogs;

pub use crate::compat::awaits_powered_peer;
pub use crate::fencing::progress as fencing;
pub use ailing::alert_attribute;
pub use made::{StatusDraft, status};
pub use rota_status::{
    DatagramReport, FailureReport, FencingNow, FencingReport, Health, KeysReport, LinkReport,
    NO_FENCER, NodeCondition, NodeReport, RemoteKind, RemoteReport, ResourceReport, Restraint,
    Severity, StatusReport, said, trouble,
};
pub use stopped::are_stopped;
