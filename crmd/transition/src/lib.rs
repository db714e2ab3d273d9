//! Executes transition graphs (pure).
//!
//! A [`Graph`] fully specifies the actions, their nodes and their order. The scheduler produces it, the executor runs
//! it, and the simulator prints it.

pub mod abort;
pub mod action;
mod carry;
pub mod digest;
pub mod dot;
pub mod executor;
pub mod graph;
mod may_begin;
mod ready;
mod write_off;

pub use abort::AbortReason;
pub use action::Progress;
pub use carry::{Carried, is_told_if_it_fails};
pub use executor::Executor;
pub use graph::{
    Action, ActionId, Digests, FenceAction, Graph, InUnit, Interval, OpKey, Params, Part,
    ResourceOp, Task, UnitId,
};
