//! Runs the logged intents of one node, and reports their outcomes (pure).
//!
//! The executor knows neither Raft nor the configuration. Its owner passes in the node's rows of the
//! instance table as they are committed, and logs its reports in the order in which they were made.

pub mod action_request;
mod agent;
mod compat;
mod definition;
mod executor;
mod instance_row;
mod job;
pub mod notifications;
mod persistent_state;
pub mod record;
pub mod remote;
mod report;

pub use crate::compat::root_aliases::*;
pub use agent::{AgentOutcome, ExecStatus, Now, PlugsByNode, RunId};
pub use definition::Definition;
pub use executor::{ExecutionPermit, Executor, Output};
pub use instance_row::{Instance, Intent};
pub use persistent_state::PersistentState;
pub use report::{OperationResult, Report};
