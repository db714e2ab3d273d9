//! Executes transition graphs (pure).
//!
//! A [`Graph`] fully specifies the actions, their nodes and their order. The scheduler produces it, the executor runs
//! it, and the simulator prints it.

mod abandon;
pub mod abort;
pub mod action;
mod carry_over;
pub mod digest;
mod dispatch_limits;
pub mod dot;
pub mod executor;
pub mod graph;
mod ready_queue;

pub use abort::AbortReason;
pub use action::ActionState;
pub use carry_over::{CarriedOverActions, notifies_after_failure};
pub use executor::Executor;
pub use graph::{
    Action, ActionId, Digests, FenceAction, Graph, Interval, OpKey, Params, ResourceOp, Task,
    UnitId, UnitMembership, UnitPhase,
};
