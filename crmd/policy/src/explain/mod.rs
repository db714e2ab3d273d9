//! Explanations: the contributions to each score, and the root cause of each action.
//!
//! The scheduler records what changed each score (`assign/ledger.rs`) and which action required or blocked each other
//! action (`Actions::blame`). Everything else is read from the final tables, so an explanation contains only what the
//! scheduler took into account.
//!
//! Reasons are data ([`Reason`]). The `words` module renders their text and suggested commands.

mod barred;
mod blocked;
mod cause;
mod compare;
mod definition;
pub(crate) mod encoding;
mod explained;
mod facts;
mod failure;

mod movement;
mod node;
mod nowhere;
mod promotion;
mod reason;
mod target;
mod text;
mod whole;
mod why;
mod words;

pub use explained::{Explained, Stuck};
pub use failure::Failure;
pub use reason::{Fact, NodeState, Reason};
pub use why::{Error, OnNode, PromotedRole, Subject, Verdict, Why, why, why_all};

pub(crate) use cause::Causes;
