//! Runs the logged intents of one node, and reports their outcomes (pure).
//!
//! The executor knows neither Raft nor the configuration. Its owner passes in the node's rows of the
//! instance table as they are committed, and logs its reports in the order in which they were made.

mod agent;
mod definition;
mod executor;
mod job;
mod memory;
pub mod notices;
pub mod order;
pub mod record;
pub mod remote;
mod report;
mod row;

pub use agent::{AgentOutcome, ExecStatus, Now, Plugs, RunId};
pub use definition::Definition;
pub use executor::{Executor, Output, Permit};
pub use memory::Memory;
pub use report::{OperationResult, Report};
pub use row::{Instance, Intent};
