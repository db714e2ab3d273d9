//! The engine below feature level 31, which infers the state of instances from the operation history.
//!
//! **Frozen.** It replays the stores of earlier releases and runs clusters whose upgrade is not
//! finalized, so any change of behaviour would make replicas diverge. Once the instance table is
//! active its side tables and its executor are empty.

mod book;
mod execution;
pub mod local;
mod minority;
mod node;
mod planning;
mod recall;
mod state;

pub(crate) use book::{has_settled, is_awaited};
pub(crate) use execution::Execution;
pub(crate) use planning::{assume_success, migration_targets};
pub(crate) use state::Unversioned;
pub use state::{Migration, SideTables};
