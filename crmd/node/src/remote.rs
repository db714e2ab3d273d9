//! A member's part in running remote and guest nodes.
//!
//! Every member is a [`gateway`] and [`checks`] the networks of all remote nodes. The DC's
//! [`supervisor`] combines their observations and decides the response to a loss. Only changes enter
//! the Raft log.

pub mod checks;
pub mod configured;
pub mod connections;
pub mod directory;
pub mod gateway;
pub mod reports;
pub mod supervisor;
