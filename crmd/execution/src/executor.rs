//! Runs one node's intents (operation requests in the Raft log) and reports their results. Performs no I/O.
//!
//! The executor is independent of Raft and the configuration. Its caller passes in the committed state of the node's
//! resource instances, and appends the executor's reports to the Raft log in order.

pub mod action_request;
mod agent;
mod definition;
mod instance_row;
mod job;
mod machine;
pub mod notifications;
mod persistent_state;
pub mod record;
pub mod remote;
mod report;

pub use agent::{AgentOutcome, ExecStatus, Now, PlugsByNode, RunId};
pub use definition::{Definition, is_validation};
pub use instance_row::{Instance, Intent};
pub use machine::{ExecutionPermit, Executor, Output};
pub use persistent_state::PersistentState;
pub use report::{OperationResult, Report};
