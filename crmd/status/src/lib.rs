//! The status model that `rota status`, `rota monitor`, the web UI and the metrics render.
//!
//! Programs read these types as JSON, so fields are only ever added.

mod fencing;
mod health;
mod network;
mod node;
mod remote;
mod resource;

pub use fencing::FencingReport;
pub use health::{Health, Severity};
pub use network::{DatagramReport, KeysReport, LinkReport};
pub use node::{NodeCondition, NodeReport};
pub use remote::{RemoteKind, RemoteReport};
pub use resource::{FailureReport, ResourceReport};
pub use rota_protocol::doings::FencingNow;
