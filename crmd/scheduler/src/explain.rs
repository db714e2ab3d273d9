//! Explanations: the contributions to each score, and the root cause of each action.
//!
//! The scheduler records what changed each score (`assign/score_log.rs`) and which action required or blocked each
//! other action (`Actions::caused_by`). Everything else is read from the scheduler's final state, so an explanation
//! contains only what the scheduler took into account.
//!
//! Reasons are data ([`Reason`]). The `render` module renders their text and suggested commands.

mod bans;
mod blocked;
mod cause;
mod connection;
mod definition_changes;
pub(crate) mod encoding;
mod failure;
mod score_difference;
mod score_factors;
mod transition;

mod display;
mod node;
mod placement;
mod promotion;
mod reason;
mod render;
mod resource_change;
mod resource_wide;
mod target;
mod unassigned;

pub use failure::Failure;
pub use placement::{
    Error, NodeExplanation, PlacementExplanation, PlacementVerdict, PromotionExplanation,
    ResourceExplanation, explain_all, explain_placement,
};
pub use reason::{NodeState, PlacementFactor, Reason};
pub use transition::{ActionExplanation, StuckResource};

pub(crate) use cause::CauseTracer;
